package org.trestle.feature.muc.store;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Room;
import org.trestle.protocol.jid.BareJid;

/** Stores the reasons that the ban list of a room shows (XEP-0045 9.2), with one row per banned JID. Thread-safe. */
public final class BanReasonStore {
    private static final String TABLE = RoomStore.TABLE_PREFIX + "ban-reasons";

    /** A longer reason is stored abbreviated, because one stanza must hold the whole list. */
    private static final int MAX_CODE_POINTS = 200;

    private final Cluster cluster;

    public BanReasonStore(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Returns the reason for a ban, or null if none was given. */
    public @Nullable String of(BareJid room, String banned) {
        Row row = cluster.tables().get(TABLE, room + "/" + banned);
        return row == null ? null : new String(row.value(), StandardCharsets.UTF_8);
    }

    /** Stores a reason, or deletes it if it is empty. */
    public void set(Change.Builder change, BareJid room, String banned, String reason) {
        if (!reason.isEmpty()) {
            change.put(TABLE, room + "/" + banned, abbreviated(reason).getBytes(StandardCharsets.UTF_8));
        } else if (of(room, banned) != null) {
            change.delete(TABLE, room + "/" + banned);
        }
    }

    private static String abbreviated(String reason) {
        return reason.codePointCount(0, reason.length()) <= MAX_CODE_POINTS
                ? reason
                : reason.substring(0, reason.offsetByCodePoints(0, MAX_CODE_POINTS - 1)) + '…';
    }

    /** Returns the rows of a room whose bans have ended without a request to the room, for example with an account. */
    public static List<Row> obsoleteRows(Tables tables, String address, Room room) {
        return tables.rows(TABLE, address + "/").stream()
                .filter(row ->
                        room.affiliations().get(row.key().substring(address.length() + 1)) != Affiliation.OUTCAST)
                .toList();
    }
}
