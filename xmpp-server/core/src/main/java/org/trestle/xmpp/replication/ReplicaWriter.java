package org.trestle.xmpp.replication;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.EndpointMemoryAccounting;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.Arrival;
import org.trestle.xmpp.endpoint.duplicate.DuplicateFilter;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.endpoint.duplicate.ReplayJournal;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.PresenceSender;
import org.trestle.xmpp.session.SessionLifecycle;
import org.trestle.xmpp.sm.DisconnectedPlaceholderStream;
import org.trestle.xmpp.sm.ResumableStream;
import org.trestle.xmpp.sm.StreamManagementReplication;
import org.trestle.xmpp.sm.UnacknowledgedQueue;

/**
 * Replicates one resumable session: it encodes the session's changes as records for the standby, and withholds output until the
 * standby has acknowledged it. It also owns the session's duplicate filter. Confined to the session's event loop.
 *
 * <p>Room stanzas wait for the standby too, because a resuming client reports only a count, and the stanzas that a node sends can differ from
 * those that its standby derives from the log. A client's acknowledgements are replicated without delay, or acknowledged messages could be
 * delivered again after a failover.
 */
final class ReplicaWriter implements StreamManagementReplication {
    /** The number of senders to which a user's duplicate filter is trimmed while the node is short of memory. */
    private static final int SENDERS_UNDER_PRESSURE = 64;

    private enum Mode {
        /** The session is not resumable, has ended, or is suspended. */
        OFF,
        /**
         * The session is moving to this node, and its state has not arrived yet. Stanzas for it are buffered, and
         * checked for duplicates once the state is there.
         */
        AWAITING_REPLICA,
        /** The session's changes are replicated whenever this node has a standby node. */
        ACTIVE,
        /** Replication is interrupted for lack of memory. It restarts when few stanzas are queued for the session. */
        PAUSED
    }

    /**
     * An outbound stanza that exists only on this node until the standby node acknowledges it. Its sender is on this
     * node and is not resumable, so it will not resend the stanza after a failure.
     */
    private record SoleCopy(Endpoint sender, Stanza stanza, String sequenceId, int sequenceNumber) {}

    private final ResumableStream stream;
    private final ClientSession session;
    private final SessionReplicator replicator;
    private final Deque<SoleCopy> soleCopies = new ArrayDeque<>(0);
    private Mode mode;
    private @Nullable DuplicateFilter duplicateFilter;
    private @Nullable List<BufferedStanzaRecord> buffered;

    /**
     * The outbound stanzas of the current stream that the standby has not acknowledged. A resuming client reports only how many
     * stanzas it has received, so the replica must contain every one of them. Each stream has its own queue.
     */
    private @Nullable Deque<Stanza> withheld;

    // The Raft log position of the last stanza that was derived from the log and delivered to this session.
    private long lastLogIndex;
    private int lastIndexInEntry;

    private boolean followsLog = true;

    /** The log index of the move that has brought the session to this node, or 0. */
    private volatile long moveIndex;

    /** Completes when the standby has acknowledged the latest snapshot. It is null if none has been sent. */
    private volatile @Nullable CompletableFuture<?> snapshot;

    private boolean isDirty;
    private boolean isStateDirty;
    private boolean hasDeferredPresence;
    private boolean hasDroppedDuplicate;

    ReplicaWriter(ResumableStream stream, SessionReplicator replicator) {
        this.stream = stream;
        this.session = stream.session();
        this.replicator = replicator;
        this.mode = session.isRestoring() ? Mode.AWAITING_REPLICA : Mode.OFF;
    }

    static ReplicaWriter of(ClientSession session) {
        return (ReplicaWriter) session.management().replication();
    }

    // The following methods start and stop the replication of the session.

    @Override
    public void start() {
        if (session.lifecycle().ownership() == SessionLifecycle.Ownership.MOVED) {
            return; // The session has failed over while it was restored. A snapshot would lack its buffered stanzas.
        }
        startJournal();
        mode = Mode.ACTIVE;
        session.memory().replicated(replicator.hasStandby());
        if (replicator.hasStandby()) {
            replicator.replicateSnapshot(session);
        }
    }

    /** A connector needs no journal, because it resends every stanza at its position. */
    private boolean startJournal() {
        return stream.inbound().journal() == null
                && replicator.supportsFailover()
                && !(session.stream() instanceof DisconnectedPlaceholderStream)
                && session.stream().leaseRequest() == null
                && stream.inbound().startJournal();
    }

