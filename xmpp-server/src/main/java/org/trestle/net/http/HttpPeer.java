package org.trestle.net.http;

import java.net.InetSocketAddress;
import org.trestle.net.Admission;

/**
 * The peer of an HTTP connection.
 *
 * @param encrypted whether the peer uses TLS
 * @param trusted whether the peer is this host or a configured proxy, which may use plaintext and set forwarding
 *     headers
 */
record HttpPeer(InetSocketAddress peer, boolean encrypted, boolean trusted, Admission.Ticket ticket) {}
