package org.trestle.turn.policy;

import java.net.InetAddress;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.relay.PeerPolicy;

/**
 * The address and relay port range of a relay in the cluster.
 *
 * @param first the lowest port of the range
 * @param last the highest port of the range
 */
public record RelayAddressAndPortRange(InetAddress address, int first, int last) {

    /** Returns whether the given address is this relay's address. */
    boolean isAt(long high, long low) {
        TransportAddress own = TransportAddress.of(address, 0);
        return own.high() == high && own.low() == low;
    }

    /** Returns whether the port is in the range, or is {@link PeerPolicy#ANY_PORT}. */
    boolean has(int port) {
        return port == PeerPolicy.ANY_PORT || (port >= first && port <= last);
    }
}
