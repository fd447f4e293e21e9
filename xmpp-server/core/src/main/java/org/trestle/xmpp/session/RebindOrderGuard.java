package org.trestle.xmpp.session;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.EndpointContext;

/**
 * Preserves stanza order (RFC 6120 10.1) for a new session that has replaced one with the same full JID on another
 * node. Stanzas in flight to the previous session are forwarded here, and may arrive after later stanzas that the same
 * sender has sent directly. Such overtaken stanzas must not be delivered. The guard is active for a limited time and a
 * limited number of senders. The duplicate filter has no such limits, but covers only numbered stanzas on the bus.
 * Confined to the session's event loop.
 */
public final class RebindOrderGuard {
    /** The number of senders that are tracked. Reordering is not detected for further senders. */
    static final int MAX_SENDERS = 1_000;

    /** How long a stanza can be in flight to the previous session. */
    static final Duration MAX_IN_FLIGHT_TIME = Duration.ofSeconds(10);

    /** The lowest hop count seen from each sender. */
    private final Map<Jid, Integer> minHopsBySender = new HashMap<>();

    /** The senders of the messages that have arrived from the log. */
    private final Set<Jid> logSenders = new HashSet<>();

    private final long expiryNanos;

    /**
     * Creates a guard that is active for {@link #MAX_IN_FLIGHT_TIME}.
     *
     * @param now the current time, from {@link EndpointContext#nanos}
     */
    RebindOrderGuard(long now) {
        expiryNanos = now + MAX_IN_FLIGHT_TIME.toNanos();
    }

    /**
     * Returns whether a later stanza from the same sender has already arrived. This is inferred from hop counts: a
     * stanza that was forwarded more often was sent earlier. A message with a delay stamp, such as one rerouted from an
     * ended session (XEP-0198), is exempt. It is allowed to arrive out of order, and its hop count is not recorded.
     *
     * @param hops the router's hop count, which is at most 1 for a stanza sent directly to this session
     */
    public boolean isOvertaken(Stanza stanza, int hops) {
        Jid from = stanza.from();
        if (from == null || (stanza instanceof Message && stanza.child("delay", "urn:xmpp:delay") != null)) {
            return false;
        }
        int path = Math.max(1, hops);
        Integer shortest = minHopsBySender.get(from);
        if (shortest != null && path > shortest) {
            return true;
        }
        if (shortest == null ? minHopsBySender.size() < MAX_SENDERS : path < shortest) {
            minHopsBySender.put(from, path);
        }
        return false;
    }

    /** Records an archived message, which has neither a hop count nor a sequence number. */
    public void deliveredFromLog(Message message) {
        if (message.from() != null && logSenders.size() < MAX_SENDERS) {
            logSenders.add(message.from());
        }
    }

    /** Returns whether a later archived message may have overtaken a stanza that the previous session's node forwards. */
    public boolean mayBeBehindLog(Stanza stanza, int hops) {
        return hops > 1 && logSenders.contains(stanza.from());
    }

    boolean isExpired(long now) {
        return now - expiryNanos >= 0;
    }
}