    @Override
    public void startJournalIfPossible() {
        if (mode == Mode.ACTIVE && startJournal()) {
            start();
        }
    }

    @Override
    public void replicateAdded(ReplayJournal journal) {
        if (isWriting()) {
            SessionReplica.writeReceived(replicator.nextLateRecord(session), journal);
        }
    }

    @Override
    public @Nullable CompletionStage<?> awaitJournal() {
        return isWriting() && stream.inbound().journal() != null ? replicator.awaitReplicated(session) : null;
    }

    @Override
    public boolean isJournalCurrent() {
        return isWriting()
                && stream.inbound().journal() != null
                && stream.inbound().isSettled()
                && unconfirmedSnapshot() == null
                && !replicator.isAheadOfStandby(session);
    }

    /** Called when a snapshot has been written. */
    void onSnapshot() {
        snapshot = isWriting() ? replicator.awaitReplicated(session).toCompletableFuture() : null;
    }

    /** Completes when the standby has the latest snapshot. Returns null if there is nothing to wait for. Thread-safe. */
    @Nullable
    CompletionStage<?> unconfirmedSnapshot() {
        CompletableFuture<?> latest = snapshot;
        return latest == null || latest.isDone() ? null : latest;
    }

    @Override
    public void whenPassedOn(Runnable task) {
        replicator.whenPassedOn(session, task);
    }

    @Override
    public void stop() {
        if (isWriting()) {
            replicator.deleteReplica(session);
        }
        switchOff();
    }

    @Override
    public void stopAfterRerouting(Runnable reroute) {
        boolean hasReplica = isWriting();
        switchOff();
        reroute.run();
        if (hasReplica) {
            replicator.deleteReplicaWhenSafe(session);
        }
    }

    @Override
    public void suspend() {
        switchOff();
        // The sender's later stanzas wait on its own event loop, and only the frames of one loop keep their order.
        soleCopies.forEach(each -> each.sender.onLoop(() ->
                replicator.router().routeWhenServing(session.id(), each.stanza, each.sequenceId, each.sequenceNumber)));
        soleCopies.clear();
    }

    private void switchOff() {
        if (mode != Mode.AWAITING_REPLICA) {
            mode = Mode.OFF;
        }
        session.memory().replicated(false);
    }

    /**
     * Pauses replication and deletes the session's replica on the standby node. Replication restarts once the session's
     * queue of unacknowledged stanzas is short.
     */
    void pause() {
        if (mode == Mode.ACTIVE) {
            stop();
            mode = Mode.PAUSED;
            session.wake();
        }
    }

    private void pauseIfTooLarge() {
        if (isWriting() && session.memory().isTooLargeToReplicate()) {
            session.context().memory().replicas().recordRefusal();
            pause();
        }
    }

    @Override
    public void tick() {
        EndpointMemoryAccounting memory = session.memory();
        memory.replicated(isWriting());
        if (mode == Mode.PAUSED
                && memory.backlogBytes() <= MemoryLimits.SMALL_BACKLOG_BYTES
                && !memory.isTooLargeToReplicate()) {
            start();
        }
        if (duplicateFilter != null
                && session.priority() != Priority.RESERVED
                && session.admission().isUnderPressure()) {
            duplicateFilter.trim(SENDERS_UNDER_PRESSURE);
        }
    }

    @Override
    public boolean isIdle() {
        return mode != Mode.PAUSED;
    }

    @Override
    public boolean isReplicated() {
        return mode == Mode.ACTIVE;
    }

    private boolean isWriting() {
        return mode == Mode.ACTIVE && replicator.hasStandby();
    }

    // The following methods detect stanzas that a sender resends after a failover.

    @Override
    public Arrival recordArrival(String sequenceId, int sequenceNumber) {
        if (mode == Mode.AWAITING_REPLICA) {
            return Arrival.IN_ORDER;
        }
        if (filter().mayHaveForgottenSender(sequenceId, session.context().nanos())) {
            return Arrival.UNKNOWN;
        }
        Arrival arrival = filter().record(sequenceId, sequenceNumber);
        hasDroppedDuplicate |= arrival == Arrival.DUPLICATE;
        return arrival;
    }

    private DuplicateFilter filter() {
        if (duplicateFilter == null) {
            duplicateFilter = new DuplicateFilter();
        }
        return duplicateFilter;
    }

