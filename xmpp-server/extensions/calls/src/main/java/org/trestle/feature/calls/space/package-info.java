/** Spaces, which are the permanent addresses of calls, and the policy for guests. Both are replicated and backed up. */
@NullMarked
package org.trestle.feature.calls.space;

import org.jspecify.annotations.NullMarked;
