/** Enumerates the states in which a crash or a power failure can leave a directory. */
@NullMarked
package org.trestle.testing.crash;

import org.jspecify.annotations.NullMarked;
