package org.trestle.xmpp.replication;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.session.ClientSession;

/**
 * Recovers session replicas that this node has evicted for lack of memory. When memory is available again, it asks each
 * session's node to send a new replica. Thread-safe.
 */
final class ReplicaRecovery {
    private static final String SUBJECT = "session-replicate";
    private static final String SEPARATOR = "\n";
    private static final int MAX_SESSIONS_PER_ROUND = 500;
    private static final Duration ROUND = Duration.ofSeconds(2);

    private final Cluster cluster;
    private final ResourceBudget budget;
    private final Timers timers;

    /**
     * The sessions whose replica was evicted and must be requested again. Maps each session ID to its directory entry.
     */
    private final Map<String, Binding> missing = new ConcurrentHashMap<>();

    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile boolean closed;

    ReplicaRecovery(Cluster cluster, Endpoints endpoints, ResourceBudget budget, Timers timers) {
        this.cluster = cluster;
        this.budget = budget;
        this.timers = timers;
        cluster.rpc().register(SUBJECT, request -> {
            for (String id : new String(request, StandardCharsets.UTF_8).split(SEPARATOR, -1)) {
                if (endpoints.get(id) instanceof ClientSession session) {
                    session.onLoop(ReplicaWriter.of(session)::pause);
                }
            }
            return CompletableFuture.completedFuture(new byte[0]);
        });
    }

    void add(Binding session) {
        missing.put(session.session(), session);
        schedule();
    }

    private void schedule() {
        if (!closed && !missing.isEmpty() && scheduled.compareAndSet(false, true)) {
            timers.after(ROUND, () -> {
                scheduled.set(false);
                round();
                schedule();
            });
        }
    }

    private void round() {
        missing.values().removeIf(session -> !isUnchanged(session));
        if (!budget.admits(0, Priority.ANONYMOUS)) {
            return;
        }
        Map<NodeId, List<Binding>> byNode = new HashMap<>();
        missing.values().stream()
                .limit(MAX_SESSIONS_PER_ROUND)
                .forEach(session -> byNode.computeIfAbsent(session.node(), first -> new ArrayList<>())
                        .add(session));
        byNode.forEach(this::request);
    }

    /**
     * Asks a node to send new replicas of these sessions. If the request fails, it is retried later for the sessions
     * that are still on that node.
     */
    private void request(NodeId node, List<Binding> sessions) {
        List<String> ids = sessions.stream().map(Binding::session).toList();
        ids.forEach(missing::remove);
        cluster.rpc()
                .call(node, SUBJECT, String.join(SEPARATOR, ids).getBytes(StandardCharsets.UTF_8))
                .whenComplete((answer, failure) -> {
                    if (failure != null) {
                        sessions.forEach(this::add);
                    }
                });
    }

    /**
     * Returns whether the session is still on the same node. A session that has moved is replicated by its new node.
     */
    private boolean isUnchanged(Binding session) {
        Binding now = cluster.directory().binding(session.account(), session.resource());
        return now != null
                && now.session().equals(session.session())
                && now.node().equals(session.node());
    }

    void close() {
        closed = true;
    }
}
