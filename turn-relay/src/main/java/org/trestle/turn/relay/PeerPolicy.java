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
     * Checks whether clients may reach a peer. Returns null if they may, and otherwise the reason for the log. The
     * address has the form used by {@link org.trestle.base.address.TransportAddress}.
     *
     * <p>With {@link #ANY_PORT}, the check passes if at least one port of the address is allowed. A permission for such
     * an address still does not give access to its denied ports.
     *
     * @param tcp true if the peer is to be reached over TCP (RFC 6062), false for UDP
     */
    @Nullable
    String denialReason(long high, long low, int port, boolean tcp);

    /** Returns whether {@link #denialReason} depends on the port for this address, so that each packet must be checked. */
    boolean dependsOnPort(long high, long low);

    /**
     * Returns a number that changes whenever a previously allowed peer port may have become denied. Callers can cache a
     * successful check for as long as the number stays the same.
     */
    long version();
}
