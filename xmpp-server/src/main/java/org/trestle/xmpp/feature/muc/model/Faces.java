package org.trestle.xmpp.feature.muc.model;

import java.lang.ref.SoftReference;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.stanza.Payload;

/**
 * Caches the presence payload of each occupant of a room, because every join sends the presence of all occupants to the
 * new one. Used only on the thread that applies the log.
 */
public final class Faces {

    /**
     * The presence of one occupant. It is valid until the occupant's row or affiliation changes.
     *
     * @param from the occupant JID
     * @param named the payload for recipients who may see the real JID
     */
    public record Face(Occupant who, Affiliation affiliation, FullJid from, Payload named, Payload unnamed) {}

    private static final int MAX_CACHED_PRESENCE_BYTES = 4 << 10;

    /** No budget counts this cache, so the garbage collector may discard it when memory is short. */
    private SoftReference<@Nullable Map<String, Face>> cache = new SoftReference<>(null);

    public Face of(Occupant who, Affiliation affiliation, Function<Occupant, Face> make) {
        Map<String, Face> bySession = cache.get();
        if (bySession == null) {
            bySession = new HashMap<>();
            cache = new SoftReference<>(bySession);
        }
        Face known = bySession.get(who.session());
        if (known != null && known.who.version() == who.version() && known.affiliation == affiliation) {
            return known;
        }
        Face made = make.apply(who);
        if (who.presence().length <= MAX_CACHED_PRESENCE_BYTES) {
            bySession.put(who.session(), made);
        }
        return made;
    }

    void forget(String session) {
        Map<String, Face> bySession = cache.get();
        if (bySession != null) {
            bySession.remove(session);
        }
    }
}
