package org.trestle.xmpp.session;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.stream.StreamError;

/**
 * The state machine of a client session. Everything that can happen to a session is one method of this class. The method
 * changes the state through {@link State#next}, and then performs the actions of that transition.
 *
 * <pre>
 * phase       BINDING or RESTORING ──ESTABLISH──▶ ESTABLISHED
 *
 * ownership   LOCAL ──SUSPEND──▶ SUSPENDED ──MOVE──▶ MOVED
 *
 * connection  ATTACHED ──BEGIN_DISCONNECT──▶ DISCONNECTING ──DETACH──▶ DETACHED ──ATTACH──▶ ATTACHED
 * </pre>
 *
 * <p>The three dimensions are independent, and {@code MOVE} and {@code DETACH} may skip the middle state. A session can be closed
 * in any state, like every {@link Endpoint}; {@link #onClosed} is then its last transition. Queries are thread-safe. The
 * other methods run on the session's event loop, unless they are marked as thread-safe.
 */
public final class SessionLifecycle {
    /**
     * How far the session has been set up. A session starts as {@code BINDING} or {@code RESTORING}, and then becomes
     * {@code ESTABLISHED}.
     */
    public enum Phase {
        /** The directory entry of a new session is being committed. */
        BINDING,
        /** The session is moving here from another node, and its replica has not been restored yet. */
        RESTORING,
        /**
         * The session has been bound or restored. If its directory entry is missing in this phase, the entry has been
         * removed and is not merely still being committed.
         */
        ESTABLISHED
    }

    /**
     * Whether this node still serves the session. A session only ever advances through these states in the order of
     * their declaration.
     */
    public enum Ownership {
        /** This node serves the session. */
        LOCAL,
        /**
         * This node has lost its quorum or was declared lost. Nothing is committed, acknowledged or replicated for the
         * session, and it can continue only through a failover.
         */
        SUSPENDED,
        /**
         * The session has moved. A new session object has taken over the directory entry and the queued stanzas of this
         * one.
         */
        MOVED
    }

    /** Whether the session has a connection. */
    public enum Connection {
        ATTACHED,
        /** The connection is about to be closed. Stanzas that the stream has already read are ignored. */
        DISCONNECTING,
        /** The session has no connection and waits to be resumed. */
        DETACHED
    }

    enum Event {
        ESTABLISH,
        SUSPEND,
        MOVE,
        BEGIN_DISCONNECT,
        END_DISCONNECT,
        DETACH,
        ATTACH
    }

    record State(Phase phase, Ownership ownership, Connection connection) {
        /** Returns the state after an event. An event that does not apply leaves the state unchanged. */
        State next(Event event) {
            return switch (event) {
                case ESTABLISH -> new State(Phase.ESTABLISHED, ownership, connection);
                case SUSPEND -> ownership == Ownership.LOCAL ? new State(phase, Ownership.SUSPENDED, connection) : this;
                case MOVE -> new State(phase, Ownership.MOVED, connection);
                case BEGIN_DISCONNECT -> connection == Connection.ATTACHED ? with(Connection.DISCONNECTING) : this;
                case END_DISCONNECT -> connection == Connection.DISCONNECTING ? with(Connection.ATTACHED) : this;
                case DETACH -> with(Connection.DETACHED);
                case ATTACH -> with(Connection.ATTACHED);
            };
        }

        private State with(Connection other) {
            return new State(phase, ownership, other);
        }
    }

    private final ClientSession session;
    private final Sessions sessions;
    private volatile State state;
    private @Nullable List<Runnable> afterRestore;
    private Timers.@Nullable Timer expiryTimer;
    private int detachCount;

    /** Whether another node was ever asked to adopt this session. */
    private boolean offered;

    private boolean hasEndedHere;

    /** Whether the session was bound or restored, so that its end is an event for the user. */
    private boolean hasBegun;

    /** Why this node ends the session; null if it does not, or if only the stream knows. */
    private @Nullable String endCause;

    SessionLifecycle(ClientSession session, Sessions sessions, Phase initial) {
        this.session = session;
        this.sessions = sessions;
        this.state = new State(initial, Ownership.LOCAL, Connection.ATTACHED);
    }

    private void step(Event event) {
        synchronized (this) {
            state = state.next(event);
        }
    }

    public Phase phase() {
        return state.phase();
    }

