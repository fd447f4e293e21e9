package org.trestle.turn.net;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The listening and relayed addresses of a relay, and its socket settings.
 *
 * @param listeners the ports for clients
 * @param relayIpv4 the local address for IPv4 relayed addresses; null if there are none
 * @param relayIpv6 the same for IPv6
 * @param loops the number of event loops, each with its own listeners and allocations; usually one per processor core
 * @param socketBuffer the kernel buffer size per UDP socket and direction, in bytes; 0 for the kernel's default
 * @param icmp whether ICMP errors are forwarded to clients
 * @param limits the limits on client connections
 * @param proxies the addresses that must begin their TCP and TLS connections with a PROXY protocol version 2 header
 */
public record NetSettings(
        List<Listener> listeners,
        @Nullable InetAddress relayIpv4,
        @Nullable InetAddress relayIpv6,
        int loops,
        int socketBuffer,
        boolean icmp,
        NetLimits limits,
        Predicate<InetAddress> proxies) {

    /** The requested buffer size. The kernel caps it at {@code net.core.rmem_max}. */
    public static final int DEFAULT_SOCKET_BUFFER = 4 << 20;

    public NetSettings {
        listeners = List.copyOf(listeners);
        if (loops < 1 || loops > 256) {
            throw new IllegalArgumentException("a relay has 1 to 256 loops, not " + loops);
        }
    }

    /**
     * A port for clients. A UDP port also serves DTLS, and a TCP port also serves TLS; the first bytes identify the
     * protocol.
     *
     * @param address the address to listen on; port 0 selects a free port
     */
    public record Listener(Kind kind, InetSocketAddress address) {}

    /** The transport protocol of a port. */
    public enum Kind {
        UDP,
        TCP
    }
}
