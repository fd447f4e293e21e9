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
     * @param withJid the payload for recipients who may see the real JID
     */
    public record CachedPresence(
            Occupant occupant, Affiliation affiliation, FullJid from, Payload withJid, Payload withoutJid) {}

    private static final int MAX_CACHED_PRESENCE_BYTES = 4 << 10;

    /**
     * The cached presence by session. It counts against no memory budget, so the garbage collector may discard it when
     * memory is short.
     */
    private SoftReference<@Nullable Map<String, CachedPresence>> cache = new SoftReference<>(null);

    public CachedPresence of(Occupant occupant, Affiliation affiliation, Function<Occupant, CachedPresence> builder) {
        Map<String, CachedPresence> bySession = cache.get();
        if (bySession == null) {
            bySession = new HashMap<>();
            cache = new SoftReference<>(bySession);
        }
        CachedPresence cached = bySession.get(occupant.session());
        if (cached != null && cached.occupant.version() == occupant.version() && cached.affiliation == affiliation) {
            return cached;
        }
        CachedPresence built = builder.apply(occupant);
        if (occupant.presence().length <= MAX_CACHED_PRESENCE_BYTES) {
            bySession.put(occupant.session(), built);
        }
        return built;
    }

    void invalidate(String session) {
        Map<String, CachedPresence> bySession = cache.get();
        if (bySession != null) {
            bySession.remove(session);
        }
    }
}
