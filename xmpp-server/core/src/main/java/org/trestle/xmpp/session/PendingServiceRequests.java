package org.trestle.xmpp.session;

import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;

/**
 * Tracks the IQ requests and room joins of a service account that have no answer yet. Smack, which Jitsi's programs use,
 * fails all of them when its connection closes, even if it then resumes the session. Thread-safe.
 */
public final class PendingServiceRequests {
    /** A request that is unanswered after this time is probably addressed to a participant who has gone. */
    private static final Duration MAX_AGE = Duration.ofSeconds(5);

    private static final int MAX_REQUESTS = 1024;
    private static final String MUC = "http://jabber.org/protocol/muc";

    private final Object lock = new Object();

    /** The time of each request, by the hash of its ID or occupant JID. */
    private final Map<Integer, Long> sentNanos = BoundedMap.fifo(MAX_REQUESTS);

    private long activeNanos;

    PendingServiceRequests(long now) {
        activeNanos = now;
    }

    void sentByService(Stanza stanza, long now) {
        synchronized (lock) {
            if (stanza instanceof Iq iq && iq.isRequest()) {
                sentNanos.put(iq.id().hashCode(), now);
            } else if (stanza instanceof Presence presence
                    && presence.type() == Presence.Type.AVAILABLE
                    && presence.content().hasChild("x", MUC)) {
                sentNanos.put(hashOf(presence.to()), now);
            }
        }
    }

    void deliveredToService(Stanza stanza, long now) {
        synchronized (lock) {
            if (stanza instanceof Iq iq) {
                // Both a request and an answer may cause the service's next request.
                activeNanos = now;
                if (!iq.isRequest()) {
                    sentNanos.remove(iq.id().hashCode());
                }
            } else if (stanza instanceof Presence && sentNanos.remove(hashOf(stanza.from())) != null) {
                activeNanos = now;
            }
        }
    }

    private static int hashOf(@Nullable Object key) {
        return key == null ? 0 : key.hashCode();
    }

    /** Returns whether no request is pending, and the service has received no IQ or answer for this time. */
    public boolean isIdleFor(Duration time, long now) {
        synchronized (lock) {
            sentNanos.values().removeIf(sent -> now - sent > MAX_AGE.toNanos());
            return sentNanos.isEmpty() && now - activeNanos >= time.toNanos();
        }
    }
}
