/** The replicated state of live calls: which call bridge hosts each call, and who is admitted to it. */
@NullMarked
package org.trestle.feature.calls.live;

import org.jspecify.annotations.NullMarked;