    public Ownership ownership() {
        return state.ownership();
    }

    public Connection connection() {
        return state.connection();
    }

    // The following methods establish the session.

    /** Marks the session as established, and runs the tasks that were waiting for its state to be restored. */
    public void establish() {
        if (phase() == Phase.RESTORING && !session.isClosed()) {
            hasBegun = true;
            if (!session.isDetached()) {
                SessionEvents.onResumed(session);
            }
        }
        step(Event.ESTABLISH);
        List<Runnable> tasks = afterRestore;
        afterRestore = null;
        if (tasks != null) {
            tasks.forEach(Runnable::run);
        }
    }

    /** Establishes a new session that has got its directory entry. */
    public void onBound() {
        hasBegun = true;
        SessionEvents.onLogin(session);
        establish();
    }

    /**
     * Runs {@code task} now or, if the session's state is still being restored from another node, when that has
     * finished.
     */
    public void whenRestored(Runnable task) {
        if (phase() != Phase.RESTORING) {
            task.run();
            return;
        }
        if (afterRestore == null) {
            afterRestore = new ArrayList<>(1);
        }
        afterRestore.add(task);
    }

    // The following methods handle the loss and the replacement of the connection.

    /** Called when the connection was lost before either side closed the stream. */
    void onConnectionBroken() {
        if (session.isResumable() && !session.isClosed()) {
            SessionEvents.onDetached(session, session.stream()::endCause);
            detach();
        } else {
            session.closed();
        }
    }

    /** Closes the connection with an error. The session ends too, unless it is resumable. */
    void abortConnection(StreamError error) {
        if (session.isResumable()) {
            SessionEvents.onDetached(session, () -> SessionEvents.describe(error));
            detach();
            session.stream().abandon(error);
        } else {
            session.end(error);
        }
    }

    /** Closes the connection without a stream error, as if the network had failed. Thread-safe. */
    public void dropConnection() {
        session.onLoop(() -> {
            if (session.isRestoring()) {
                session.stream().drop();
            } else if (!session.isClosed() && !session.isDetached()) {
                SessionEvents.onDetached(
                        session, () -> "this node has closed it, as in a drain, a stop or a loss of quorum");
                detach();
                session.stream().drop();
            }
        });
    }

    /** Detaches the session from its lost connection and starts the resumption timeout. */
    public void detach() {
        step(Event.DETACH);
        int detachNumber = ++detachCount;
        Duration timeout = session.management().onDetached();
        if (!session.isClosed()) {
            expiryTimer = sessions.context().timers().after(timeout, () -> session.onLoop(() -> expire(detachNumber)));
        }
        sessions.context().meters().detached();
        session.onDisconnected();
    }

    private void expire(int detachNumber) {
        if (session.isDetached() && detachNumber == detachCount) {
            sessions.context().meters().resumptionExpired();
            endCause = "the client did not resume it in time";
            session.end(null);
        }
    }

    /** Called when the client resumes the session on this node. */
    public void attach() {
        step(Event.ATTACH);
        cancelExpiry();
    }

    /** Called when the stream of that resumption has replaced the previous one. */
    public void onResumed() {
        SessionEvents.onResumed(session);
    }

    private void cancelExpiry() {
        Timers.Timer timer = expiryTimer;
        expiryTimer = null;
        if (timer != null) {
            timer.cancel();
        }
    }

    // The following methods handle the failure of this node.

    /**
     * Suspends the session because this node has lost its quorum or was declared lost. Nothing more is committed,
     * acknowledged or replicated for it. The session still queues its outbound stanzas, so that it can be resumed from
     * this object instead of from a replica if the node recovers. Thread-safe.
     */
    public void suspend() {
        step(Event.SUSPEND);
        session.onLoop(session.management().replication()::suspend);
    }

    /** Called when a commit has failed. If the session has left, that failure must cause neither a retry nor an error. Thread-safe. */
    void onCommitFailed() {
        if (sessions.hasLeft(session)) {
            step(Event.SUSPEND);
        }
    }

    /**
     * Returns whether this node has stopped serving the session, because the session was suspended or has moved. Such a
     * session can continue only through a failover, as if this node had crashed. Thread-safe.
     */
    boolean isSuperseded() {
        if (ownership() == Ownership.LOCAL && hasLeaseExpired()) {
            step(Event.SUSPEND); // The node is not marked as fenced yet.
        }
        return ownership() != Ownership.LOCAL;
    }

