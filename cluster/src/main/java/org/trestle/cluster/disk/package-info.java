/** File operations that survive a power loss. This package imports no other Trestle package. */
@NullMarked
package org.trestle.cluster.disk;

import org.jspecify.annotations.NullMarked;
