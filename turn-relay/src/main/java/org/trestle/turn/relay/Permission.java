package org.trestle.turn.relay;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;

/**
 * A permission to exchange data with one peer IP address for five minutes (RFC 8656 section 9). Beyond the RFC, it also
 * lasts as long as each channel to that address, because clients such as aioice renew only their channels.
 */
final class Permission {
    static final long LIFETIME_NANOS = 300_000_000_000L;

    final long high;
    final long low;
    final InetAddress address;
    /**
     * Whether the {@link PeerPolicy} denies some ports of this peer address, so that the port of each packet must be
     * checked.
     */
    final boolean dependsOnPort;

    /**
     * Whether {@link RelayEventListener#receivedFromPeer} has been called for this peer since the permission was last
     * refreshed. Only the first packet after each refresh is reported.
     */
    boolean isTrafficReported;

    /** Whether a packet to a denied port of this peer has been reported since the permission was last refreshed. */
    boolean isDenialReported;

    private long expiresAt;
    private @Nullable InetSocketAddress last;

    Permission(long high, long low, boolean dependsOnPort, long now) {
        this.expiresAt = now;
        this.high = high;
        this.low = low;
        this.address = TransportAddress.ip(high, low);
        this.dependsOnPort = dependsOnPort;
    }

    boolean isAlive(long now) {
        return expiresAt - now > 0;
    }

    /** Makes the permission last at least until {@code until}. */
    void refresh(long until) {
        if (until - expiresAt > 0) {
            expiresAt = until;
        }
        isTrafficReported = false;
        isDenialReported = false;
    }

    /**
     * Returns the socket address for a port of this peer. The same object is returned as long as the port is unchanged.
     */
    InetSocketAddress at(int port) {
        InetSocketAddress found = last;
        if (found == null || found.getPort() != port) {
            found = new InetSocketAddress(address, port);
            last = found;
        }
        return found;
    }
}
