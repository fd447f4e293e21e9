/**
 * The node's side of the edges: the enrolled edges and published names, the entry for tunnelled clients, and the edges' relays
 * as TURN servers.
 */
@NullMarked
package org.trestle.node.edge;

import org.jspecify.annotations.NullMarked;
