/** The commands for spaces, live calls and the guest policy. */
@NullMarked
package org.trestle.feature.calls.admin;

import org.jspecify.annotations.NullMarked;
