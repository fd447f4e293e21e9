package org.trestle.xmpp.sm;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.PendingCommits;
import org.trestle.xmpp.endpoint.duplicate.ReplayJournal;
import org.trestle.xmpp.session.HandledStanzaCounter;

/**
 * Tracks a session's inbound stanzas and decides which handled count the client may be sent (XEP-0198 4).
 *
 * <p>A node that continues the session after a failover reports the count in the replica. That count must not be lower
 * than one that the client has already received. It must also not include stanzas that their recipients' nodes have not
 * received, because those are lost with this node. A count therefore advances in two steps: it is replicated once the
 * recipients' nodes have acknowledged the stanzas, and reported to the client once the standby has acknowledged it.
 * Recipients filter replayed and resent stanzas by sequence number. Only a {@link PendingResumption} reports a count earlier.
 *
 * <p>Counts are unsigned 32-bit integers that wrap around. Confined to the session's event loop.
 *
 * <p>An acknowledgement takes about 0.1 s, of which the count waits up to 50 ms to share a frame with other records. If the recipient's node
 * is in the sender's site, it must also have replicated the stanza to the other site. After 3 s, those stanzas that are safe are acknowledged.
 */
public final class InboundAckTracker implements HandledStanzaCounter {
    /**
     * How long the server delays its answer to an acknowledgement request until all received stanzas would survive a
     * failure of this node. After this time, it acknowledges only those stanzas that already would.
     */
    static final Duration PARTIAL_ACK_DELAY = Duration.ofSeconds(3);
    /** The limit of pending acknowledgement requests. Beyond it the oldest is dropped. */
    private static final int MAX_PENDING_REQUESTS = 64;

    /**
     * The number of further stanzas from the client after which the sequence number in {@link #committed} is forgotten.
     * The client cannot still be resending such an old stanza. If the number were kept, it would match new stanzas once
     * the sequence numbers wrap around.
     */
    private static final int MAX_RESENT_STANZAS = 1 << 20;

    /** The session whose stanzas are tracked. As an executor, it runs tasks on the session's event loop. */
    interface Host extends Executor {
        /** Queues a task behind those that the event loop has now. */
        void executeLater(Runnable task);

        long nanos();

        /** Returns whether the session's changes are being replicated, or will be as soon as there is a standby. */
        boolean isReplicated();

        boolean hasStandby();

        /** Returns whether this node has stopped serving the session. */
        boolean isSuperseded();

        /** Runs {@code task} when the other nodes have acknowledged everything that this node has sent so far. */
        void afterBarrier(Runnable task);

        /** Like {@link #afterBarrier}, but covers only what the session's own event loop has sent. */
        void afterLoopBarrier(Runnable task);

        /** Runs {@code task} when a new count can share a frame with other records, or after a short wait for that. */
        void beforeNextFrame(Runnable task);

        /**
         * Schedules the replication of the count of safely delivered stanzas, {@link InboundAckTracker#delivered()}, to
         * the standby node.
         */
        void deliveredCountChanged();

        default void journalShrank() {}
    }

    /**
     * A client's acknowledgement request, which is answered once the first {@code count} stanzas would survive a
     * failure of this node.
     */
    private record Request(int count, IntConsumer answer) {}

    private final Host host;
    private final PendingCommits pendingCommits = new PendingCommits();
    private final Deque<Request> requests = new ArrayDeque<>(0);
    private long waitingSince;
    private int received;
    /** The number of stanzas received before stream management was enabled. */
    private int uncounted;
    /**
     * The number of inbound stanzas that have reached their recipients' nodes or have been committed to the Raft log.
     * This count is replicated to the standby.
     */
    private int delivered;
    /**
     * The highest handled count that the standby node has acknowledged.
     */
    private int safe;

    /** The highest count that the client may be sent. It exceeds {@link #safe} after a resumption that has not waited for it. */
    private int reportable;

    private boolean barrierInProgress;

    /** Whether a stanza beyond {@link #delivered} may have been passed to another event loop of this node. */
    private boolean mayUseOtherLoops;

    /**
     * The sequence number of the client's last room message that was committed to the Raft log before the session moved
     * to this node, or 0 if there is none.
     */
    private int committed;

    private boolean migrated;

    /** Null while a stanza's position in the stream is its sequence number. */
    private @Nullable ReplayJournal journal;

    /** The number of the stanza that is being replayed, or 0 if there is none. */
    private int originalNumber;

