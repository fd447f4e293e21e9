package org.trestle.net.peer;

import io.netty.buffer.ByteBuf;
import java.net.InetAddress;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.net.ProxyHeader;

/**
 * Decides which peers of a port send a PROXY protocol header (version 1 or 2), reads it, and logs every mismatch between the
 * configuration and what a peer sends. Thread-safe.
 */
public final class ProxyProtocol {
    private static final Logger LOG = LoggerFactory.getLogger(ProxyProtocol.class);

    private final String option;
    private final Predicate<InetAddress> required;
    private final Predicate<InetAddress> optional;
    private final PeerLogLimiter proxyWarnings = new PeerLogLimiter();

    /**
     * Rate limits the warnings about untrusted peers that send a PROXY header. Anyone can trigger these, so they have
     * their own limiter and cannot suppress the warnings about configured proxies.
     */
    private final PeerLogLimiter untrustedWarnings = new PeerLogLimiter();

    /** The result of reading the first bytes of a connection. */
    public sealed interface Result {}

    /** More bytes are needed. */
    public record Incomplete() implements Result {}

    /** The connection must be closed. The reason has been logged. */
    public record Rejected() implements Result {}

    /** The client is known. Any PROXY header has been consumed, and the remaining bytes come from {@code peer}. */
    public record Identified(ConnectionPeer peer) implements Result {}

    /**
     * @param option the name of the configuration option that lists the proxies, for log messages
     * @param required the peers whose connections must begin with a PROXY header
     * @param optional the peers whose connections may begin with a PROXY header
     */
    public ProxyProtocol(String option, Predicate<InetAddress> required, Predicate<InetAddress> optional) {
        this.option = option;
        this.required = required;
        this.optional = optional;
    }

    /** Returns the rules of a port that accepts no PROXY protocol header from any peer. */
    public static ProxyProtocol none() {
        return new ProxyProtocol("trestle.proxy-protocol", address -> false, address -> false);
    }

    /** Whether this peer is a configured proxy, whose connections carry many clients and so have no limit per address. */
    public boolean isProxy(ConnectionPeer peer) {
        return peer.path() == ConnectionPeer.Path.DIRECT && peer.isIn(required.or(optional));
    }

    /**
     * Checks the first bytes of a connection for a PROXY protocol header. The result identifies the client, asks for
     * more bytes, or rejects the connection.
     */
    public Result read(ByteBuf in, ConnectionPeer socket) {
        if (!ProxyHeader.mayHaveSignature(in)) {
            return socket.isIn(required)
                    ? reject(
                            socket,
                            "it did not begin with a PROXY protocol header; enable the PROXY protocol on the load"
                                    + " balancer, also for health checks, or remove the address from " + option)
                    : new Identified(socket);
        }
        if (!ProxyHeader.hasSignature(in)) {
            return new Incomplete();
        }
        if (!isProxy(socket)) {
            return reject(
                    socket,
                    "it began with a PROXY protocol header, but the address is not trusted to send one; if this is"
                            + " your load balancer, add it to " + option);
        }
        ProxyHeader header = ProxyHeader.read(in);
        if (header == null) {
            return new Incomplete();
        }
        if (header.isInvalid()) {
            return reject(
                    socket,
                    "its PROXY protocol header is malformed or too long; configure the load balancer for version 1"
                            + " or 2, with at most 1 KiB of additional fields");
        }
        in.skipBytes(header.length());
        return new Identified(header.relayed() ? relayedClient(header, socket) : socket.asProxy());
    }

    private static ConnectionPeer relayedClient(ProxyHeader header, ConnectionPeer balancer) {
        TransportAddress source = header.source();
        TransportAddress destination = header.destination();
        return balancer.reporting(
                source == null ? ConnectionPeer.UNKNOWN : source.socketAddress(),
                destination == null ? balancer.server() : destination.socketAddress(),
                header.clientTls() ? ConnectionPeer.Path.TLS_BALANCER : ConnectionPeer.Path.BALANCER);
    }

    /** Logs that a peer that must send a header has not completed one in time. */
    public void timedOut(ConnectionPeer socket) {
        if (socket.isIn(required)) {
            reject(
                    socket,
                    "no PROXY protocol header arrived in time; enable the PROXY protocol on the load balancer, or"
                            + " remove the address from " + option);
        }
    }

    private Rejected reject(ConnectionPeer socket, String reason) {
        if ((isProxy(socket) ? proxyWarnings : untrustedWarnings).allows(socket)) {
            LOG.warn(
                    "closed a connection from {} to port {}: {}",
                    socket,
                    socket.server().getPort(),
                    reason);
        }
        return new Rejected();
    }
}
