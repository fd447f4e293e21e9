package org.trestle.xmpp.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.duplicate.DuplicateFilter;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.endpoint.duplicate.ReplayJournal;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.session.FailoverRouting;
import org.trestle.xmpp.session.PresenceSender;
import org.trestle.xmpp.session.SessionAttributes;
import org.trestle.xmpp.sm.UnacknowledgedQueue;

/**
 * The state from which another node can continue a session. The standby holds one replica per session and applies each
 * change as a replication record. This class is not thread-safe: code that shares an instance synchronizes on it.
 */
final class SessionReplica {
    private static final int STATE = 2;
    private static final int SENT = 3;
    private static final int COUNTS = 4;
    private static final int PRESENT = 5;
    private static final int ABSENT = 6;

    /**
     * The type of the replication record that removes unsent stanzas from the queue. It is written only for
     * disconnected sessions whose client can be woken, for example by a push notification. Such sessions require
     * cluster feature level 5.
     */
    private static final int REMOVED = 16;

    // The records of presence that waits for an inactive client.
    private static final int DEFERRED = 20;
    private static final int DEFERRED_SENT = 21;

    /** The record of an entry of the {@link ReplayJournal}. */
    private static final int ACCEPTED = 25;

    /** The record of one changed attribute. */
    private static final int ATTRIBUTE = 30;

    /** The released format of a transfer has this many zeros before the journal. */
    private static final int JOURNAL_PADDING_BYTES = 6;

    // Estimates of the heap overhead of Java objects, in addition to the data: per replica, per queued stanza and per
    // presence record.
    private static final int REPLICA_OVERHEAD_BYTES = 640;
    private static final int STANZA_OVERHEAD_BYTES = 32;
    private static final int PRESENT_OVERHEAD_BYTES = 152;

    /**
     * A stanza that results from a Raft log entry, such as a room message, with its position in the log. Every node
     * computes such stanzas and delivers them to its own sessions.
     */
    private record LogStanza(long logIndex, int indexInEntry, Stanza stanza, boolean copy, int sharedBytes) {
        boolean isAfter(long otherLogIndex, int otherIndexInEntry) {
            return logIndex > otherLogIndex || (logIndex == otherLogIndex && indexInEntry > otherIndexInEntry);
        }

        boolean isSameAs(@Nullable LogStanza other) {
            return other != null
                    && logIndex == other.logIndex
                    && indexInEntry == other.indexInEntry
                    && stanza.equals(other.stanza);
        }
    }

    private final String address;
    private byte[] state;

    /** The changes that {@link #state} lacks. They are merged when they are larger than it, so each costs constant time. */
    private Map<String, String> changedAttributes = Map.of();

    private int changedAttributeBytes;
    private int handled;
    private int acknowledged;
    private final Deque<byte[]> unacknowledged = new ArrayDeque<>(2);
    /** The size of the stanzas that are queued for the client. */
    private long bytes;

    /**
     * The size of the queued payloads that this replica shares with another replica. They are included in
     * {@link #bytes}, but only the other replica counts them in its memory footprint.
     */
    private long sharedBytes;

    private long presentBytes;
    private DuplicateFilter duplicateFilter;
    private @Nullable ReplayJournal journal;
    private final Set<PresenceSender> present = new LinkedHashSet<>(0);

    /** The latest presence of each sender that waits for an inactive client. It follows the unacknowledged stanzas. */
    private Map<String, byte[]> deferred = Map.of();

    private final Deque<LogStanza> fromLog = new ArrayDeque<>(1);
    private long logIndex;
    private int indexInEntry;
    private boolean followsLog = true;
    private int committed;

    /** The stanzas that the session's node has accepted before it had the session's state. */
    private Set<StanzaAwaitingReplica> buffered = Set.of();

    /** The state before an interrupted move. While it is set, this replica has only the stanzas since that move. */
    private volatile @Nullable EarlierState earlier;

    private record EarlierState(long moveIndex, CompletionStage<SessionReplica> replica) {}

    SessionReplica(
            String address,
            SessionState state,
            int handled,
            int acknowledged,
            DuplicateFilter duplicateFilter,
            long logIndex,
            int indexInEntry) {
        this(address, state.encode(), handled, acknowledged, duplicateFilter, logIndex, indexInEntry);
    }

