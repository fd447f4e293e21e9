package org.trestle.xmpp.replication;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.budget.Priority;
import org.trestle.cluster.budget.ResourceBudget;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.policy.JidPriorityClassifier;

/**
 * Collects the stanzas from the log for sessions whose first snapshot is about to arrive, because they were just bound to or moved
 * to a node whose standby this node is. That node may apply the log later than this one, so its snapshot may lack stanzas that
 * this node has already derived. Without these, the session would miss them if its node failed. Thread-safe.
 */
final class ExpectedReplicas {

    /** How long a snapshot is expected. It exceeds the time until a silent node is declared lost. */
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** @param index the log index of the bind or move */
    private record Expectation(NodeId node, long index, boolean isMove) {}

    private final Map<String, Expectation> expectations = new ConcurrentHashMap<>();
    private final BoundedSessionReplicaMap collected;
    private final ResourceBudget budget;
    private final Timers timers;

    ExpectedReplicas(ResourceBudget budget, JidPriorityClassifier priorities, Timers timers) {
        this.collected = new BoundedSessionReplicaMap(budget, priorities, (session, replica) -> {});
        this.budget = budget;
        this.timers = timers;
    }

    /** Starts to collect stanzas for a session, unless memory is short. */
    void add(Binding binding, long index, boolean isMove) {
        if (!budget.admits(0, Priority.ANONYMOUS)) {
            return;
        }
        String session = binding.session();
        Expectation expectation = new Expectation(binding.node(), index, isMove);
        expectations.put(session, expectation);
        collected.put(session, SessionReplica.empty(binding.account() + '/' + binding.resource()));
        timers.after(TIMEOUT, () -> {
            if (expectations.remove(session, expectation)) {
                collected.remove(session);
            }
        });
    }

    boolean contains(String session) {
        return collected.containsKey(session);
    }

    /** Returns whether the session is expected after a move. Only then is it known to be resumable. */
    boolean isMoving(String session) {
        Expectation expectation = expectations.get(session);
        return expectation != null && expectation.isMove;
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
        if (fits) {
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
