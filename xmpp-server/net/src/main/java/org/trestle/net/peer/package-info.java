/**
 * Identifies the client of a connection that may have passed through a proxy, a load balancer or an edge. Limits, logs and access
 * checks use {@link org.trestle.net.peer.ConnectionPeer} and never the address of the socket.
 */
@NullMarked
package org.trestle.net.peer;

import org.jspecify.annotations.NullMarked;
