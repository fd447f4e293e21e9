package org.trestle.feature.muc.store;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/** Writes rooms and occupants directly into the tables, without a server. */
public final class RoomRows {
    private RoomRows() {}

    /** Writes a persistent room as an earlier release did, without a creator. */
    public static void persistentRoom(Tables tables, BareJid address, Map<String, Affiliation> affiliations) {
        RoomConfig config = new RoomConfig("", "", "", true, true, false, false, false, true, false, "", 0, 20);
        Room room = new Room(config, RoomPrivacySettings.DEFAULT, affiliations, false, "salt", null, Change.ABSENT);
        tables.commit(Change.of()
                .put(RoomStore.ROOMS, address.toString(), room.encode())
                .build());
    }

    /** Returns an event row without events. */
    public static byte[] noEvents() {
        return QuotaCheckingRoomWriter.NO_EVENTS.clone();
    }

    public static void addOccupant(Tables tables, BareJid room, String nick, Jid who, String presence) {
        Occupant occupant = new Occupant(
                nick,
                true,
                who,
                "session of " + nick,
                Role.MODERATOR,
                presence.getBytes(StandardCharsets.UTF_8),
                0,
                AccountIdentity.NONE);
        tables.commit(Change.of()
                .put(RoomStore.OCCUPANTS, room + "/" + nick, occupant.encode())
                .build());
    }
}
