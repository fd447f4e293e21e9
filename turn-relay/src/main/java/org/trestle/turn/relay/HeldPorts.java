package org.trestle.turn.relay;

import org.trestle.turn.stun.AddressFamily;

/**
 * Reports which ports of its range the relay currently holds. A port that the relay holds for one transport and family
 * may belong to another process for the others. Thread-safe and non-blocking.
 */
@FunctionalInterface
public interface HeldPorts {

    /**
     * Returns whether the relay holds this port.
     *
     * @param tcp true for TCP to the peer (RFC 6062), false for UDP
     */
    boolean holds(int port, AddressFamily family, boolean tcp);

    /**
     * Returns the number of ports released so far. As long as this number is unchanged, every port for which
     * {@link #holds} returned true is still held.
     */
    default long releases() {
        return 0;
    }
}
