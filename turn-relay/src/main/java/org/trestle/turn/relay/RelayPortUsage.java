package org.trestle.turn.relay;

import org.trestle.base.address.AddressFamily;

/**
 * Reports which ports of the relay port range the relay currently has open. The answer is specific to a transport and
 * an address family, because another process may use the same port number with a different transport or family.
 * Thread-safe and non-blocking.
 */
@FunctionalInterface
public interface RelayPortUsage {

    /**
     * Returns whether the relay holds this port.
     *
     * @param tcp true for TCP to the peer (RFC 6062), false for UDP
     */
    boolean holds(int port, AddressFamily family, boolean tcp);

    /**
     * Returns how many times the relay has closed a port so far. As long as this number is unchanged, every port for
     * which {@link #holds} returned true is still open.
     */
    default long releases() {
        return 0;
    }
}
