package org.trestle.xmpp.replication;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionAttributes;
import org.trestle.xmpp.session.Sessions;
import org.trestle.xmpp.sm.RemoteResumption;
import org.trestle.xmpp.stream.StreamError;

/**
 * Directs this node's part in a failover. It is the one place where the events of a failover reach sessions and replicas:
 *
 * <ol>
 *   <li>{@link #onServingChanged}: a node that loses its quorum suspends its sessions and closes their connections.
 *   <li>{@link #suspended}: one log entry declares the node lost and assigns its resumable sessions to its standby. The standby
 *       ends those without a replica, and schedules the adoption of the others.
 *   <li>{@link #moved}: the client resumes on some node, or the standby adopts the session. {@link SessionMigration} on the new node
 *       commits the move, and fetches the state from the {@link ReplicaStore} of the previous one.
 *   <li>{@link #unbound}: if the session ends instead, the standby reroutes its unacknowledged stanzas.
 * </ol>
 *
 * <p>Meanwhile, the routers of the senders buffer the stanzas for these sessions. The directory events arrive on the thread that
 * applies the log, in the same order on every node.
 */
public final class FailoverCoordinator implements ClusterSessionDirectory.Listener {
    /**
     * How long after a sender's move its previous node may release stanzas for a session that fails over. The recipient's
     * node must be declared lost, and the session then waits for up to {@link AdoptionScheduler#MAX_DELAY}.
     */
    private static final Duration SENDER_MOVE_WINDOW = AdoptionScheduler.MAX_DELAY.plusSeconds(5);

    private final Cluster cluster;
    private final Sessions sessions;
    private final Endpoints endpoints;
    private final Timers timers;
    private final SessionReplicator replicator;
    private final ReplicaStore store;
    private final SessionMigration migration;
    private final AdoptionScheduler adoptions;
    private final Supplier<StreamError> fencedError;
    private final List<ListenerRegistration> subscriptions;

    /**
     * Whether this node has started serving at least once. Before that, the log entries that it applies are old ones,
     * which it replays at startup. It has no replicas for the sessions in those entries, because replicas do not
     * survive a restart.
     */
    private volatile boolean hasServed;

    private volatile boolean acceptsSessions = true;

    /**
     * Until when a running node may keep acknowledged stanzas of a session that has left it. Confined to the thread that
     * applies the log.
     */
    private long sendersMovedUntilNanos;

    /**
     * @param fencedError the stream error with which non-resumable sessions are closed when this node stops serving
     */
    public FailoverCoordinator(
            Cluster cluster,
            Sessions sessions,
            Endpoints endpoints,
            SessionReplicator replicator,
            Supplier<StreamError> fencedError) {
        this.cluster = cluster;
        this.sessions = sessions;
        this.endpoints = endpoints;
        this.timers = sessions.context().timers();
        this.replicator = replicator;
        this.store = replicator.store();
        this.adoptions = new AdoptionScheduler(timers);
        // A node that is closing no longer ends the sessions without a state.
        this.migration = new SessionMigration(
                sessions, cluster, endpoints, replicator, id -> hasState(id) || !acceptsSessions, adoptions::isStorm);
        this.fencedError = fencedError;
        replicator.router().setAdopter(this::adoptEarly);
        // This process has not seen the recent moves of the sessions that exist already.
        this.sendersMovedUntilNanos =
                timers.nanos() + (cluster.directory().size() > 0 ? SENDER_MOVE_WINDOW.toNanos() : 0);
        this.subscriptions = List.of(cluster.directory().listen(this), cluster.onServing(this::onServingChanged));
    }

    /** Returns the service that resumes sessions of other nodes for clients that connect to this node. */
    public RemoteResumption remoteResumption() {
        return migration;
    }

    /**
     * Creates the {@link SessionTransfer} that moves detached sessions off a draining node. {@code loops} chooses the
     * event loop of an adopted session.
     */
    public SessionTransfer newTransfer(Supplier<? extends EventExecutor> loops) {
        return new SessionTransfer(cluster, sessions, migration, replicator, loops);
    }

    /**
     * Starts replication and takeovers when this node starts serving, and suspends its sessions when it stops serving.
     * A suspended session is later resumed from the state that was replicated to the standby node.
     */
    private void onServingChanged(boolean serving) {
        if (serving) {
            hasServed = true;
            replicator.onServing();
            if (acceptsSessions) {
                // Sessions may have been assigned to this node while it was not serving.
                cluster.directory().waiting().forEach(this::takeOver);
            }
            return;
        }
        for (EventLoop loop : endpoints.loops()) {
            loop.execute(() -> endpoints.on(loop, endpoint -> {
                if (endpoint instanceof ClientSession session) {
                    session.lifecycle().suspend();
                }
            }));
        }
        if (acceptsSessions) {
            sessions.disconnectAll(fencedError.get());
        }
    }

