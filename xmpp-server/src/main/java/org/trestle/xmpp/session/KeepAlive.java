package org.trestle.xmpp.session;

import org.trestle.xmpp.stream.StreamError;

/**
 * Detects a dead peer (RFC 6120 4.6.1). An idle peer is sent a whitespace keepalive, then pinged, and finally
 * disconnected. Confined to the event loop of the endpoint.
 */
final class KeepAlive {
    /** The action that is due for a peer. */
    enum Due {
        NOTHING,
        KEEP_ALIVE,
        ASK,
        GIVE_UP
    }

    private final SessionLimits limits;
    private long lastHeard;
    private boolean hasSpoken;
    private long lastSpoke;
    private boolean asked;
    private boolean keptAlive;

    KeepAlive(SessionLimits limits, long now) {
        this.limits = limits;
        this.lastHeard = now;
    }

    /** Returns when data was last received from the peer, or when the idle timer was last reset. */
    long lastHeard() {
        return lastHeard;
    }

    /** Returns whether data was received from the peer after this time. */
    boolean hasSpokenSince(long moment) {
        return hasSpoken && lastSpoke - moment > 0;
    }

    /** Records that data was received from the peer. */
    void heard(long now) {
        lastHeard = now;
        lastSpoke = now;
        hasSpoken = true;
        asked = false;
        keptAlive = false;
    }

    /** Resets the idle timer, because time during which reading was paused must not count against the peer. */
    void listening(long now) {
        lastHeard = now;
    }

    /** Resets the idle timer and any outstanding ping for a new connection. */
    void reconnected(long now) {
        lastHeard = now;
        asked = false;
    }

    Due due(long now) {
        long silent = now - lastHeard;
        long idle = limits.idle().toNanos();
        if (asked) {
            return silent > idle + limits.answer().toNanos() ? Due.GIVE_UP : Due.NOTHING;
        }
        if (silent > idle) {
            asked = true;
            return Due.ASK;
        }
        if (!keptAlive && silent > idle / 2) {
            keptAlive = true;
            return Due.KEEP_ALIVE;
        }
        return Due.NOTHING;
    }

    StreamError unanswered() {
        return StreamError.of(
                StreamError.Condition.CONNECTION_TIMEOUT,
                "no answer to a ping within " + limits.answer().toSeconds() + " s");
    }
}
