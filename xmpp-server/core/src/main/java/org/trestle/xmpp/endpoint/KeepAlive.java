package org.trestle.xmpp.endpoint;

import org.trestle.base.budget.PrincipalClass;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.stream.StreamError;

/**
 * Detects a dead peer (RFC 6120 4.6.1). An idle peer is sent a whitespace keepalive, then pinged, and finally
 * disconnected. Confined to the event loop of the endpoint.
 *
 * <p>A gateway need not answer, as long as its host acknowledges the packets. On Linux, a peer that reads a backlog slowly has a further
 * second per 4 KiB to answer.
 */
final class KeepAlive {

    private final SessionLimits limits;
    private long idleSinceNanos;
    private boolean hasReceived;
    private long lastReceivedNanos;
    private long bytesSinceReceived;
    private long pingNanos;
    private boolean pingSent;
    private boolean whitespaceSent;

    KeepAlive(SessionLimits limits, long now) {
        this.limits = limits;
        this.idleSinceNanos = now;
    }

    /** Returns when data was last received from the peer, or when the idle timer was last reset. */
    long idleSinceNanos() {
        return idleSinceNanos;
    }

    /** Returns whether data was received from the peer after this time. */
    boolean hasReceivedSince(long moment) {
        return hasReceived && lastReceivedNanos - moment > 0;
    }

    /** Records that data was received from the peer. */
    void received(long now) {
        idleSinceNanos = now;
        lastReceivedNanos = now;
        hasReceived = true;
        bytesSinceReceived = 0;
        pingSent = false;
        whitespaceSent = false;
    }

    /** Records output, which the peer must read before it can answer a ping. */
    void wrote(int bytes) {
        bytesSinceReceived += bytes;
    }

    /** Resets the idle timer, because time during which reading was paused must not count against the peer. */
    void resetIdleTimer(long now) {
        idleSinceNanos = now;
    }

    /** Restarts the idle timer and forgets any unanswered ping, because the endpoint has a new connection. */
    void reconnected(long now) {
        idleSinceNanos = now;
        pingSent = false;
    }

    /** Returns how long {@link #check} has nothing to do, unless data is received. */
    long nanosUntilDue(long now) {
        long idle = limits.idleTimeout().toNanos();
        return pingSent ? 0 : idleSinceNanos + (whitespaceSent ? idle : idle / 2) - now;
    }

    /** Sends the keepalive or the ping that is due, or disconnects a peer that has not answered the ping. */
    void check(Endpoint endpoint, long now) {
        long silent = now - idleSinceNanos;
        long idle = limits.idleTimeout().toNanos();
        if (pingSent) {
            long overdue = Math.min(silent - idle, now - pingNanos)
                    - limits.pingTimeout().toNanos();
            if (overdue >= 0 && !endpoint.isReadingBacklog(bytesSinceReceived, overdue)) {
                onPingTimeout(endpoint, now);
            }
        } else if (silent > idle) {
            pingSent = true;
            pingNanos = now;
            endpoint.ping();
        } else if (!whitespaceSent && silent > idle / 2) {
            whitespaceSent = true;
            endpoint.stream().keepAlive();
        }
    }

    /** Many gateways answer no ping. Such a gateway stays connected if its host has acknowledged the ping's packets. */
    private void onPingTimeout(Endpoint endpoint, long now) {
        if (endpoint.principal().type() == PrincipalClass.GATEWAY
                && endpoint.stream()
                        .hasAcceptedOutputWithin(limits.pingTimeout().multipliedBy(2))) {
            reconnected(now);
        } else {
            endpoint.context().meters().pingTimedOut();
            endpoint.abortConnection(timeoutError());
        }
    }

    private StreamError timeoutError() {
        return StreamError.of(
                StreamError.Condition.CONNECTION_TIMEOUT,
                "no answer to a ping within " + limits.pingTimeout().toSeconds() + " s");
    }
}
