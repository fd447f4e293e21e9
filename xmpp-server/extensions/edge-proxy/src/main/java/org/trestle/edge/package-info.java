/**
 * The edge: a proxy process in a DMZ through which outside clients reach the cluster. It forwards client connections to
 * the nodes and runs its own TURN relay. The nodes open all connections to the edge; the edge never connects to a node.
 */
@NullMarked
package org.trestle.edge;

import org.jspecify.annotations.NullMarked;
