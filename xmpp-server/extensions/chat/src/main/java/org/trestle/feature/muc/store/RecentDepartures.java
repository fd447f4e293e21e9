package org.trestle.feature.muc.store;

import java.util.Collections;
import java.util.Map;
import org.trestle.base.budget.BoundedMap;
import org.trestle.protocol.jid.BareJid;

/**
 * Remembers the sequence numbers of the latest presence stanzas with which sessions have left rooms. A room forgets an
 * occupant's numbers when it leaves, but the client may still resend its stanzas after a failover. Thread-safe.
 */
public final class RecentDepartures {
    private static final int MAX_DEPARTURES = 2048;

    private record Key(String session, BareJid room) {}

    private final Map<Key, Integer> numbers = Collections.synchronizedMap(BoundedMap.lru(MAX_DEPARTURES));

    public void record(String session, BareJid room, int number) {
        numbers.put(new Key(session, room), number);
    }

    public boolean contains(String session, BareJid room) {
        return numbers.containsKey(new Key(session, room));
    }

    /** Returns whether the session has left the room with this stanza or a later one. Numbers wrap around. */
    public boolean covers(String session, BareJid room, int number) {
        Integer departure = numbers.get(new Key(session, room));
        return departure != null && number != 0 && number - departure <= 0;
    }
}