    /**
     * Handles a session whose node was lost or fenced. If this node hosted the session, it closes the connection. If
     * the session is now assigned to this node, it starts the takeover.
     */
    @Override
    public void suspended(Binding before, Binding after) {
        store.suspended(before, after, migration::fetchAgain);
        if (before.node().equals(after.node())) {
            senderLeavesRunningNode(); // The node has recovered from fencing, and its client may resume anywhere.
        }
        if (!acceptsSessions) {
            return;
        }
        boolean wasHere = before.node().equals(cluster.self());
        boolean isAssignedHere = after.node().equals(cluster.self());
        if (wasHere && endpoints.get(before.session()) instanceof ClientSession session) {
            session.lifecycle().suspend();
            // No stream error is sent, because it would make the client forget its resumption ID.
            session.lifecycle().dropConnection();
            // Close the local session object, unless the failover has assigned the session back to this node. That
            // happens if this node has already recovered from fencing. The client then resumes from this object instead
            // of from a replica.
            if (!isAssignedHere || !(session.isResumable() || session.isRestoring())) {
                session.onLoop(session.lifecycle()::closeAfterMigration);
            }
        }
        if (!isAssignedHere) {
            return;
        }
        if (wasHere || hasState(after.session())) {
            takeOver(after);
        } else {
            // There is no replica yet. First process the remaining frames from the lost node, because they may contain
            // the session's first snapshot.
            store.lost().whenDrained(before.node(), () -> takeOver(after));
        }
    }

    /**
     * Handles a session's move between nodes. The previous node prepares the session's state, and the new node fetches
     * and restores it.
     */
    @Override
    public void moved(Binding before, Binding after) {
        SessionMove move = SessionMove.of(cluster, before);
        if (before.waiting()) {
            adoptions.moved(before.session());
        }
        if (hasServed) {
            store.moved(before, move);
            store.expect(after, move);
        }
        if (acceptsSessions && after.node().equals(cluster.self())) {
            migration.movedHere(before, after, move, !hasServed, sendersMovedUntilNanos - timers.nanos() > 0);
        }
        if (!before.waiting()) {
            senderLeavesRunningNode();
        }
    }

    private void senderLeavesRunningNode() {
        sendersMovedUntilNanos = timers.nanos() + SENDER_MOVE_WINDOW.toNanos();
    }

    @Override
    public void bound(Binding binding) {
        if (hasServed) {
            store.expect(binding, null);
        }
    }

    @Override
    public void nodeLost(NodeId node) {
        store.nodeLost(node);
        migration.nodeLost();
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        if (cause == ClusterSessionDirectory.Cause.REPLACED) {
            replicator.predecessors().send(SessionMigration.jid(binding), store.highestNumbersOf(binding.session()));
        }
        store.unbound(binding, cause);
    }

    /**
     * Takes over a session of a lost node: schedules its adoption, or ends it if it was revoked or this node has no replica or other
     * state for it. Does nothing unless this node is serving, because a starting node replays old log entries about
     * sessions that have long since moved.
     */
    private void takeOver(Binding known) {
        if (!cluster.serving() || waiting(known) == null) {
            return;
        }
        if (hasState(known.session()) && !isRevoked(known)) {
            scheduleAdoption(known);
        } else {
            sessions.unbind(SessionMigration.jid(known), known.session());
        }
    }

    /**
     * Returns whether this node has the state that is needed to continue a session. The state is either a replica, or
     * the local session object, which still exists if this node was fenced and has recovered.
     */
    private boolean hasState(String id) {
        return store.hasCurrentReplica(id)
                || (endpoints.get(id) instanceof ClientSession session
                        && (session.isResumable() || session.isRestoring()));
    }

    /** The lost node has missed the revocations since its failure. A session without a complete replica is checked when it is restored. */
    private boolean isRevoked(Binding session) {
        SessionAttributes attributes = store.attributesOf(session.session());
        return attributes != null
                && sessions.enforcer().reasonToEnd(SessionMigration.jid(session), session.session(), attributes)
                        != null;
    }

    /** Returns the session's current directory entry if it is still waiting for takeover by this node, or else null. */
    private @Nullable Binding waiting(Binding known) {
        Binding now = cluster.directory().binding(known.account(), known.resource());
        return now != null
                        && now.waiting()
                        && now.session().equals(known.session())
                        && now.node().equals(cluster.self())
                ? now
                : null;
    }

    /** Adopts a session for which this node buffers a stanza that its sender's later ones must follow. The caller tries again. */
    private void adoptEarly(Binding session) {
        if (acceptsSessions
                && sessions.accepting()
                && !migration.isIncoming(session.session())
                && adoptions.tryEarlyAdoption()) {
            migration.isAdoptable(session).thenAccept(isAdoptable -> {
                if (isAdoptable && acceptsSessions && cluster.bus().loop() instanceof EventLoop loop) {
                    loop.execute(() -> migration.adopt(session, loop));
                }
            });
        }
    }

    private void scheduleAdoption(Binding known) {
        boolean isService = sessions.priorityOf(SessionMigration.jid(known).bareJid()) == Priority.RESERVED;
        adoptions.schedule(known.session(), isService, () -> {
            Binding now = waiting(known);
            if (now != null && cluster.bus().loop() instanceof EventLoop loop) {
                migration.adopt(now, loop).thenRun(() -> {
                    // A session that still waits has only one copy, so a failed move is repeated.
                    if (acceptsSessions && waiting(known) != null) {
                        scheduleAdoption(known);
                    }
                });
            }
        });
    }

    /**
     * Stops taking over sessions because the server is closing. Other nodes can still fetch session state from this
     * node.
     */
    public void stopAcceptingSessions() {
        acceptsSessions = false;
    }

    /** Stops all failover work and replication. */
    public void close() {
        subscriptions.forEach(ListenerRegistration::close);
        replicator.close();
    }
}
