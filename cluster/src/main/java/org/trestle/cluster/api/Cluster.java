package org.trestle.cluster.api;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** A running member: the parts that the rest of the node uses. Any thread. */
public interface Cluster {
    /** From this {@link #level} on all members say what they have given to components. */
    int RECEIPTS = 3;

    /** From this one on an heir says that it is willing, outlasts its own epochs, and can be asked for a session more than once. */
    int LASTING_HEIRS = 4;

    /** From this feature level on, all members apply the same quotas to the replicated state and can hand sessions over. */
    int RESOURCE_LIMITS = 5;

    NodeId self();

    Tables tables();

    Directory directory();

    NodeBus bus();

    Questions questions();

    ClusterStatus status();

    /** Tells {@code witness} how it is now, before this returns, and what happens to the cluster from then on. */
    default Subscription observe(Witness witness) {
        return () -> {};
    }

    /** Who goes on with the sessions of this node when it is lost. */
    default Heirs heirs() {
        return Heirs.NONE;
    }

    /** What all members understand, whatever their releases: greater with each release that brings something new. */
    default int level() {
        return 1;
    }

    /** The fingerprint of the replicated state here, to compare nodes with; costs a pass over all of it. */
    StateFingerprint fingerprint();

    /** False from the moment the node fenced itself until it has a quorum again. One volatile read. */
    boolean serving();

    /**
     * Whether this node may act for its sessions at this moment, by its clock: also false when the process has stood still for longer
     * than its lease, and has not fenced itself yet. Others may have taken over by then.
     */
    default boolean mayAct() {
        return serving();
    }

    /**
     * Hands leadership over, and leaves it to the others while {@code on}: for a node that is about to be stopped. Completes when
     * another one has been asked to lead.
     */
    default CompletionStage<Void> standAside(boolean on) {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Told {@code false} when the node lost its quorum for the lease time or leaves, {@code true} when it serves (again);
     * called at once with the present value, then in order, never on an event loop's critical path: must not block.
     */
    Subscription onServing(Consumer<Boolean> listener);
}
