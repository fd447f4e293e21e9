/** The commands for spaces, live calls and the guest policy. */
@NullMarked
package org.trestle.node.spaces;

import org.jspecify.annotations.NullMarked;
