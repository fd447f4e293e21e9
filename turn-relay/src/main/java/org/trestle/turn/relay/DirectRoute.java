package org.trestle.turn.relay;

import org.trestle.turn.stun.TransportAddress;

/**
 * Maps the relayed ports of a relay behind a 1:1 NAT from its public address to the address on which they are bound.
 * The ports of the two addresses are ignored.
 *
 * @param advertised the address that clients see in their relayed addresses
 * @param bound the address at which this host reaches the same ports without crossing the NAT
 * @param firstPort the lowest port of the relay's range
 * @param lastPort the highest port of the relay's range
 * @param own whether the route leads to this relay itself
 */
public record DirectRoute(
        TransportAddress advertised, TransportAddress bound, int firstPort, int lastPort, boolean own) {

    public DirectRoute {
        if (advertised.family() != bound.family()) {
            throw new IllegalArgumentException(advertised + " and " + bound + " are not of the same address family");
        }
    }

    boolean covers(int port) {
        return port >= firstPort && port <= lastPort;
    }
}