    private SessionReplica(
            String address,
            byte[] state,
            int handled,
            int acknowledged,
            DuplicateFilter duplicateFilter,
            long logIndex,
            int indexInEntry) {
        this.address = address;
        this.state = state;
        this.handled = handled;
        this.acknowledged = acknowledged;
        this.duplicateFilter = duplicateFilter;
        this.logIndex = logIndex;
        this.indexInEntry = indexInEntry;
    }

    /** Returns the full JID of the session. */
    String address() {
        return address;
    }

    /** Returns an estimate of the heap that this replica holds, in bytes. */
    long footprint() {
        return REPLICA_OVERHEAD_BYTES
                + address.length()
                + state.length
                + changedAttributeBytes
                + (bytes - sharedBytes)
                + (long) unacknowledged.size() * STANZA_OVERHEAD_BYTES
                + duplicateFilter.footprint()
                + (journal == null ? 0 : journal.footprint())
                + (long) deferred.size() * PRESENT_OVERHEAD_BYTES
                + presentBytes;
    }

    private void present(boolean available, PresenceSender sender) {
        if (available ? present.add(sender) : present.remove(sender)) {
            int size = PRESENT_OVERHEAD_BYTES
                    + sender.jid().length()
                    + sender.session().length();
            presentBytes += available ? size : -size;
        }
    }

    // The following methods encode and apply replication records. The session's node writes them, and the standby
    // applies them.

    static void writeState(ByteBuf out, SessionState state) {
        out.writeByte(STATE);
        bytes(out, state.encode());
    }

    static void writeAttribute(ByteBuf out, String name, @Nullable String text) {
        StanzaCodec.text(out.writeByte(ATTRIBUTE), name);
        StanzaCodec.text(out, text == null ? "" : text);
    }

    /** Writes the record of an outbound stanza. */
    static void writeSent(ByteBuf out, StanzaOrigin origin, UnacknowledgedQueue.SentStanza sent) {
        writeStanza(out.writeByte(SENT), origin, sent);
    }

    /** The client cannot have deferred presence, so it is stored like a stanza from the log that has not been sent. */
    static void writeDeferred(ByteBuf out, StanzaOrigin origin, Stanza presence) {
        StanzaCodec.text(out.writeByte(DEFERRED), String.valueOf(presence.from()));
        writeStanza(out, origin, UnacknowledgedQueue.SentStanza.fromLog(presence, true));
    }

    static void writeReceived(ByteBuf out, ReplayJournal journal) {
        journal.writeAdded(out.writeByte(ACCEPTED));
    }

    static void writeDeferredSent(ByteBuf out) {
        out.writeByte(DEFERRED_SENT);
    }

    private static void writeStanza(ByteBuf out, StanzaOrigin origin, UnacknowledgedQueue.SentStanza sent) {
        StanzaCodec.text(out, origin.sequenceId());
        out.writeInt(origin.sequenceNumber());
        LogPosition position = origin.logPosition();
        StanzaCodec.number(out, position.index());
        StanzaCodec.number(out, position.indexInEntry());
        writeWithLength(out, sent);
    }

    static void writeWithLength(ByteBuf out, UnacknowledgedQueue.SentStanza sent) {
        int lengthIndex = out.writerIndex();
        out.writeInt(0);
        write(out, sent);
        out.setInt(lengthIndex, out.writerIndex() - lengthIndex - Integer.BYTES);
    }

    static void writeRemoved(ByteBuf out, BitSet ages) {
        out.writeByte(REMOVED);
        bytes(out, ages.toByteArray());
    }

    static void writeCounts(ByteBuf out, int handled, int acknowledged) {
        out.writeByte(COUNTS).writeInt(handled).writeInt(acknowledged);
    }

    static void writePresence(ByteBuf out, boolean available, PresenceSender sender) {
        out.writeByte(available ? PRESENT : ABSENT);
        StanzaCodec.text(out, sender.jid());
        StanzaCodec.text(out, sender.session());
    }

