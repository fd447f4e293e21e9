package org.trestle.turn.relay;

import org.jspecify.annotations.Nullable;

/**
 * Decides which peers may be reached through the relay. It is consulted for each permission, channel binding and Send
 * indication. Thread-safe.
 */
public interface PeerPolicy {

    /** Stands for any port. Permissions use it because they apply to a whole IP address. */
    int ANY_PORT = -1;

    /**
     * Returns the reason, for the log, why the peer must not be reached, or null if it may be. The address has the form
     * used by {@link org.trestle.turn.stun.TransportAddress}. With {@link #ANY_PORT}, the result is null if at least
     * one port of the address is allowed; such a permission does not open the denied ports.
     *
     * @param tcp true if the peer is to be reached over TCP (RFC 6062), false for UDP
     */
    @Nullable
    String denialReason(long high, long low, int port, boolean tcp);

    /** Returns whether {@link #denialReason} depends on the port for this address, so that each packet must be checked. */
    boolean dependsOnPort(long high, long low);

    /**
     * Returns a change counter. While it is unchanged, an allowed port remains allowed and need not be checked again.
     */
    long version();
}
