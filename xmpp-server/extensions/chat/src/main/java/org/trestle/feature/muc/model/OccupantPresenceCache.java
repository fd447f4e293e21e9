package org.trestle.feature.muc.model;

import java.lang.ref.SoftReference;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Payload;

/**
 * Caches the presence payload of each occupant of a room, because every join sends the presence of all occupants to the
 * new one. Used only on the thread that applies the log.
 */
public final class OccupantPresenceCache {

    /**
     * The presence of one occupant. It is valid until the occupant's row or affiliation changes.
     *
     * @param from the occupant JID
     */
    public record CachedPresence(Occupant occupant, Affiliation affiliation, FullJid from, Payload payload) {}

    /** The variants are built separately, because most rooms need only one of them. */
    private record Key(String session, boolean showsJid) {}

    private static final int MAX_CACHED_PRESENCE_BYTES = 4 << 10;

    /**
     * The cached presence by session. It counts against no memory budget, so the garbage collector may discard it when
     * memory is short.
     */
    private SoftReference<@Nullable Map<Key, CachedPresence>> cache = new SoftReference<>(null);

    /** @param showsJid whether the presence is for a recipient who may see the real JID */
    public CachedPresence of(
            Occupant occupant, Affiliation affiliation, boolean showsJid, Function<Occupant, CachedPresence> builder) {
        Map<Key, CachedPresence> bySession = cache.get();
        if (bySession == null) {
            bySession = new HashMap<>();
            cache = new SoftReference<>(bySession);
        }
        Key key = new Key(occupant.session(), showsJid);
        CachedPresence cached = bySession.get(key);
        if (cached != null && cached.occupant.version() == occupant.version() && cached.affiliation == affiliation) {
            return cached;
        }
        CachedPresence built = builder.apply(occupant);
        if (occupant.content().length() <= MAX_CACHED_PRESENCE_BYTES) {
            bySession.put(key, built);
        }
        return built;
    }

    void invalidate(String session) {
        Map<Key, CachedPresence> bySession = cache.get();
        if (bySession != null) {
            bySession.remove(new Key(session, true));
            bySession.remove(new Key(session, false));
        }
    }
}