    /** Applies the next replication record in the buffer. */
    void applyRecord(ByteBuf in) {
        int kind = in.readByte();
        switch (kind) {
            case STATE -> replaceState(bytes(in));
            case ATTRIBUTE -> changeAttribute(StanzaCodec.text(in), StanzaCodec.text(in));
            case SENT -> unacknowledged.add(readStanza(in));
            case DEFERRED -> defer(StanzaCodec.text(in), readStanza(in));
            case DEFERRED_SENT -> {
                deferred.values().forEach(each -> bytes -= each.length);
                deferred = Map.of();
            }
            case COUNTS -> {
                handled = in.readInt();
                acknowledge(in.readInt());
                if (journal != null) {
                    journal.acknowledge(handled);
                }
            }
            case ACCEPTED -> replayJournal().applyAdded(in);
            case REMOVED -> remove(BitSet.valueOf(bytes(in)));
            case PRESENT -> present(true, new PresenceSender(StanzaCodec.text(in), StanzaCodec.text(in)));
            case ABSENT -> present(false, new PresenceSender(StanzaCodec.text(in), StanzaCodec.text(in)));
            default -> throw new IllegalArgumentException("unknown replication record type " + kind);
        }
    }

    /** Returns a throwaway journal if the snapshot that introduces the real one is missing. */
    private ReplayJournal replayJournal() {
        return journal != null ? journal : new ReplayJournal(0);
    }

    private void replaceState(byte[] encoded) {
        state = encoded;
        changedAttributes = Map.of();
        changedAttributeBytes = 0;
    }

    private void changeAttribute(String name, String text) {
        if (state.length > 0) {
            changedAttributes = changedAttributes.isEmpty() ? new LinkedHashMap<>() : changedAttributes;
            changedAttributes.put(name, text);
            changedAttributeBytes += name.length() + text.length();
            if (changedAttributeBytes > state.length + REPLICA_OVERHEAD_BYTES) {
                replaceState(state().encode());
            }
        }
    }

    /** Returns the encoded stanza of a record, after counting its size and recording its origin. */
    private byte[] readStanza(ByteBuf in) {
        String sender = StanzaCodec.text(in);
        int number = in.readInt();
        if (!sender.isEmpty()) {
            duplicateFilter.isNew(sender, number);
        }
        advanceLogPosition(StanzaCodec.number(in), (int) StanzaCodec.number(in));
        byte[] sent = new byte[in.readInt()];
        in.readBytes(sent);
        bytes += sent.length;
        return sent;
    }

    private void defer(String from, byte[] presence) {
        deferred = deferred.isEmpty() ? new LinkedHashMap<>() : deferred;
        byte[] replaced = deferred.remove(from);
        bytes -= replaced == null ? 0 : replaced.length;
        deferred.put(from, presence);
    }

    private void remove(BitSet ages) {
        for (int age = unacknowledged.size() - 1; age >= 0; age--) {
            byte[] sent = unacknowledged.remove();
            if (ages.get(age)) {
                bytes -= sent.length;
            } else {
                unacknowledged.add(sent);
            }
        }
    }

    private void acknowledge(int count) {
        for (int fresh = count - acknowledged; fresh > 0 && !unacknowledged.isEmpty(); fresh--) {
            bytes -= unacknowledged.remove().length;
        }
        acknowledged = count;
    }

    // The following methods track stanzas that are derived from the Raft log, such as room messages.

    private void advanceLogPosition(long newLogIndex, int newIndexInEntry) {
        if (newLogIndex != 0) {
            logIndex = newLogIndex;
            indexInEntry = newIndexInEntry;
            while (!fromLog.isEmpty() && !fromLog.element().isAfter(logIndex, indexInEntry)) {
                LogStanza sent = fromLog.remove();
                bytes -= sent.stanza.footprint();
                sharedBytes -= sent.sharedBytes;
            }
        }
    }

