package org.trestle.turn.relay;

import org.trestle.base.address.TransportAddress;

/**
 * The identity of an allocation (RFC 8656 section 2.2): the client's address, the server's address and the transport.
 */
public record FiveTuple(TransportAddress client, TransportAddress server, Transport transport) {}
