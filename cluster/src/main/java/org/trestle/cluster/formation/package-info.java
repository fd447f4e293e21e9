/** Decides how the nodes that a configuration lists become one cluster. This package does no I/O. */
@NullMarked
package org.trestle.cluster.formation;

import org.jspecify.annotations.NullMarked;
