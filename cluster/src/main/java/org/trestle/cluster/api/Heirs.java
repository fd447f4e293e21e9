package org.trestle.cluster.api;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Which node goes on with the sessions of this one when it is lost: its heir, to which this node tells all that it takes. Once it
 * has been told everything it {@linkplain #inherits inherits}; without an heir sessions end with their node. Any thread.
 */
public interface Heirs {

    /** A node in one of its epochs: one that has started anew has to be told everything again. */
    record Heir(NodeId node, long epoch) {}

    /** Nobody ever inherits. */
    Heirs NONE = new Heirs() {
        @Override
        public Subscription follow(Consumer<@Nullable Heir> listener) {
            listener.accept(null);
            return () -> {};
        }

        @Override
        public CompletionStage<Void> inherits(Heir heir) {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletionStage<Void> willing(boolean now) {
            return CompletableFuture.completedFuture(null);
        }
    };

    /**
     * Tells {@code listener} who is to be the heir, or null when nobody can be: at once, and whenever it changes, in order, on the
     * thread that applies the log: must not block.
     */
    Subscription follow(Consumer<@Nullable Heir> listener);

    /** The heir knows everything. Completes when the cluster knows that. */
    CompletionStage<Void> inherits(Heir heir);

    /** Whether this node keeps what others tell it, in its present epoch: one that has not said so is nobody's heir. */
    CompletionStage<Void> willing(boolean now);

    /**
     * Whether this node can stop without leaving sessions unreplicated: every node that could have a standby other than
     * this node has one, and has finished replicating to it.
     */
    default boolean isDispensable() {
        return true;
    }
}
