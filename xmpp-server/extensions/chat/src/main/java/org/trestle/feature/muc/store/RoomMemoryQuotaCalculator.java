package org.trestle.feature.muc.store;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.policy.JidPriorityClassifier;

/**
 * Decides whose memory quota each row of a room counts against (its payer), and with how many bytes (its charge). A
 * charge estimates the heap that the row occupies on each node, including its decoded form. An occupant pays for its
 * presence and its messages in the history. All other rows are charged to the creator of the room, or to the meeting
 * itself in the rooms of Jitsi Meet. Thread-safe.
 *
 * <p>An occupant costs 1 KiB plus twice its presence, and a message in the history its size plus 0.4 KiB. A room costs its creator at least
 * 3.5 KiB.
 */
public final class RoomMemoryQuotaCalculator {
    /**
     * The replicated table that maps each room to the bare JID whose quota the room counts against. Granting ownership
     * does not change that JID.
     */
    static final String CREATORS = RoomStore.TABLE_PREFIX + "creator";

    /**
     * The maximum size of a row of room events that stays in the replicated table after its events have been delivered.
     * A larger row is then replaced by an empty one.
     */
    public static final int MAX_STORED_EVENT_BYTES = 1 << 10;

    private static final int ROW_OVERHEAD_BYTES = 300;
    private static final int OCCUPANT_OVERHEAD_BYTES = 900;
    private static final int ROOM_OVERHEAD_BYTES = 1_500;

    // An occupant's presence counts as at least this many bytes from the time it joins. Typical presence updates then
    // need no additional memory, so they are never refused.
    private static final int PREPAID_OCCUPANT_BYTES = 384;
    private static final int PREPAID_PARTICIPANT_BYTES = 2_304;

    /**
     * The owner of a memory quota: a user, a call bridge or a room. Each stored row of a room counts against one such
     * quota.
     *
     * @param name a bare JID, the domain of a call bridge, or the address of a room that has its own quota
     */
    public record Payer(String name, RoomMemoryPool pool) {}

    public enum Kind {
        OCCUPANT,
        HISTORY,
        TEMPORARY_ROOM,
        PERSISTENT_ROOM,
        OTHER
    }

    public record Charge(Payer payer, Kind kind, long bytes) {}

    private final Tables tables;
    private final RoomStore store;
    private final JidPriorityClassifier priorities;

    public RoomMemoryQuotaCalculator(Tables tables, RoomStore store, JidPriorityClassifier priorities) {
        this.tables = tables;
        this.store = store;
        this.priorities = priorities;
    }

    public static void setCreator(Change.Builder change, BareJid room, Jid creator) {
        change.put(CREATORS, room.toString(), creator.bare().toString().getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the creator of a room. Earlier releases did not record the creator, so for their rooms the first owner is
     * returned.
     */
    public static @Nullable String creator(Tables tables, String address, @Nullable Room room) {
        Row row = tables.get(CREATORS, address);
        if (row != null) {
            return new String(row.value(), StandardCharsets.UTF_8);
        }
        return room == null
                ? null
                : room.affiliations().entrySet().stream()
                        .filter(each -> each.getValue() == Affiliation.OWNER)
                        .map(Map.Entry::getKey)
                        .findFirst()
                        .orElse(null);
    }

    boolean isMeeting(String room) {
        return rules(room).areMeetings();
    }

    private RoomRules rules(String room) {
        return store.rules(room.substring(room.indexOf('@') + 1));
    }

    /** Returns whether a JID belongs to an anonymous user or a guest. */
    boolean isTemporary(Jid user) {
        return priorities.of(user) == Priority.ANONYMOUS;
    }

    /** Returns whose memory quota is charged for a user's presence and messages in a room. */
    Payer ofUser(String room, Jid user) {
        RoomRules rules = rules(room);
        Priority priority = priorities.of(user);
        if (priority == Priority.RESERVED) {
            return new Payer(user.domain(), RoomMemoryPool.RESERVED);
        }
        String name = user.bare().toString();
        if (priority == Priority.ANONYMOUS) {
            return new Payer(name, rules.areMeetings() ? RoomMemoryPool.MEETINGS : RoomMemoryPool.ANONYMOUS);
        }
        return new Payer(name, rules.isServiceAccount(user) ? RoomMemoryPool.RESERVED : RoomMemoryPool.ACCOUNTS);
    }

    /**
     * Returns whose memory quota a room's own rows count against, as opposed to the rows of its occupants and messages.
     * This is usually the room's creator, or the room itself if it is a meeting.
     */
    Payer ofRoom(String address, @Nullable Room room) {
        if (isMeeting(address)) {
            return new Payer(address, RoomMemoryPool.MEETINGS);
        }
        String creator = creator(tables, address, room);
        Jid jid = creator == null ? null : Jid.parse(creator);
        Payer payer = jid == null ? new Payer(address, RoomMemoryPool.ANONYMOUS) : ofUser(address, jid);
        boolean persistent = room != null && room.config().persistent();
        // If the creator of a persistent room is unknown or anonymous, give the room its own quota. That quota is in
        // the memory pool for accounts, because the room is kept for its affiliated accounts.
        return persistent && payer.pool().isAnonymous() ? new Payer(address, RoomMemoryPool.ACCOUNTS) : payer;
    }

    Charge occupant(String key, byte[] value, Payer payer) {
        boolean participant = payer.pool() != RoomMemoryPool.RESERVED && isMeeting(RoomStore.roomOf(key));
        long prepaid = participant ? PREPAID_PARTICIPANT_BYTES : PREPAID_OCCUPANT_BYTES;
        long bytes = OCCUPANT_OVERHEAD_BYTES + 2L * key.length() + 2 * Math.max(prepaid, value.length);
        return new Charge(payer, Kind.OCCUPANT, bytes);
    }

    static Charge history(String key, int valueBytes, Payer payer) {
        return new Charge(payer, Kind.HISTORY, (long) ROW_OVERHEAD_BYTES + key.length() + valueBytes);
    }

    /**
     * Estimates the heap usage of a room's main row, which is charged to {@code payer}. The estimate includes the row
     * for the room's events, and the decoded affiliations, which take about three times their stored size.
     */
    static Charge room(String key, byte[] value, boolean persistent, Payer payer) {
        long bytes = ROOM_OVERHEAD_BYTES + MAX_STORED_EVENT_BYTES + 3L * key.length() + 4L * value.length;
        return new Charge(payer, persistent ? Kind.PERSISTENT_ROOM : Kind.TEMPORARY_ROOM, bytes);
    }

    static Charge other(String key, byte[] value, Payer payer) {
        return new Charge(payer, Kind.OTHER, (long) ROW_OVERHEAD_BYTES + key.length() + value.length);
    }
}
