package org.trestle.feature.jitsi.breakout;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.json.Json;

/**
 * The stored list of a meeting's breakout rooms.
 *
 * @param names the display name of each breakout room
 * @param counter the number of breakout rooms ever created, which clients use to number them
 */
record BreakoutRoomList(Map<BareJid, String> names, int counter) {
    private static final int UUID_CHARS = UUID.randomUUID().toString().length();

    static BreakoutRoomList of(Map<String, @Nullable Object> stored) {
        Map<BareJid, String> names = new LinkedHashMap<>();
        if (stored.get("rooms") instanceof Map<?, ?> rooms) {
            rooms.forEach((room, name) -> names.put(BareJid.of(String.valueOf(room)), String.valueOf(name)));
        }
        return new BreakoutRoomList(names, stored.get("counter") instanceof Number counter ? counter.intValue() : 0);
    }

    void put(Map<String, @Nullable Object> stored) {
        Map<String, @Nullable Object> rooms = Json.of();
        names.forEach((room, name) -> rooms.put(room.toString(), name));
        stored.put("rooms", rooms);
        stored.put("counter", counter);
    }

    BreakoutRoomList with(BareJid room, String name) {
        Map<BareJid, String> all = new LinkedHashMap<>(names);
        boolean isNew = all.put(room, name) == null;
        return new BreakoutRoomList(all, isNew ? counter + 1 : counter);
    }

    BreakoutRoomList without(BareJid room) {
        Map<BareJid, String> all = new LinkedHashMap<>(names);
        all.remove(room);
        return new BreakoutRoomList(all, counter);
    }

    List<BareJid> with(BareJid main) {
        List<BareJid> all = new ArrayList<>(List.of(main));
        all.addAll(names.keySet());
        return all;
    }

    /**
     * Generates the JID of a new breakout room by adding a random prefix to {@code companion}, which contains the
     * meeting's name. The prefix makes the JID unguessable, and the name lets every node find the main room.
     */
    static BareJid room(BareJid companion) {
        return BareJid.of(UUID.randomUUID() + "_" + companion);
    }

    /**
     * The inverse of {@link #room}: removes the random prefix from the JID of a breakout room. Returns null if the JID
     * is not that of a breakout room.
     */
    static @Nullable BareJid companion(BareJid room) {
        return room.local().length() > UUID_CHARS + 1 && room.local().charAt(UUID_CHARS) == '_'
                ? BareJid.of(room.toString().substring(UUID_CHARS + 1))
                : null;
    }
}
