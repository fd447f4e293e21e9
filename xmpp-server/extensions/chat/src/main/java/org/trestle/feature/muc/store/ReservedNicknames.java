package org.trestle.feature.muc.store;

import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError.Condition;

/**
 * Stores the nicknames that members have reserved, with one row per member. No other user can join with a reserved
 * nickname (XEP-0045 7.12).
 */
public final class ReservedNicknames {
    public static final String TABLE = RoomStore.TABLE_PREFIX + "names";

    /** Invisible characters that Unicode classifies as letters, marks or symbols. */
    private static final BitSet INVISIBLE = invisible();

    private final Tables tables;

    public ReservedNicknames(Tables tables) {
        this.tables = tables;
    }

    private static BitSet invisible() {
        BitSet all = new BitSet();
        for (int each : new int[] {0x034f, 0x115f, 0x1160, 0x17b4, 0x17b5, 0x2800, 0x3164, 0xffa0}) {
            all.set(each);
        }
        all.set(0x180b, 0x1810);
        all.set(0xfe00, 0xfe10);
        all.set(0xe0100, 0xe01f0);
        return all;
    }

    private static String key(BareJid room, Jid user) {
        return room + "/" + user.bare();
    }

    /**
     * Returns the visible characters of a nickname. Two nicknames that look the same must not be used in one room
     * (XEP-0045 15).
     */
    public static String visibleForm(String nick) {
        if (nick.chars().allMatch(c -> c > ' ' && c < 0x7f)) {
            return nick;
        }
        return nick.codePoints()
                .filter(c -> !Character.isWhitespace(c) && !Character.isSpaceChar(c) && !INVISIBLE.get(c))
                .filter(c -> Character.getType(c) != Character.FORMAT)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }

    private static String name(Row row) {
        return new String(row.value(), StandardCharsets.UTF_8);
    }

    /** Returns the user's reserved nickname, or null if there is none. */
    public @Nullable String of(BareJid room, Jid user) {
        Row row = tables.get(TABLE, key(room, user));
        return row == null ? null : name(row);
    }

    /** Returns whether another user has reserved the nickname. */
    public boolean isTaken(BareJid room, String name, Jid user) {
        String own = key(room, user);
        String visibleForm = visibleForm(name);
        return tables.rows(TABLE, room + "/").stream()
                .anyMatch(row ->
                        visibleForm(name(row)).equals(visibleForm) && !row.key().equals(own));
    }

    /** Returns the normalized nickname, or refuses it if it is invalid or belongs to another user. */
    public String requireAvailable(LiveRoom live, Jid user, @Nullable String given) throws RoomException {
        Jid occupantJid =
                given == null || visibleForm(given).isEmpty() ? null : Jid.parse(live.address() + "/" + given);
        String name = RoomException.ifNull(
                occupantJid instanceof FullJid own ? own.resource() : null,
                Condition.BAD_REQUEST,
                "a valid nickname is required");
        Occupant holder = live.byNickname(name);
        RoomException.when(
                isTaken(live.address(), name, user)
                        || (holder != null && !holder.jid().bare().equals(user.bare())),
                Condition.CONFLICT,
                "this nickname belongs to another user in this room");
        return name;
    }

    public void reserve(Change.Builder change, BareJid room, Jid user, String name) {
        change.put(TABLE, key(room, user), name.getBytes(StandardCharsets.UTF_8));
    }

    /** Releases the nicknames of the users who are no longer members. */
    public void releaseFormerMembers(Change.Builder change, BareJid room, Room before, Room now) {
        before.affiliations().forEach((account, was) -> {
            if (was.atLeast(Affiliation.MEMBER)
                    && !now.affiliations()
                            .getOrDefault(account, Affiliation.NONE)
                            .atLeast(Affiliation.MEMBER)) {
                release(change, room, Jid.of(account));
            }
        });
    }

    public void release(Change.Builder change, BareJid room, Jid user) {
        if (of(room, user) != null) {
            change.delete(TABLE, key(room, user));
        }
    }
}
