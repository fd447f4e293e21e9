package org.trestle.xmpp.replication;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.NodeId;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.StreamManagementLimits;

/**
 * Collects the stanzas from the log for sessions whose first snapshot is about to arrive, because they were just bound to or moved
 * to a node whose standby this node is. That node may apply the log later than this one, so its snapshot may lack stanzas that
 * this node has already derived. Without these, the session would miss them if its node failed. The stanzas that a moving session's
 * new node has buffered are collected too. The standby may change during a move, so every node that could become it collects.
 * Thread-safe.
 */
final class ExpectedReplicas {

    /**
     * How long a snapshot is expected. It exceeds the time until a silent node is declared lost, even by a new leader. The standby
     * of a session's new node waits longer, for as long as the move is unfinished.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /**
     * @param move the move that has brought the session to the node, or null if it was bound there
     * @param isSpare whether the node had another standby at that time
     * @param standby the node's standby on record at that time
     */
    private record Expectation(
            NodeId node,
            @Nullable SessionMove move,
            boolean isSpare,
            @Nullable NodeId standby) {}

    private final Map<String, Expectation> expectations = new ConcurrentHashMap<>();
    private final BoundedSessionReplicaMap collected;
    private final Object adding = new Object();
    private final ResourceBudget budget;
    private final Timers timers;
    private final Function<Binding, CompletionStage<Boolean>> isMoving;

    /** @param isMoving see {@link TransferStates#isMoving} */
    ExpectedReplicas(
            ResourceBudget budget,
            JidPriorityClassifier priorities,
            Timers timers,
            Function<Binding, CompletionStage<Boolean>> isMoving) {
        this.isMoving = isMoving;
        this.collected = new BoundedSessionReplicaMap(budget, priorities, (session, replica) -> {});
        this.budget = budget;
        this.timers = timers;
    }

    /** Starts to collect stanzas for a session, unless memory is short. */
    void add(Binding binding, @Nullable SessionMove move, boolean isSpare, @Nullable NodeId standby) {
        if (!budget.admits(0, Priority.ANONYMOUS)) {
            return;
        }
        String session = binding.session();
        Expectation expectation = new Expectation(binding.node(), move, isSpare, standby);
        synchronized (adding) {
            SessionReplica early = move == null ? null : collected.remove(move.id());
            expectations.put(session, expectation);
            collected.put(
                    session,
                    early == null ? SessionReplica.empty(binding.account() + '/' + binding.resource()) : early);
        }
        scheduleExpiry(binding, expectation);
    }

    private void scheduleExpiry(Binding binding, Expectation expectation) {
        String session = binding.session();
        timers.after(TIMEOUT, () -> {
            boolean mayBeNeeded =
                    expectation.move != null && !expectation.isSpare && expectation.equals(expectations.get(session));
            CompletionStage<Boolean> isNeeded =
                    mayBeNeeded ? isMoving.apply(binding) : CompletableFuture.completedFuture(false);
            isNeeded.thenAccept(needed -> {
                if (needed) {
                    scheduleExpiry(binding, expectation);
                } else if (expectations.remove(session, expectation)) {
                    collected.remove(session);
                }
            });
        });
    }

    /** Adds a stanza that a session's new node has buffered. Until this node has applied the move, its ID is the key. */
    void addBuffered(String session, BufferedStanzaRecord record, StreamManagementLimits limits) {
        String moveId = SessionMove.id(session, record.moveIndex());
        synchronized (adding) {
            Expectation expectation = expectations.get(session);
            boolean isApplied =
                    expectation != null && expectation.move != null && expectation.move.index() == record.moveIndex();
            if (!isApplied && !collected.containsKey(moveId)) {
                collected.put(moveId, SessionReplica.empty(record.address()));
                timers.after(TIMEOUT, () -> collected.remove(moveId));
            }
            append(isApplied ? session : moveId, replica -> replica.addBuffered(record, limits));
        }
    }

    /** Returns the move that has brought the session to this node, if the snapshot after it is still expected. */
    @Nullable
    SessionMove moveTo(String session, NodeId node) {
        Expectation expectation = expectations.get(session);
        return expectation != null && expectation.node.equals(node) ? expectation.move : null;
    }

    /** Returns whether this node collects only in case it becomes the standby, and otherwise gets no snapshot. */
    boolean isSpare(String session) {
        Expectation expectation = expectations.get(session);
        return expectation != null && expectation.isSpare;
    }

    /** Returns whether a restored session's snapshot would have come here, given its node's present standby on record. */
    boolean wouldHaveSnapshot(String session, @Nullable NodeId standby) {
        Expectation expectation = expectations.get(session);
        return expectation != null && !expectation.isSpare && Objects.equals(expectation.standby, standby);
    }

    boolean contains(String session) {
        return collected.containsKey(session);
    }

    /** Returns whether the session is expected after a move. Only then is it known to be resumable. */
    boolean isMoving(String session) {
        Expectation expectation = expectations.get(session);
        return expectation != null && expectation.move != null;
    }

    /** See {@link SessionReplica#appendFromLog}. */
    void append(String session, Predicate<SessionReplica> append) {
        SessionReplica replica = collected.get(session);
        if (replica == null) {
            return;
        }
        boolean fits;
        synchronized (replica) {
            fits = append.test(replica);
        }
        if (fits && (budget.admits(0, Priority.ANONYMOUS) || !isSpare(session))) {
            collected.changed(session);
        } else {
            remove(session);
        }
    }

    /** Stops collecting, and returns the collected stanzas, if the session's snapshot is expected from this node. */
    @Nullable
    SessionReplica remove(String session, NodeId from) {
        Expectation expectation = expectations.get(session);
        return expectation != null && expectation.node.equals(from) ? remove(session) : null;
    }

    @Nullable
    SessionReplica remove(String session) {
        expectations.remove(session);
        return collected.remove(session);
    }
}
