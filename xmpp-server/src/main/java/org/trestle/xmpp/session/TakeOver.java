package org.trestle.xmpp.session;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.Jid;

/**
 * Preserves stanza order (RFC 6120 10.1) for a session that has rebound a full JID from another node. Stanzas in flight
 * to the previous session are forwarded here, and may arrive after later stanzas that the same sender has sent
 * directly. Such overtaken stanzas must not be delivered. The guard is active for a limited time and a limited number
 * of senders. Confined to the session's event loop.
 */
final class TakeOver {
    /** The number of senders that are tracked. Reordering is not detected for further senders. */
    static final int MOST = 1_000;

    /** How long a stanza can be in flight to the previous session. */
    static final Duration UNDER_WAY = Duration.ofSeconds(10);

    /** The lowest hop count seen from each sender. */
    private final Map<Jid, Integer> heard = new HashMap<>();

    private final long end;

    /** @param now the current time of {@link SessionContext#nanos} */
    TakeOver(long now) {
        end = now + UNDER_WAY.toNanos();
    }

    /**
     * Returns whether a stanza has been overtaken. A stanza with more hops is older than one with fewer hops from the
     * same sender.
     *
     * @param hops the router's hop count, which is at most 1 for a stanza sent directly to this session
     */
    boolean isOvertaken(@Nullable Jid from, int hops) {
        if (from == null) {
            return false;
        }
        int path = Math.max(1, hops);
        Integer shortest = heard.get(from);
        if (shortest != null && path > shortest) {
            return true;
        }
        if (shortest == null ? heard.size() < MOST : path < shortest) {
            heard.put(from, path);
        }
        return false;
    }

    boolean isOver(long now) {
        return now - end >= 0;
    }
}
