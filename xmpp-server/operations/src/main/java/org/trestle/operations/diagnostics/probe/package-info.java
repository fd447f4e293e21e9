/** Connects to this server from each node in the way that a peer would, and reports each step: {@code probe callbridge}. */
@NullMarked
package org.trestle.operations.diagnostics.probe;

import org.jspecify.annotations.NullMarked;
