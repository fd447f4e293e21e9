package org.trestle.cluster.api;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The session directory, which maps full JIDs and components to nodes. Each bind is one committed log entry, so two
 * nodes never own the same full JID. When a node is declared lost, a single log entry removes all its bindings. Reads
 * are local and lock-free. Thread-safe.
 */
public interface ClusterSessionDirectory {

    /** The reason why an entry was removed. */
    enum Cause {
        /** The session or component connection was closed. */
        CLOSED,
        /** The entry was replaced because another session bound the same full JID. */
        REPLACED,
        /** The entry's node was declared lost or started a new epoch. */
        NODE_LOST,
        /** The node has ended a component's connection for a reason of its own, and expects the component to connect again. */
        INTERRUPTED
    }

    /** Receives changes in log order on the apply thread, after the view has been updated. Must not block. */
    interface Listener {
        default void bound(Binding binding) {}

        /** Called when the attributes of a bound session, such as its availability or priority, have changed. */
        default void updated(Binding before, Binding after) {}

        default void unbound(Binding binding, Cause cause) {}

        /** The session's node was lost, and the standby holds the session for resumption. */
        default void suspended(Binding before, Binding after) {}

        /** The session has moved to another node. */
        default void moved(Binding before, Binding after) {}

        default void attached(ComponentConnectionEntry attachment) {}

        /**
         * Precedes {@link #detached} while the directory still lists the connection, so that other threads never find the connection
         * missing before the listener has prepared for that. It is not called for the changes in a snapshot.
         */
        default void detaching(ComponentConnectionEntry attachment, Cause cause) {}

        default void detached(ComponentConnectionEntry attachment, Cause cause) {}

        /**
         * Called when all directory entries of a lost node have been removed together. A call of {@code unbound} for
         * each of its sessions and of {@code detached} for each of its component connections follows.
         */
        default void nodeLost(NodeId node) {}
    }

    /**
     * Binds a full JID to this node and ends any older session with that JID on any node. Completes when this node, the
     * previous owner and every other reachable node have applied the entry, so that any stanza sent to the JID
     * afterwards reaches this session. Empty attributes mean that the session is not available yet. Fails with
     * {@link ClusterUnavailableException}.
     */
    CompletionStage<Binding> bind(String account, String resource, String session, byte[] attributes);

    /**
     * Like {@link #bind}, but does not replace another session; the result is empty if the JID is in use. Of two
     * concurrent calls on any nodes, exactly one succeeds.
     *
     * @param replaceable the one session that may be replaced, or null
     */
    CompletionStage<Optional<Binding>> bindFree(
            String account, String resource, String session, byte[] attributes, @Nullable String replaceable);

    /**
     * Moves a session's directory entry to this node. The result is empty if the session has ended. From feature level
     * 5 on, it is also empty if the entry's node or {@link Binding#waiting} flag has changed since {@code from} was
     * read. Other nodes learn of the move shortly afterwards.
     */
    default CompletionStage<Optional<Binding>> move(Binding from) {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /** Replaces the attributes of a local session. Does nothing if {@code session} no longer owns the JID. */
    CompletionStage<Void> update(String account, String resource, String session, byte[] attributes);

    /** Releases a full JID. Does nothing if {@code session} no longer owns it. */
    CompletionStage<Void> unbind(String account, String resource, String session);

    /**
     * Registers a connection of a component and makes it the active connection of its domain. Like {@link #bind}, it
     * completes when every reachable node has applied the entry.
     */
    CompletionStage<ComponentConnectionEntry> attach(String domain, String connection);

    CompletionStage<Void> detach(String domain, String connection);

    /** Like {@link #detach}, with the cause {@link Cause#INTERRUPTED}. */
    CompletionStage<Void> interrupt(String domain, String connection);

    @Nullable
    Binding binding(String account, String resource);

    /** Returns all bindings of an account, oldest first. */
    List<Binding> bindings(String account);

    /** Returns the sessions that await resumption on this node. Scans the whole directory. */
    default List<Binding> waiting() {
        return List.of();
    }

    /** Returns the sessions of the whole cluster that match a filter. Scans the whole directory. */
    default List<Binding> matching(Predicate<Binding> filter) {
        return List.of();
    }

    /** The active connection of a component, or null when there is none. */
    @Nullable
    ComponentConnectionEntry active(String domain);

    /** All connections of a component, newest (active) first. */
    List<ComponentConnectionEntry> attachments(String domain);

    /** Returns the components that have lost their last connection, with its cause, in the part of the log that this process has applied. */
    default Map<String, Cause> disconnectedComponents() {
        return Map.of();
    }

    /** Returns the log index that this view has applied. A binding with a higher {@link Binding#index} is newer. */
    long appliedIndex();

    /** Number of bindings in the whole cluster. */
    int size();

    ListenerRegistration listen(Listener listener);
}