    @Override
    public void passNumbersToSuccessor() {
        replicator.predecessors().send(session.address(), filter().highestNumbers());
    }

    /** See {@link DuplicateFilter#inherit}. */
    void inherit(Map<String, Integer> numbers) {
        if (filter().inherit(numbers) && isWriting() && !session.isClosed()) {
            replicator.replicateSnapshot(session);
        }
    }

    @Override
    public boolean hasReceived(String sequenceId, int sequenceNumber) {
        return duplicateFilter != null && duplicateFilter.contains(sequenceId, sequenceNumber);
    }

    @Override
    public void advanceLogPosition(LogPosition position) {
        if (followsLog || mode != Mode.AWAITING_REPLICA) {
            lastLogIndex = position.index();
            lastIndexInEntry = position.indexInEntry();
        }
    }

    @Override
    public long footprint() {
        ReplayJournal journal = stream.inbound().journal();
        return (duplicateFilter == null ? 0 : duplicateFilter.footprint())
                + (journal == null ? 0 : journal.footprint());
    }

    // The following methods write replication records for the standby.

    @Override
    public void replicate(UnacknowledgedQueue.SentStanza sent, @Nullable StanzaSource source, StanzaOrigin origin) {
        pauseIfTooLarge();
        if (isWriting()) {
            SessionReplica.writeSent(replicator.nextRecord(session), origin, sent);
            if (origin.sequenceNumber() != 0 && source instanceof Endpoint local && keepsSoleCopiesOf(local)) {
                soleCopies.add(new SoleCopy(local, sent.stanza(), origin.sequenceId(), origin.sequenceNumber()));
                replicator.whenReplicated(session, soleCopies::poll);
            }
        }
    }

    /**
     * A dropped duplicate leaves a gap in the sole copies, and the later ones would overtake that stanza after a failure. A
     * connector resends them all in order.
     */
    private boolean keepsSoleCopiesOf(Endpoint sender) {
        return !sender.isResumable() && !(hasDroppedDuplicate && sender.resendsUnacknowledged());
    }

    @Override
    public void removeUnsent(BitSet ages) {
        if (isWriting()) {
            SessionReplica.writeRemoved(replicator.nextRecord(session), ages);
        }
    }

    @Override
    public void presenceReceived(boolean available, Jid sender, String senderSession) {
        if (isWriting()) {
            SessionReplica.writePresence(
                    replicator.nextRecord(session), available, new PresenceSender(sender.toString(), senderSession));
        }
    }

    @Override
    public void attributeChanged(String name, @Nullable String text) {
        if (isWriting()) {
            SessionReplica.writeAttribute(replicator.nextLateRecord(session), name, text);
        }
    }

    @Override
    public void presenceDeferred(Stanza presence, StanzaOrigin origin) {
        if (isWriting()) {
            hasDeferredPresence = true;
            SessionReplica.writeDeferred(replicator.nextRecord(session), origin, presence);
        }
    }

    @Override
    public void deferredPresenceSent() {
        if (hasDeferredPresence && isWriting()) {
            SessionReplica.writeDeferredSent(replicator.nextRecord(session));
        }
        hasDeferredPresence = false;
    }

    @Override
    public void beforeNextFrame(Runnable task) {
        if (isWriting()) {
            replicator.beforeNextFrame(session, task);
        } else {
            task.run();
        }
    }

    @Override
    public void countsChanged() {
        if (!isDirty && isWriting()) {
            isDirty = true;
            replicator.markDirty(session, this);
        }
    }

    @Override
    public void stateChanged() {
        pauseIfTooLarge();
        if (mode == Mode.ACTIVE) {
            isStateDirty = true;
            countsChanged();
        }
    }

    /**
     * Writes replication records for the session's changed state and acknowledgement counts. Called at the end of the
     * event loop iteration.
     */
    void writeScheduledRecords() {
        isDirty = false;
        if (mode == Mode.PAUSED || session.isClosed()) {
            return;
        }
        if (isStateDirty) {
            isStateDirty = false;
            SessionReplica.writeState(replicator.nextRecord(session), SessionReplicaConverter.state(session));
        }
        SessionReplica.writeCounts(
                replicator.nextRecord(session),
                stream.inbound().delivered(),
                stream.unacknowledged().acknowledged());
    }

    // The following methods withhold output until the standby has acknowledged it.

    @Override
    public void whenReplicated(Runnable task) {
        replicator.whenReplicated(session, task);
    }

