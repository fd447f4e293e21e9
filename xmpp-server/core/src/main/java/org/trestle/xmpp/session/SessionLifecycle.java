package org.trestle.xmpp.session;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a client session in three independent dimensions: whether it is established, whether this node still serves
 * it, and whether its client is connected. Queries are thread-safe. Transitions run on the session's event loop, unless they
 * are marked as thread-safe.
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

    private volatile Phase phase;
    private volatile Ownership ownership = Ownership.LOCAL;
    private volatile Connection connection = Connection.ATTACHED;
    private @Nullable List<Runnable> afterRestore;

    SessionLifecycle(Phase initial) {
        phase = initial;
    }

    public Phase phase() {
        return phase;
    }

    public Ownership ownership() {
        return ownership;
    }

    public Connection connection() {
        return connection;
    }

    /** Marks the session as established, and runs the tasks that were waiting for its state to be restored. */
    public void establish() {
        phase = Phase.ESTABLISHED;
        List<Runnable> tasks = afterRestore;
        afterRestore = null;
        if (tasks != null) {
            tasks.forEach(Runnable::run);
        }
    }

    /**
     * Runs {@code task} now or, if the session's state is still being restored from another node, when that has
     * finished.
     */
    public void whenRestored(Runnable task) {
        if (phase != Phase.RESTORING) {
            task.run();
            return;
        }
        if (afterRestore == null) {
            afterRestore = new ArrayList<>(1);
        }
        afterRestore.add(task);
    }

    /** Advances the ownership. A transition to an earlier state is ignored. Thread-safe. */
    void advance(Ownership next) {
        synchronized (this) {
            if (next.compareTo(ownership) > 0) {
                ownership = next;
            }
        }
    }

    public void attach() {
        connection = Connection.ATTACHED;
    }

    public void detach() {
        connection = Connection.DETACHED;
    }

    void beginDisconnect() {
        if (connection == Connection.ATTACHED) {
            connection = Connection.DISCONNECTING;
        }
    }

    /**
     * Finishes an attempt to drop the connection. If the attempt has not detached the session, the state is still
     * {@link Connection#DISCONNECTING}, and is reset to {@link Connection#ATTACHED}.
     */
    void endDisconnect() {
        if (connection == Connection.DISCONNECTING) {
            connection = Connection.ATTACHED;
        }
    }
}