    /** Whether a session that has moved without a journal has yet to request an acknowledgement, which follows its resends. */
    private boolean isResending;

    InboundAckTracker(Host host) {
        this.host = host;
    }

    /** Starts the XEP-0198 count with the next stanza. */
    void startCounting() {
        uncounted = received;
    }

    public int uncounted() {
        return uncounted;
    }

    @Override
    public int sequenceNumber() {
        if (journal != null) {
            return originalNumber == 0 ? journal.newNumberAt(received + 1 - uncounted) : originalNumber;
        }
        return received + 1 == 0 ? 1 : received + 1;
    }

    @Override
    public boolean mayBeResent() {
        return isResending || originalNumber != 0;
    }

    public @Nullable ReplayJournal journal() {
        return journal;
    }

    /** Starts a journal, unless there is one or the client may resend stanzas that it would lack. Returns whether it has done so. */
    public boolean startJournal() {
        if (journal != null || !isSettled()) {
            return false;
        }
        journal = new ReplayJournal(uncounted);
        return true;
    }

    /** Adds the stanza that is being received to the journal, if there is one. */
    void identify(@Nullable Stanza stanza) {
        if (journal != null) {
            journal.add(stanza, received + 1 - uncounted);
        }
    }

    /** Receives the stanzas of a restored journal again, with their original numbers. */
    public void replay(Consumer<Stanza> handler) {
        if (journal != null) {
            for (ReplayJournal.Entry entry : journal.entries()) {
                Stanza stanza = entry.stanza();
                originalNumber = entry.number();
                if (stanza != null) {
                    handler.accept(stanza);
                }
                incrementOnOwnLoop();
            }
        }
    }

    void onAckRequested() {
        isResending = false;
    }

    @Override
    public void deferAckUntil(CompletionStage<?> written) {
        pendingCommits.add(received + 1, written, host);
    }

    @Override
    public void increment() {
        usedOtherLoops();
        incrementOnOwnLoop();
    }

    @Override
    public void usedOtherLoops() {
        mayUseOtherLoops = true;
    }

    @Override
    public void incrementOnOwnLoop() {
        originalNumber = 0;
        received++;
        if (host.isReplicated() || journal != null) {
            advanceSafeCount();
        }
    }

    /** Returns the number of stanzas that this node has handled, up to the first one with a pending commit. */
    int handled() {
        return pendingCommits.settled(received) - uncounted;
    }

    /** Returns the number of stanzas that would survive a failure of this node. */
    public int delivered() {
        return delivered;
    }

    /** Returns the highest count that the standby has. */
    public int safe() {
        return safe;
    }

    /**
     * Returns whether all stanzas received so far have been handled and their count has been replicated. The client
     * then has nothing to resend if the session continues on another node.
     */
    public boolean isSettled() {
        return safe == received - uncounted;
    }

    /** Returns whether the client may be told that all its stanzas are handled. */
    boolean mayReportAll() {
        return reportable == received - uncounted;
    }

    /** Records that the stanzas up to this count will be settled, whatever happens to the session or to this node. */
    void mayReport(int count) {
        reportable = notBelowReported(count);
    }

    /** Returns a count, or the higher one that the client may have got. */
    int notBelowReported(int count) {
        return count - reportable > 0 ? count : reportable;
    }

    /**
     * Calls {@code answer} with the number of stanzas received so far, once all of them would survive a failure of this
     * node. If that takes long, {@code answer} is called earlier too, with the lower count of the stanzas that are
     * already safe.
     */
    void whenSafe(IntConsumer answer) {
        if (requests.isEmpty()) {
            waitingSince = host.nanos();
        } else if (requests.size() >= MAX_PENDING_REQUESTS) {
            requests.remove();
        }
        requests.add(new Request(received - uncounted, answer));
        answer();
        advanceSafeCount();
    }

    /**
     * Completes with true when {@link #isSettled} holds, or with false if that takes too long.
     */
    CompletionStage<Boolean> awaitSettled(Timers timers) {
        CompletableFuture<Boolean> settled = new CompletableFuture<>();
        Timers.Timer timeout = timers.after(PARTIAL_ACK_DELAY, () -> settled.complete(false));
        whenSafe(count -> {
            timeout.cancel();
            settled.complete(isSettled());
        });
        return settled;
    }

    /** Completes when the commits of the stanzas before the one that is being received have finished. */
    public CompletionStage<Void> awaitEarlierCommits() {
        CompletableFuture<Void> finished = new CompletableFuture<>();
        pendingCommits.whenSettled(() -> finished.complete(null));
        return finished;
    }

