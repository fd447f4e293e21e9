package org.trestle.turn.relay;

import org.trestle.base.address.TransportAddress;

/** A TCP connection to or from a peer (RFC 6062). Nothing is read from it before {@link TurnClientTransport#splice}. */
public interface PeerConnection {

    TransportAddress peer();

    void close();
}
