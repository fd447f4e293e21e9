package org.trestle.net.peer;

import io.netty.channel.Channel;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IpRateLimitKey;
import org.trestle.base.budget.Principal;

/**
 * The client of a connection or of an HTTP request, and the path by which it arrived. Access checks must use
 * {@link #isLocal} and {@link #isIn} rather than the raw address, because a proxy can report any address, including a
 * loopback address.
 *
 * @param client the client's address; the proxy's own address if a proxy did not name a client
 * @param server the address to which the client connected, as far as it is known
 * @param edge the name of the edge (DMZ proxy) that forwarded the connection; null unless the path is {@link Path#EDGE}
 */
public record ConnectionPeer(
        InetSocketAddress client,
        InetSocketAddress server,
        Path path,
        @Nullable String edge) {
    /** The placeholder for a client address that a proxy has reported in an unusable form. */
    public static final InetSocketAddress UNKNOWN = new InetSocketAddress("0.0.0.0", 0);

    /** How a client reaches this node. */
    public enum Path {
        /** The client is the peer of the socket. */
        DIRECT,
        /**
         * The connection comes from an HTTP reverse proxy. The proxy sends requests either on behalf of a client or for
         * itself, as in a health check.
         */
        PROXY,
        /** A load balancer passes the client's bytes on unchanged, after a PROXY protocol header. */
        BALANCER,
        /** Like {@link #BALANCER}, but the load balancer reports that it has terminated the client's TLS. */
        TLS_BALANCER,
        /**
         * An edge (DMZ proxy) passes the client's bytes on unchanged. Edges are not trusted, so the client address that
         * an edge reports never grants any privileges.
         */
        EDGE
    }

    public ConnectionPeer {
        if ((edge != null) != (path == Path.EDGE)) {
            throw new IllegalArgumentException("a connection has an edge name exactly if it arrives through an edge");
        }
    }

    /**
     * Returns the directly connected client of a channel. If the channel has no IP addresses, the result contains
     * unresolved placeholder addresses.
     */
    public static ConnectionPeer of(Channel channel) {
        return new ConnectionPeer(
                internet(channel.remoteAddress()), internet(channel.localAddress()), Path.DIRECT, null);
    }

    /** Returns a directly connected client with the given address. The server address is set to {@link #UNKNOWN}. */
    public static ConnectionPeer direct(InetSocketAddress client) {
        return new ConnectionPeer(client, UNKNOWN, Path.DIRECT, null);
    }

    /** Returns a client with the addresses that an edge reports. */
    public static ConnectionPeer throughEdge(String edge, InetSocketAddress client, InetSocketAddress server) {
        return new ConnectionPeer(client, server, Path.EDGE, edge);
    }

    public static InetSocketAddress internet(@Nullable SocketAddress address) {
        return address instanceof InetSocketAddress internet
                ? internet
                : InetSocketAddress.createUnresolved("local", 0);
    }

    /**
     * Returns the client whose address this peer, a trusted proxy, has reported.
     *
     * <p>If a proxy on another host reports a loopback address, the proxy's own address is used instead. Such a client
     * runs on the proxy's host, and must not be mistaken for a local client.
     */
    public ConnectionPeer reporting(InetSocketAddress reported, InetSocketAddress destination, Path through) {
        boolean proxyHost = isLoopback(reported) && !isLoopback(client);
        return new ConnectionPeer(proxyHost ? client : reported, destination, through, null);
    }

    /**
     * Returns a copy with the same addresses and the path {@link Path#PROXY}. It describes a request from an HTTP proxy
     * that has not reported a client.
     */
    public ConnectionPeer asProxy() {
        return reporting(client, server, Path.PROXY);
    }

    /** Whether the client runs on this host and has connected directly. Only such a client gets the trust given to loopback. */
    public boolean isLocal() {
        return path == Path.DIRECT && isLoopback(client);
    }

    /** Whether the client's address is known, comes from a trusted source, and belongs to these networks. */
    public boolean isIn(Predicate<InetAddress> networks) {
        InetAddress address = client.getAddress();
        return path != Path.EDGE && address != null && !address.isAnyLocalAddress() && networks.test(address);
    }

    private static boolean isLoopback(InetSocketAddress address) {
        return address.getAddress() != null && address.getAddress().isLoopbackAddress();
    }

    /** Returns the network to which the client's work is charged; see {@link IpRateLimitKey}. */
    public String network() {
        return IpRateLimitKey.of(client.getAddress(), edge);
    }

    /** Returns the principal to which the client's work is charged before it logs in. */
    public Principal unauthenticated() {
        return Principal.unauthenticated(network());
    }

    /** Returns the client's address without its port. */
    public String host() {
        return client.getAddress() == null ? client.getHostString() : NetUtil.toAddressString(client.getAddress());
    }

    /** Describes the client for the log. */
    @Override
    public String toString() {
        return host()
                + switch (path) {
                    case DIRECT -> "";
                    case PROXY -> " (through a proxy)";
                    case BALANCER, TLS_BALANCER -> " (through a load balancer)";
                    case EDGE -> " (through edge " + edge + ")";
                };
    }
}
