package org.trestle.feature.jitsi;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.protocol.jid.BareJid;

/**
 * Stores the state of a Jitsi service, such as polls, in one replicated row per meeting. The row is deleted with the
 * meeting's room. Thread-safe.
 */
public final class MeetingData {
    /** The maximum size of a row. */
    public static final int MAX_BYTES = 128 << 10;

    /**
     * Computes the next value from the current one. Null means no row, and returning the same array means no change.
     */
    @FunctionalInterface
    public interface Edit {
        byte @Nullable [] of(byte @Nullable [] now);
    }

    /** Called for each change on every node, in log order, on the thread that applies the log. */
    @FunctionalInterface
    public interface Listener {
        void changed(BareJid room, byte @Nullable [] before, byte @Nullable [] after);
    }

    private final Tables tables;
    private final Rooms rooms;
    private final String table;
    private final ParticipantQuota quota;
    /** The ID of the session whose storage quota the changes count against, or null if they count against no quota. */
    private final @Nullable String author;

    /** Follows the room's JID in the key of the row. It is empty for the row of the whole meeting. */
    private final String suffix;

    MeetingData(Tables tables, Rooms rooms, String name, ParticipantQuota quota) {
        this(tables, rooms, Rooms.TABLE_PREFIX + name, quota, null, "");
    }

    private MeetingData(
            Tables tables, Rooms rooms, String table, ParticipantQuota quota, @Nullable String author, String suffix) {
        this.suffix = suffix;
        this.quota = quota;
        this.author = author;
        this.tables = tables;
        this.rooms = rooms;
        this.table = table;
    }

    /** Returns a view of this data whose changes count against the storage quota of the request's sender. */
    public MeetingData chargedTo(ParticipantServiceRequest request) {
        Occupant sender = request.sender();
        // The quota ends with a client's session. A component's addresses are limited by the memory of each meeting.
        return request.installation().isServiceAccount(sender.jid()) || Occupant.sharesPeer(sender.session())
                ? this
                : new MeetingData(tables, rooms, table, quota, sender.session(), suffix);
    }

    /** Returns a view of the row of one participant, which can be changed without rewriting those of the others. */
    public MeetingData ofParticipant(String nick) {
        return new MeetingData(tables, rooms, table, quota, author, "/" + nick);
    }

    /** Returns the rows of all participants, including those who have left. */
    public List<byte[]> ofAllParticipants(BareJid room) {
        return tables.rows(table, room + "/").stream().map(Row::value).toList();
    }

    /** Returns the size of the row, or 0 if there is none. */
    public int bytes(BareJid room) {
        return length(get(room));
    }

    public byte @Nullable [] get(BareJid room) {
        return value(tables.get(table, room + suffix));
    }

    private static int length(byte @Nullable [] value) {
        return value == null ? 0 : value.length;
    }

    private static byte @Nullable [] value(@Nullable Row row) {
        return row == null ? null : row.value();
    }

    /**
     * Applies an edit to the current value, and retries after a conflict.
     *
     * @return false if the edit was not stored because the room has ended or a limit would be exceeded
     */
    public CompletionStage<Boolean> change(BareJid room, Edit edit) {
        return change(room, edit, more -> {});
    }

    /**
     * Applies an edit to the meeting's value and commits it. If the edit modifies the value, {@code more} is called to
     * add further writes to the same atomic commit.
     */
    public CompletionStage<Boolean> change(BareJid room, Edit edit, Consumer<Change.Builder> more) {
        return OptimisticUpdate.retry(
                        number -> attempt(room, edit, more, number),
                        Rooms.Result.CONFLICT::equals,
                        () -> new ClusterUnavailableException("the meeting's data keeps changing; try again"))
                .thenApply(Rooms.Result.APPLIED::equals);
    }

    private CompletionStage<Rooms.Result> attempt(BareJid room, Edit edit, Consumer<Change.Builder> more, int number) {
        ReadSet reads = new ReadSet(number);
        Change.Builder change = Change.of();
        if (!reads.track(() -> plan(change, room, edit, more, number))) {
            return CompletableFuture.completedFuture(Rooms.Result.REFUSED);
        }
        Change planned = change.build();
        return planned.ops().isEmpty()
                ? CompletableFuture.completedFuture(Rooms.Result.APPLIED)
                : rooms.commit(reads.guard(planned));
    }

    /** Adds the writes of an attempt to {@code change}, or returns false if the edit is refused. */
    @SuppressWarnings("ReferenceEquality")
    private boolean plan(Change.Builder change, BareJid room, Edit edit, Consumer<Change.Builder> more, int number) {
        Row row = tables.get(table, room + suffix);
        byte[] before = value(row);
        byte[] after = edit.of(before);
        if (after == before) {
            return true;
        }
        if (!rooms.exists(room) || (after != null && after.length > MAX_BYTES)) {
            return false;
        }
        if (number == 1 && author != null && !quota.admit(author, length(after) - length(before))) {
            return false;
        }
        write(change, room, row, after);
        more.accept(change);
        return true;
    }

    /**
     * Adds the write for an edit to {@code change}, which the caller commits. The whole commit fails if the meeting's
     * row is modified concurrently.
     */
    @SuppressWarnings("ReferenceEquality")
    void change(Change.Builder change, BareJid room, Edit edit) {
        Row row = tables.get(table, room + suffix);
        byte[] before = value(row);
        byte[] after = edit.of(before);
        if (after != before) {
            write(change, room, row, after);
        }
    }

    private void write(Change.Builder change, BareJid room, @Nullable Row before, byte @Nullable [] after) {
        long version = before == null ? Change.ABSENT : before.version();
        if (after == null) {
            change.delete(table, room + suffix, version);
        } else {
            change.put(table, room + suffix, after, version);
        }
    }

    ListenerRegistration follow(Listener listener) {
        return tables.watch(table, (before, after) -> {
            Row row = after == null ? before : after;
            if (row != null) {
                listener.changed(BareJid.of(row.key().split("/", 2)[0]), value(before), value(after));
            }
        });
    }
}