    /**
     * Returns whether the session may be continuing on another node. If so, the caller must ignore the incoming stanza,
     * because the client will resend it there. If this node's lease has expired, this method also closes the
     * connection.
     */
    boolean mayHaveFailedOver() {
        if (connection() == Connection.ATTACHED && hasLeaseExpired()) {
            step(Event.BEGIN_DISCONNECT);
            // The close is deferred, because the stream is still dispatching stanzas that it has already read.
            session.loop().execute(() -> {
                dropConnection();
                step(Event.END_DISCONNECT);
            });
        }
        return connection() != Connection.ATTACHED;
    }

    private boolean hasLeaseExpired() {
        return session.isResumable() && sessions.context().replication().mayHaveFailedOver();
    }

    // The following methods move the session to another node.

    /** Closes the connection of a resumable session without ending the stream, so that the client resumes. Thread-safe. */
    public void disconnectForDrain() {
        session.onLoop(() -> {
            if (!session.isClosed()) {
                session.setCsiQueue(null);
                dropConnection();
            }
        });
    }

    /**
     * Records that another node has been asked to adopt this disconnected session. The client may still resume on this
     * node before the adoption takes effect. In that case the adoption closes the client's connection without a
     * {@code conflict} error, so that the client can resume again.
     */
    public void markOffered() {
        offered = true;
    }

    /**
     * Closes the local session object after the session has moved to another node. The directory entry is not removed
     * and queued stanzas are not rerouted, because the new node has taken over both.
     */
    public void closeAfterMigration() {
        step(Event.MOVE);
        if (session.isDetached() || offered) {
            session.stream().drop();
        } else {
            session.stream()
                    .abandon(
                            StreamError.of(StreamError.Condition.CONFLICT, "this session was resumed on another node"));
        }
        session.closed();
    }

    // The following methods end the session.

    /**
     * Ends the session and redirects its client to another host, as soon as the client has acknowledged all stanzas
     * sent to it. This is used for sessions that no other node can continue, and is called repeatedly until the session
     * has ended. Thread-safe.
     *
     * @param overdue whether to stop waiting; unacknowledged stanzas are then rerouted by
     *     {@link StreamManagementOperations#releaseQueue}
     */
    public void redirectWhenDrained(Supplier<StreamError> redirect, boolean overdue) {
        session.onLoop(() -> {
            if (!session.isOpen() || (session.isResumable() && sessions.redirectHost() == null)) {
                return;
            }
            if (session.isDetached()) {
                session.end(null);
                return;
            }
            session.setCsiQueue(null);
            StreamManagementOperations management = session.management();
            if (overdue || (session.isKeepingUp() && management.hasAcknowledged(management.sent()))) {
                session.closeGracefully(redirect.get());
                sessions.unbind(session.address(), session.id());
            } else {
                management.requestAckOnce();
            }
        });
    }

    /** Returns whether the session has ended while this node served it, so that no node continues it. Runs on its event loop. */
    public boolean hasEndedHere() {
        return hasEndedHere;
    }

    void beforeEnd(@Nullable StreamError error) {
        if (error != null) {
            endCause = SessionEvents.describe(error);
        } else if (endCause == null && session.isDetached()) {
            endCause = "this node could not keep it for a resumption";
        }
    }

    /** Called once, when the session has been closed for any reason. */
    void onClosed() {
        hasEndedHere = !isSuperseded();
        if (hasBegun && (hasEndedHere || !session.isResumable())) {
            SessionEvents.onEnded(session, endCause);
            JoinedCalls calls = session.joinedCalls();
            if (calls != null) {
                calls.onSessionEnded();
            }
        }
        if (session.isRestoring()) {
            session.runLater(this::establish); // Run the tasks that are waiting for the session to be restored.
        }
        if (ownership() == Ownership.MOVED) {
            sessions.unregister(session);
        } else {
            session.management().recordFinalCount();
            // Removing the session sends its unavailable presence, so wait until the client's last stanzas have been
            // routed.
            session.order()
                    .whenIdle(() -> session.presenceState().afterLastPresence(() -> sessions.removeEnded(session)));
        }
        cancelExpiry();
        session.management().releaseQueue();
    }
}
