package org.trestle.xmpp.session;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;
import java.util.function.IntConsumer;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.endpoint.PendingCommits;

/**
 * Tracks a session's inbound stanzas and decides which handled count the client may be told (XEP-0198 4).
 *
 * <p>A node that continues the session after a failover reports the count in the replica. That count must not be lower
 * than one that the client was already told. It must also not include stanzas that their recipients' nodes have not
 * received, because those are lost with this node. A count therefore advances in two steps: it is replicated once the
 * recipients' nodes have acknowledged the stanzas, and reported to the client once the standby has acknowledged it.
 * Recipients filter resent stanzas by sequence number.
 *
 * <p>Counts are unsigned 32-bit integers that wrap around. Confined to the session's event loop.
 */
final class InboundAckTracker {
    /** How long a client waits for a full acknowledgement before it gets a partial one. */
    private static final Duration PARTIAL_ACK_DELAY = Duration.ofSeconds(3);
    /** The limit of pending acknowledgement requests. Beyond it the oldest is dropped. */
    private static final int MAX_PENDING_REQUESTS = 64;

    /** After this many further stanzas {@link #committed} is forgotten, long before the numbers wrap around. */
    private static final int MAX_RESENT_STANZAS = 1 << 20;

    /** An acknowledgement request that is answered when {@code count} stanzas are safe. */
    private record Request(int count, IntConsumer answer) {}

    private final ClientSession session;
    private final EndpointContext context;
    private final ReplicaWriter replicaWriter;
    private final PendingCommits pendingCommits = new PendingCommits();
    private final Deque<Request> requests = new ArrayDeque<>(0);
    private long waitingSince;
    private int received;
    /** The number of stanzas received before stream management was enabled. */
    private int uncounted;
    /**
     * The number of stanzas that their recipients' nodes or the log have received. This count is replicated to the
     * standby.
     */
    private int delivered;
    /** The count that the standby has acknowledged, and that the client may therefore be told. */
    private int safe;

    private boolean barrierInProgress;

    /** Whether a resumption on this node has acknowledged stanzas that are not committed yet. */
    private volatile boolean acknowledgedEarly;

    /** The sequence number of the last room message that was committed before the session moved here; 0 if there is none. */
    private int committed;

    InboundAckTracker(ClientSession session, EndpointContext context, ReplicaWriter replicaWriter) {
        this.session = session;
        this.context = context;
        this.replicaWriter = replicaWriter;
    }

    /** Starts the XEP-0198 count with the next stanza. */
    void begin() {
        uncounted = received;
    }

    int uncounted() {
        return uncounted;
    }

    /** Returns the sequence number of the stanza being handled. It is never 0, which stands for no number. */
    int sequenceNumber() {
        return received + 1 == 0 ? 1 : received + 1;
    }

    /** Defers counting the stanza being handled until {@code written} has succeeded or failed. */
    void deferAckUntil(CompletionStage<?> written) {
        pendingCommits.add(sequenceNumber(), written, session);
    }

    void add() {
        received++;
        if (replicaWriter.isReplicated()) {
            advanceSafeCount();
        }
    }

    /** Returns the number of stanzas that this node has handled, up to the first one with a pending commit. */
    int handled() {
        return pendingCommits.settled(received) - uncounted;
    }

    /** Returns the number of stanzas that would survive a failure of this node. */
    int delivered() {
        return delivered;
    }

    /** Whether all stanzas received so far count as handled on any node that continues the session. */
    boolean isSettled() {
        return safe == received - uncounted;
    }

    /**
     * Passes the current count to {@code answer} once it is safe. If that takes long, {@code answer} is first called
     * with partial counts.
     */
    void whenSafe(IntConsumer answer) {
        if (requests.isEmpty()) {
            waitingSince = context.nanos();
        } else if (requests.size() >= MAX_PENDING_REQUESTS) {
            requests.remove();
        }
        requests.add(new Request(received - uncounted, answer));
        answer();
        advanceSafeCount();
    }

    private void answer() {
        for (Request first = requests.peek(); first != null && safe - first.count >= 0; first = requests.peek()) {
            requests.remove();
            first.answer.accept(first.count);
        }
    }

    /**
     * Sends the count that is safe so far if a request has waited too long, because a client that gets no answer
     * considers its connection dead. Called about once a second.
     */
    void sendPartialAckIfOverdue() {
        Request last = requests.peekLast();
        if (last != null && context.nanos() - waitingSince > PARTIAL_ACK_DELAY.toNanos()) {
            waitingSince = context.nanos();
            last.answer.accept(safe);
        }
    }

    /**
     * Runs barrier rounds until all stanzas are safe. Each round confirms that the recipients' nodes have the stanzas
     * handled before it, and that the standby has the count replicated before it.
     */
    private void advanceSafeCount() {
        if (barrierInProgress || safe == received - uncounted) {
            return;
        }
        barrierInProgress = true;
        int count = received - uncounted;
        int replicatedCount = delivered;
        pendingCommits.whenSettled(() -> context.replication().whenSafe(session, () -> {
            barrierInProgress = false;
            if (session.isSuperseded()) {
                return; // Commits may have failed without an error to the client, which must send them again.
            }
            boolean withoutReplica =
                    !replicaWriter.isReplicated() || !context.replication().hasStandby();
            raise(withoutReplica ? count : replicatedCount, count);
            answer();
            advanceSafeCount();
        }));
    }

    private void raise(int newSafe, int newDelivered) {
        // Counts wrap around, so they are compared by subtraction.
        if (newSafe - safe > 0) {
            safe = newSafe;
        }
        if (newDelivered - delivered > 0) {
            delivered = newDelivered;
            replicaWriter.countsChanged();
        }
    }

    /**
     * Returns the count for a client that resumes on this node. It includes every stanza received, safe or not, because
     * a resent stanza would be counted twice.
     */
    int acknowledgeAllOnResume() {
        requests.clear();
        if (pendingCommits.settled(received) != received) {
            acknowledgedEarly = true;
            pendingCommits.whenSettled(() -> acknowledgedEarly = session.isSuperseded());
        }
        raise(received - uncounted, received - uncounted);
        return safe;
    }

    /** Restores the counts of a migrated session. */
    void restore(int before, int count, int lastCommitted) {
        committed = lastCommitted;
        uncounted = before;
        received = before + count;
        delivered = count;
        safe = count;
    }

    boolean hasAcknowledgedEarly() {
        return acknowledgedEarly;
    }

    int committed() {
        return committed;
    }

    /** Room messages of one session are committed in order, so the last committed number covers all earlier ones. */
    boolean wasCommitted(int sequenceNumber) {
        if (sequenceNumber - committed > MAX_RESENT_STANZAS) {
            committed = 0;
        }
        return committed != 0 && sequenceNumber != 0 && sequenceNumber - committed <= 0;
    }
}
