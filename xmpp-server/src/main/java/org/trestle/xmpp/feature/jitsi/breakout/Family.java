package org.trestle.xmpp.feature.jitsi.breakout;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.jitsi.Json;
import org.trestle.xmpp.jid.BareJid;

/**
 * The stored list of a meeting's breakout rooms.
 *
 * @param names the display name of each breakout room
 * @param counter the number of breakout rooms ever created, which clients use to number them
 */
record Family(Map<BareJid, String> names, int counter) {
    private static final int ID = UUID.randomUUID().toString().length();

    static Family of(Map<String, @Nullable Object> kept) {
        Map<BareJid, String> names = new LinkedHashMap<>();
        if (kept.get("rooms") instanceof Map<?, ?> rooms) {
            rooms.forEach((room, name) -> names.put(BareJid.of(String.valueOf(room)), String.valueOf(name)));
        }
        return new Family(names, kept.get("counter") instanceof Number counter ? counter.intValue() : 0);
    }

    void put(Map<String, @Nullable Object> kept) {
        Map<String, @Nullable Object> rooms = Json.of();
        names.forEach((room, name) -> rooms.put(room.toString(), name));
        kept.put("rooms", rooms);
        kept.put("counter", counter);
    }

    Family with(BareJid room, String name) {
        Map<BareJid, String> all = new LinkedHashMap<>(names);
        boolean isNew = all.put(room, name) == null;
        return new Family(all, isNew ? counter + 1 : counter);
    }

    Family without(BareJid room) {
        Map<BareJid, String> all = new LinkedHashMap<>(names);
        all.remove(room);
        return new Family(all, counter);
    }

    List<BareJid> with(BareJid main) {
        List<BareJid> all = new ArrayList<>(List.of(main));
        all.addAll(names.keySet());
        return all;
    }

    /**
     * Returns the JID of a new breakout room. It cannot be guessed, and ends with the name of the meeting so that every
     * node can find the main room.
     */
    static BareJid room(BareJid beside) {
        return BareJid.of(UUID.randomUUID() + "_" + beside);
    }

    /** The inverse of {@link #room}. Returns null if the JID is not that of a breakout room. */
    static @Nullable BareJid beside(BareJid room) {
        return room.local().length() > ID + 1 && room.local().charAt(ID) == '_'
                ? BareJid.of(room.toString().substring(ID + 1))
                : null;
    }
}