    /**
     * Queues a stanza that results from a Raft log entry, such as a room message. It stays queued until the session's
     * node reports that it has sent the stanza to the client. If that node fails, the queue therefore contains the
     * stanzas that the client still needs.
     *
     * @param shared whether another replica holds the same payload and already counts its memory
     * @return false if the stanzas queued for the client exceed the limits
     */
    boolean appendFromLog(
            Stanza stanza,
            long newLogIndex,
            int newIndexInEntry,
            boolean copy,
            boolean shared,
            StreamManagementLimits limits) {
        LogStanza logStanza =
                new LogStanza(newLogIndex, newIndexInEntry, stanza, copy, shared ? stanza.payload().length : 0);
        if (followsLog && logStanza.isAfter(logIndex, indexInEntry) && !logStanza.isSameAs(fromLog.peekLast())) {
            fromLog.add(logStanza);
            bytes += stanza.footprint();
            sharedBytes += logStanza.sharedBytes;
        }
        return fits(limits);
    }

    private boolean fits(StreamManagementLimits limits) {
        return fromLog.size() + unacknowledged.size() + buffered.size() <= limits.stanzas() && bytes <= limits.bytes();
    }

    /**
     * Adds the stanzas from the log that {@code earlier} had collected before this snapshot arrived, and that the session's
     * node had not delivered when it took the snapshot.
     */
    void prependFromLog(SessionReplica earlier) {
        LogStanza first = fromLog.peekFirst();
        earlier.fromLog.descendingIterator().forEachRemaining(each -> {
            if (each.isAfter(logIndex, indexInEntry)
                    && (first == null || first.isAfter(each.logIndex, each.indexInEntry))) {
                fromLog.addFirst(each);
                bytes += each.stanza.footprint();
                sharedBytes += each.sharedBytes;
            }
        });
    }

    /**
     * Stops queuing the stanzas that result from Raft log entries, and removes those of the entries after the session's
     * move. Its new node delivers these stanzas itself.
     */
    void stopFollowingLog(long moveIndex) {
        followsLog = false;
        while (!fromLog.isEmpty() && fromLog.getLast().logIndex > moveIndex) {
            LogStanza later = fromLog.removeLast();
            bytes -= later.stanza.footprint();
            sharedBytes -= later.sharedBytes;
        }
    }

    // The following methods continue a session whose node has failed before it had restored the session.

    /** Adds a stanza that the session's node has buffered. Returns false if the queued stanzas exceed the limits. */
    boolean addBuffered(BufferedStanzaRecord record, StreamManagementLimits limits) {
        buffered = buffered.isEmpty() ? new LinkedHashSet<>() : buffered;
        // The node sends all its records again, in their order, whenever it replicates its sessions in full.
        if (!buffered.remove(record.stanza())) {
            bytes += record.stanza().sent().stanza().footprint();
        }
        buffered.add(record.stanza());
        advanceLogPosition(record.position().index(), record.position().indexInEntry());
        return fits(limits);
    }

    /** Makes this replica, which has collected the stanzas since a move, follow the state before that move. */
    void continueInterruptedMove(long moveIndex, CompletionStage<SessionReplica> state) {
        earlier = new EarlierState(moveIndex, state);
    }

    /** Returns the log index of the move before which this replica lacks the state, or 0. Thread-safe. */
    long interruptedMove() {
        EarlierState state = earlier;
        return state == null ? 0 : state.moveIndex;
    }

    /**
     * Returns this replica or, after an interrupted move, the earlier state with this replica's stanzas. Fails if that state
     * is lost. Thread-safe, but must be called only once.
     */
    CompletionStage<SessionReplica> whenComplete(Timers timers, FailoverRouting router) {
        EarlierState state = earlier;
        return state == null
                ? CompletableFuture.completedFuture(this)
                : state.replica.thenApply(base -> appendTo(base, timers.now(), router));
    }

    /** Adds the stanzas to the earlier state, in the order in which the failed node would have sent them. */
    private SessionReplica appendTo(SessionReplica base, Instant now, FailoverRouting router) {
        synchronized (this) {
            List<UnacknowledgedQueue.SentStanza> queued = base.unacknowledged();
            base.unacknowledged.clear();
            for (UnacknowledgedQueue.SentStanza each : queued) {
                base.add(
                        each.isFromLog()
                                ? new UnacknowledgedQueue.SentStanza(each.stanza(), each.copy(), now, 0)
                                : each);
            }
            for (StanzaAwaitingReplica each : StanzaAwaitingReplica.inOrder(List.copyOf(buffered))) {
                if (each.sequenceNumber() == 0 || base.duplicateFilter.isNew(each.sender(), each.sequenceNumber())) {
                    base.add(each.sent());
                    base.trackDirectedPresence(each, router);
                }
            }
            base.advanceLogPosition(logIndex, indexInEntry);
            base.prependFromLog(this);
            return base;
        }
    }

