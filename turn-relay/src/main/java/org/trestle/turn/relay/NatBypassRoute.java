package org.trestle.turn.relay;

import org.trestle.base.address.TransportAddress;

/**
 * Maps the public address of a relay behind a 1:1 NAT to the private address on which its relayed ports are bound. Only
 * the IP parts of the two addresses are used.
 *
 * @param advertised the public address, which clients see in their relayed addresses
 * @param bound the address at which this host reaches the same ports without crossing the NAT
 * @param firstPort the lowest port of the relay's range
 * @param lastPort the highest port of the relay's range
 * @param own whether the route leads to this relay itself
 */
public record NatBypassRoute(
        TransportAddress advertised, TransportAddress bound, int firstPort, int lastPort, boolean own) {

    public NatBypassRoute {
        if (advertised.family() != bound.family()) {
            throw new IllegalArgumentException(advertised + " and " + bound + " are not of the same address family");
        }
    }

    boolean covers(int port) {
        return port >= firstPort && port <= lastPort;
    }
}
