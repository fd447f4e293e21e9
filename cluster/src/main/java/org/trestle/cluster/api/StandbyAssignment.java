package org.trestle.cluster.api;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Assigns the standby node that takes over this node's sessions if it is lost. This node replicates its sessions to the
 * standby and {@linkplain #confirmStandby confirms} it once the initial replication is complete. Without a standby, sessions
 * end with their node. Thread-safe.
 */
public interface StandbyAssignment {

    /**
     * A standby node and its current epoch. When the standby starts a new epoch, all sessions must be replicated to it
     * again.
     */
    record Standby(NodeId node, long epoch) {}

    /** Never assigns a standby. */
    StandbyAssignment NONE = new StandbyAssignment() {
        @Override
        public ListenerRegistration onStandbyChange(Consumer<@Nullable Standby> listener) {
            listener.accept(null);
            return () -> {};
        }

        @Override
        public List<Standby> majority() {
            return List.of();
        }

        @Override
        public CompletionStage<Void> confirmStandby(Standby standby) {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletionStage<Void> setAcceptsReplicas(boolean now) {
            return CompletableFuture.completedFuture(null);
        }
    };

    /**
     * Passes the designated standby to {@code listener}, or null if there is no candidate: immediately, and then for
     * every change, in order. The listener must not block. A previous standby that still accepts
     * replicas stays on record until the next one is confirmed, so its replicas must be kept current until then.
     */
    ListenerRegistration onStandbyChange(Consumer<@Nullable Standby> listener);

    /**
     * Returns the nodes that form a majority together with this node, for state that must survive the loss of any
     * minority: the designated standby, followed by other members that accept replicas. The list is shorter if too few
     * members do.
     */
    List<Standby> majority();

    /** Returns the standby that a node has confirmed last, or null if it has none. */
    default @Nullable NodeId standbyOf(NodeId node) {
        return null;
    }

    /** Returns the standby that a node has when the replicas are spread evenly, or null if there is no candidate. */
    default @Nullable NodeId preferredStandbyOf(NodeId node) {
        return null;
    }

    /** Designates this node's preferred standby, provided that the current one is confirmed. */
    default void rebalance() {}

    /** Returns whether a node is up and willing to be a standby. */
    default boolean acceptsReplicas(NodeId node) {
        return false;
    }

    /** Returns the log index at which a node's epoch has begun, or 0 if the node is not up according to the log. */
    default long epochOf(NodeId node) {
        return 0;
    }

    /** Records that the standby has a complete replica. Completes when that is committed. */
    CompletionStage<Void> confirmStandby(Standby standby);

    /**
     * Announces whether this node is willing, in its current epoch, to be a standby and store the session replicas of
     * other nodes. A node is chosen as a standby only after it has announced its willingness.
     */
    CompletionStage<Void> setAcceptsReplicas(boolean now);

    /**
     * Returns whether this node can stop without leaving any session unreplicated. That is the case when every node has
     * finished replicating its sessions to a standby other than this node. A node whose only possible standby is this
     * node is ignored.
     */
    default boolean isDispensable() {
        return true;
    }
}
