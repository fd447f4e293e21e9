package org.trestle.cluster.api;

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
        public Subscription onStandbyChange(Consumer<@Nullable Standby> listener) {
            listener.accept(null);
            return () -> {};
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
     * every change, in order, on the apply thread. The listener must not block.
     */
    Subscription onStandbyChange(Consumer<@Nullable Standby> listener);

    /** Records that the standby has a complete replica. Completes when that is committed. */
    CompletionStage<Void> confirmStandby(Standby standby);

    /**
     * Announces whether this node accepts replicas in its current epoch. A node is not chosen as a standby until it has
     * announced that.
     */
    CompletionStage<Void> setAcceptsReplicas(boolean now);

    /**
     * Returns whether this node can stop without leaving sessions unreplicated. That is the case if every node that
     * could have a standby other than this node has such a standby and has finished replicating its sessions to it.
     */
    default boolean isDispensable() {
        return true;
    }
}
