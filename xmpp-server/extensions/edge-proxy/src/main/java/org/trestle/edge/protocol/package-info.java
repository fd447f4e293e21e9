/**
 * The protocol between a node and an edge. The node opens every connection, to the edge's tunnel port.
 *
 * <p>A <em>control link</em> is a mutual TLS 1.3 connection that carries {@link org.trestle.edge.protocol.ControlMessage}s.
 * A <em>data connection</em> begins with a {@link org.trestle.edge.protocol.TunnelTicket} and then carries the bytes of one
 * client unchanged, so the client's TLS session ends on the node.
 */
@NullMarked
package org.trestle.edge.protocol;

import org.jspecify.annotations.NullMarked;
