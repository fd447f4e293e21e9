package org.trestle.xmpp.stream;

import io.netty.channel.WriteBufferWaterMark;
import java.time.Duration;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.protocol.xml.XmlLimits;

/**
 * The time, size and connection limits of a listener.
 *
 * @param beforeAuthentication the XML limits for unauthenticated peers
 * @param afterAuthentication the XML limits for authenticated peers
 * @param maxConnections the maximum number of connections; at the limit, an unauthenticated connection is silently
 *     displaced, or the new one is refused if none can be
 * @param maxUnauthenticatedPerPeer the maximum number of unauthenticated connections per IPv4 address or IPv6 /64
 *     network, with the same behavior at the limit
 * @param tlsHandshake the timeout for the TLS handshake
 * @param authentication the time from connecting to the end of the binding or handshake, after which the stream is
 *     closed with {@code connection-timeout}
 * @param closing how long to wait for the peer to close its stream
 * @param writeLowWater the pending bytes below which a stream becomes writable again
 * @param writeHighWater the pending bytes above which a stream is not writable
 * @param maxWaiting the pending bytes above which the peer is disconnected
 * @param buffers the node-wide budgets for incomplete input and for output before login
 */
public record StreamLimits(
        XmlLimits beforeAuthentication,
        XmlLimits afterAuthentication,
        int maxConnections,
        int maxUnauthenticatedPerPeer,
        Duration tlsHandshake,
        Duration authentication,
        Duration closing,
        int writeLowWater,
        int writeHighWater,
        int maxWaiting,
        ConnectionResourceBudgets buffers) {

    /** The default limits. Streams with them do not share the node-wide memory budgets for buffers. */
    public static final StreamLimits DEFAULT = new StreamLimits(
            XmlLimits.BEFORE_AUTHENTICATION,
            XmlLimits.AFTER_AUTHENTICATION,
            100_000,
            100,
            Duration.ofSeconds(10),
            Duration.ofSeconds(30),
            Duration.ofSeconds(5),
            64 * 1024,
            256 * 1024,
            8 * 1024 * 1024,
            ConnectionResourceBudgets.standalone());

    public StreamLimits {
        if (maxConnections < 1 || maxUnauthenticatedPerPeer < 1) {
            throw new IllegalArgumentException("connection limits must be at least 1");
        }
        if (writeLowWater < 1 || writeHighWater < writeLowWater || maxWaiting < writeHighWater) {
            throw new IllegalArgumentException("write limits must be in ascending order: low " + writeLowWater
                    + ", high " + writeHighWater + ", maximum " + maxWaiting);
        }
    }

    /** Returns the amounts of unsent output at which backpressure ends and begins. */
    public WriteBufferWaterMark waterMark() {
        return new WriteBufferWaterMark(writeLowWater, writeHighWater);
    }
}