    /** The failed node has replicated only the stanza. Without its sender, the session would never learn of that sender's end. */
    private void trackDirectedPresence(StanzaAwaitingReplica routed, FailoverRouting router) {
        if (routed.sequenceNumber() != 0 && routed.sent().stanza() instanceof Presence presence) {
            PresenceSender sender = router.trackedSenderOf(presence, routed.sender());
            if (sender != null) {
                present(presence.type() == Presence.Type.AVAILABLE, sender);
            }
        }
    }

    // The following methods encode and decode a full snapshot of the replica.

    void writeSnapshot(ByteBuf out) {
        write(out.writeByte(journal == null ? ReplicaStore.SNAPSHOT : ReplicaStore.REPLAY_SNAPSHOT));
        if (journal != null) {
            journal.write(out);
        }
    }

    static SessionReplica readSnapshot(ByteBuf in) {
        int kind = in.readByte();
        SessionReplica replica = read(in);
        replica.journal = kind == ReplicaStore.REPLAY_SNAPSHOT ? ReplayJournal.read(in) : null;
        return replica;
    }

    void write(ByteBuf out) {
        StanzaCodec.text(out, address);
        bytes(out, changedAttributes.isEmpty() ? state : state().encode());
        out.writeInt(handled).writeInt(acknowledged);
        StanzaCodec.number(out, unacknowledged.size() + deferred.size() + fromLog.size());
        unacknowledged.forEach(each -> bytes(out, each));
        deferred.values().forEach(each -> bytes(out, each));
        for (LogStanza each : fromLog) {
            ByteBuf sent = Unpooled.buffer(256);
            write(sent, UnacknowledgedQueue.SentStanza.fromLog(each.stanza, each.copy));
            bytes(out, ByteBufUtil.getBytes(sent));
        }
        duplicateFilter.write(out);
        StanzaCodec.number(out, present.size());
        for (PresenceSender each : present) {
            StanzaCodec.text(out, each.jid());
            StanzaCodec.text(out, each.session());
        }
        StanzaCodec.number(out, fromLog.isEmpty() ? logIndex : fromLog.getLast().logIndex);
        StanzaCodec.number(out, fromLog.isEmpty() ? indexInEntry : fromLog.getLast().indexInEntry);
    }

    /**
     * Records that the client's room message with this sequence number has been committed to the log. Only the latest
     * number is kept, and 0 is ignored.
     */
    void committed(int number) {
        if (number != 0 && (committed == 0 || number - committed > 0)) {
            committed = number;
        }
    }

    int committed() {
        return committed;
    }

    /**
     * Encodes the replica for the node that takes the session over, followed by the sequence number of the client's
     * last committed room message, and by the journal.
     */
    void writeForTransfer(ByteBuf out) {
        write(out);
        out.writeInt(committed);
        if (journal != null) {
            journal.write(out.writeZero(JOURNAL_PADDING_BYTES));
        }
    }

