/**
 * The edge: a process in a DMZ through which outside clients reach the cluster. It forwards their connections to the nodes,
 * which have dialed it, and runs its own TURN relay. It never opens a connection to a node.
 */
@NullMarked
package org.trestle.edge;

import org.jspecify.annotations.NullMarked;
