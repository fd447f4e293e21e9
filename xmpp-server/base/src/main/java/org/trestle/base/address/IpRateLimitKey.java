package org.trestle.base.address;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Maps an IP address to the key under which all per-address limits count it. */
public final class IpRateLimitKey {
    private static final int NETWORK_OCTETS = 8;

    private IpRateLimitKey() {}

    /** All addresses of an IPv6 /64 network share one key, because a single host can use any of them. */
    public static String of(InetAddress address) {
        byte[] octets = address.getAddress();
        return HexFormat.of()
                .formatHex(address instanceof Inet6Address ? Arrays.copyOf(octets, NETWORK_OCTETS) : octets);
    }

    /**
     * Returns the rate limit key of a client that may have connected through an edge proxy. The key includes the name
     * of the edge, so a compromised edge cannot exhaust the rate limits of other clients by falsely reporting their
     * addresses.
     */
    public static String of(@Nullable InetAddress address, @Nullable String edge) {
        String key = address == null ? "local" : of(address);
        return edge == null ? key : edge + "/" + key;
    }

    /**
     * Returns the rate limit key for the peer's IP address; the port is ignored. If the address is unresolved, its host
     * name is the key.
     */
    public static String of(InetSocketAddress peer) {
        InetAddress address = peer.getAddress();
        return address == null ? peer.getHostString() : of(address);
    }
}