    /** Returns whether no request of the client awaits its answer, and the journal holds no stanza. */
    boolean isIdle() {
        return requests.isEmpty() && (journal == null || isSettled());
    }

    private void answer() {
        for (Request first = requests.peek(); first != null && reportable - first.count >= 0; first = requests.peek()) {
            requests.remove();
            first.answer.accept(first.count);
        }
    }

    /**
     * Sends a partial acknowledgement if the client's request has waited too long, because a client that gets no answer
     * considers its connection dead. The partial count covers the stanzas that would already survive a failure of this
     * node. Called about once a second.
     */
    void sendPartialAckIfOverdue() {
        Request last = requests.peekLast();
        if (last != null && host.nanos() - waitingSince > PARTIAL_ACK_DELAY.toNanos()) {
            waitingSince = host.nanos();
            last.answer.accept(reportable);
        }
    }

    /**
     * Raises the handled count that may be reported to the client, until it covers all received stanzas. It works in
     * rounds, each of which waits for acknowledgements from the other nodes. A round confirms that the stanzas handled
     * before it began have reached their recipients' nodes. It also confirms that the count from the previous round has
     * reached the standby. That count and room messages leave from the session's own event loop, so a round that
     * confirms nothing else does not wake the other loops.
     */
    private void advanceSafeCount() {
        if (barrierInProgress || safe == received - uncounted) {
            return;
        }
        barrierInProgress = true;
        if (pendingCommits.isEmpty()) {
            startRound();
        } else {
            // Waiting for all commits would keep a long backlog unacknowledged, and a client that reconnects meanwhile
            // would resend all of it every time. The extra task lets the rest of a batch of commits join the round.
            pendingCommits.whenOldestSettled(() -> host.executeLater(this::startRound));
        }
    }

    private void startRound() {
        int count = handled();
        int replicatedCount = delivered;
        Runnable complete = () -> completeRound(count, replicatedCount);
        Runnable completion = count == replicatedCount ? complete : () -> host.beforeNextFrame(complete);
        if (mayUseOtherLoops) {
            host.afterBarrier(completion);
        } else {
            host.afterLoopBarrier(completion);
        }
    }

    private void completeRound(int count, int replicatedCount) {
        barrierInProgress = false;
        if (host.isSuperseded()) {
            // This node no longer serves the session, so Raft commits may have failed unnoticed. Acknowledge nothing,
            // so that the client resends these stanzas.
            return;
        }
        // The round has not confirmed the stanzas that have arrived since it began.
        mayUseOtherLoops &= count != received - uncounted;
        boolean withoutReplica = !host.isReplicated() || !host.hasStandby();
        raiseCounts(withoutReplica ? count : replicatedCount, count);
        answer();
        advanceSafeCount();
    }

    private void raiseCounts(int newSafe, int newDelivered) {
        // Counts wrap around, so they are compared by subtraction.
        if (newSafe - safe > 0) {
            safe = newSafe;
            mayReport(safe);
            if (journal != null) {
                journal.acknowledge(safe);
                host.journalShrank();
            }
        }
        if (newDelivered - delivered > 0) {
            delivered = newDelivered;
            host.deliveredCountChanged();
        }
    }

    /**
     * Restores the counts of a migrated session.
     *
     * @param before the number of stanzas that were received before stream management was enabled
     * @param count the handled count in the replica
     * @param lastCommitted the sequence number of the last room message in the log, or 0 if there is none
     * @param replicated the session's journal, or null if it has none
     */
    public void restore(int before, int count, int lastCommitted, @Nullable ReplayJournal replicated) {
        journal = replicated;
        isResending = replicated == null;
        if (replicated != null) {
            replicated.continueAfter(count);
        }
        migrated = true;
        committed = lastCommitted;
        uncounted = before;
        received = before + count;
        delivered = count;
        safe = count;
        reportable = count;
    }

    @Override
    public boolean hasMigrated() {
        return migrated;
    }

    public int committed() {
        return committed;
    }

    @Override
    public boolean wasCommitted(int sequenceNumber) {
        // Forget the last committed sequence number once it is too old. Otherwise it covers all earlier numbers too,
        // because the room messages of one session are committed in order.
        if (sequenceNumber - committed > MAX_RESENT_STANZAS) {
            committed = 0;
        }
        return committed != 0 && sequenceNumber != 0 && sequenceNumber - committed <= 0;
    }
}