    static SessionReplica readTransfer(byte[] bytes) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        SessionReplica replica = read(in);
        replica.committed = in.readInt();
        replica.journal = in.isReadable() ? ReplayJournal.read(in.skipBytes(JOURNAL_PADDING_BYTES)) : null;
        return replica;
    }

    static SessionReplica read(ByteBuf in) {
        String address = StanzaCodec.text(in);
        SessionReplica replica =
                new SessionReplica(address, bytes(in), in.readInt(), in.readInt(), new DuplicateFilter(), 0, 0);
        for (long count = StanzaCodec.number(in); count > 0; count--) {
            byte[] sent = bytes(in);
            replica.unacknowledged.add(sent);
            replica.bytes += sent.length;
        }
        replica.duplicateFilter = DuplicateFilter.read(in);
        for (long count = StanzaCodec.number(in); count > 0; count--) {
            replica.present(true, new PresenceSender(StanzaCodec.text(in), StanzaCodec.text(in)));
        }
        replica.logIndex = StanzaCodec.number(in);
        replica.indexInEntry = (int) StanzaCodec.number(in);
        return replica;
    }

    private static void write(ByteBuf out, UnacknowledgedQueue.SentStanza sent) {
        out.writeBoolean(sent.copy());
        StanzaCodec.number(out, Math.max(0, sent.at().toEpochMilli()));
        StanzaCodec.number(out, sent.position());
        StanzaCodec.write(out, sent.stanza());
    }

    static UnacknowledgedQueue.SentStanza readSent(ByteBuf in) {
        boolean copy = in.readBoolean();
        Instant at = Instant.ofEpochMilli(StanzaCodec.number(in));
        long position = StanzaCodec.number(in);
        return new UnacknowledgedQueue.SentStanza(StanzaCodec.read(in), copy, at, position);
    }

    private static void bytes(ByteBuf out, byte[] bytes) {
        StanzaCodec.number(out, bytes.length);
        out.writeBytes(bytes);
    }

    private static byte[] bytes(ByteBuf in) {
        long length = StanzaCodec.number(in);
        if (length > in.readableBytes()) {
            throw new IllegalArgumentException("truncated session replica");
        }
        byte[] bytes = new byte[(int) length];
        in.readBytes(bytes);
        return bytes;
    }

    /** Returns a throwaway replica that consumes the records of an unknown session. */
    static SessionReplica unknown() {
        return empty("");
    }

    /** Returns a replica without state, which can only collect stanzas from the log. */
    static SessionReplica empty(String address) {
        return new SessionReplica(address, new byte[0], 0, 0, new DuplicateFilter(), 0, 0);
    }

    /** Reroutes the stanzas from the log that no other session has received, because this session cannot continue. */
    void rerouteFromLog(FailoverRouting router, String session, Instant now) {
        for (LogStanza each : fromLog) {
            if (!each.copy) {
                router.rerouteUnacknowledged(each.stanza, false, now, each.logIndex, session);
            }
        }
    }

    /** Reroutes the unacknowledged stanzas of a session that has ended without being resumed (XEP-0198 5). */
    void rerouteUnacknowledged(FailoverRouting router, String session, Instant now) {
        for (UnacknowledgedQueue.SentStanza sent : unacknowledged()) {
            router.rerouteUnacknowledged(
                    sent.stanza(), sent.copy(), sent.isFromLog() ? now : sent.at(), sent.position(), session);
        }
    }

    // Accessors for building a snapshot and restoring a session from it.

    SessionState state() {
        return SessionState.decode(state).withAttributes(changedAttributes);
    }

    /** Returns a copy of the session's attributes, which is empty while this replica lacks the state. Thread-safe. */
    SessionAttributes attributes() {
        SessionAttributes attributes = new SessionAttributes();
        synchronized (this) {
            if (state.length > 0) {
                attributes.putEntries(state().attributes());
            }
        }
        return attributes;
    }

    int handled() {
        return handled;
    }

    void handled(int count) {
        handled = count;
    }

    int acknowledged() {
        return acknowledged;
    }

    List<UnacknowledgedQueue.SentStanza> unacknowledged() {
        List<UnacknowledgedQueue.SentStanza> all = new ArrayList<>(unacknowledged.size());
        unacknowledged.forEach(each -> all.add(readSent(Unpooled.wrappedBuffer(each))));
        buffered.forEach(each -> all.add(each.sent()));
        return all;
    }

    void add(UnacknowledgedQueue.SentStanza sent) {
        ByteBuf out = Unpooled.buffer(256);
        write(out, sent);
        unacknowledged.add(ByteBufUtil.getBytes(out));
    }

    void add(Set<PresenceSender> known) {
        present.addAll(known);
    }

    @Nullable
    ReplayJournal journal() {
        return journal;
    }

    void journal(@Nullable ReplayJournal ofSession) {
        journal = ofSession;
    }

    DuplicateFilter duplicateFilter() {
        return duplicateFilter;
    }

    Set<PresenceSender> presenceSenders() {
        return Set.copyOf(present);
    }

    long logIndex() {
        return logIndex;
    }

    int indexInEntry() {
        return indexInEntry;
    }
}