    @Override
    public void sendWhenReplicated(Stanza stanza) {
        Deque<Stanza> queue = withheld == null ? new ArrayDeque<>(1) : withheld;
        withheld = queue;
        queue.add(stanza);
        replicator.whenReplicated(session, () -> sendUnlessSuperseded(queue.poll()));
    }

    /**
     * A node that has been declared lost has no standby, and so releases all withheld stanzas. The replica from which the
     * session continues lacks them, and the client would receive them twice.
     */
    private void sendUnlessSuperseded(@Nullable Stanza stanza) {
        if (stanza != null && !session.willResend()) {
            stream.sendNow(stanza);
        }
    }

    @Override
    public int withheld() {
        return withheld == null ? 0 : withheld.size();
    }

    @Override
    public void releaseWithheld(int remaining) {
        while (withheld != null && withheld.size() > remaining) {
            sendUnlessSuperseded(withheld.poll());
        }
    }

    @Override
    public void discardWithheld() {
        if (withheld != null) {
            withheld.clear();
            withheld = null;
        }
    }

    // The following methods support the migration of the session between nodes.

    /** Records the log index of the session's move to this node. Thread-safe. */
    void arrived(long index) {
        moveIndex = index;
    }

    long moveIndex() {
        return moveIndex;
    }

    /** Called when the session moves on. If it is still being restored, its next node delivers the later log entries. */
    void stopFollowingLog() {
        followsLog = false;
    }

    @Override
    public void bufferUntilRestored(UnacknowledgedQueue.SentStanza sent, StanzaOrigin origin) {
        if (!followsLog && origin.logPosition().index() != 0) {
            return;
        }
        if (buffered == null) {
            buffered = new ArrayList<>();
        }
        StanzaAwaitingReplica stanza = new StanzaAwaitingReplica(sent, origin.sequenceId(), origin.sequenceNumber());
        BufferedStanzaRecord record =
                new BufferedStanzaRecord(session.address().toString(), moveIndex, origin.logPosition(), stanza);
        buffered.add(record);
        // Its sender forgets the stanza once the standby has acknowledged this node's frames.
        replicator.replicateBuffered(session, record);
        session.memory().retain(sent.stanza());
    }

    /** Sends a new standby the stanzas that the session has accepted while it waits for its state. */
    void replicateBuffered() {
        if (buffered != null) {
            buffered.forEach(record -> replicator.replicateBuffered(session, record));
        }
    }

    @Override
    public List<UnacknowledgedQueue.SentStanza> drainBuffered() {
        return removeBuffered().stream().map(StanzaAwaitingReplica::sent).toList();
    }

    private List<StanzaAwaitingReplica> removeBuffered() {
        List<StanzaAwaitingReplica> all = buffered == null
                ? List.of()
                : buffered.stream().map(BufferedStanzaRecord::stanza).toList();
        buffered = null;
        all.forEach(each -> session.memory().release(each.sent().stanza()));
        return all;
    }

    /** Returns a replica with the session's state, counts and duplicate filter, but without its queue. */
    SessionReplica newReplica() {
        return new SessionReplica(
                session.address().toString(),
                SessionReplicaConverter.state(session),
                stream.inbound().delivered(),
                stream.unacknowledged().acknowledged(),
                duplicateFilter == null ? new DuplicateFilter() : duplicateFilter,
                lastLogIndex,
                lastIndexInEntry);
    }

    /**
     * Restores the duplicate filter and the log position from the replica of a migrated session. Then queues the
     * stanzas that were buffered during the migration, except for duplicates.
     */
    void restore(SessionReplica replica) {
        mode = Mode.OFF;
        duplicateFilter = replica.duplicateFilter();
        if (lastLogIndex == 0) { // Otherwise later stanzas from the log have been buffered here.
            lastLogIndex = replica.logIndex();
            lastIndexInEntry = replica.indexInEntry();
        }
        for (StanzaAwaitingReplica each : StanzaAwaitingReplica.inOrder(removeBuffered())) {
            UnacknowledgedQueue.SentStanza sent = each.sent();
            Arrival arrival =
                    each.sequenceNumber() == 0 ? Arrival.IN_ORDER : recordArrival(each.sender(), each.sequenceNumber());
            Stanza admitted = replicator.router().admit(session, arrival, sent.stanza(), sent.copy(), sent.origin());
            if (admitted != null) {
                stream.unacknowledged().add(sent.with(admitted));
            }
        }
    }
}
