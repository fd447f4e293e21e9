/** What a node offers the clients of the edges: the public ports with their certificates, and the edges' TURN relays. */
@NullMarked
package org.trestle.node.edge.serve;

import org.jspecify.annotations.NullMarked;
