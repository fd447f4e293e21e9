package org.trestle.cluster.node;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.trestle.cluster.api.ListenerRegistration;

/**
 * Tracks whether this node serves clients, also while it switches clusters. Listeners receive each change once, in
 * order, on one event loop.
 */
final class NodeAvailabilityTracker {
    private final Executor loop;
    private final List<Consumer<Boolean>> listeners = new ArrayList<>();
    private volatile boolean serving;
    private boolean leased;
    private boolean refusing;
    private boolean awaitingCluster;

    NodeAvailabilityTracker(Executor loop) {
        this.loop = loop;
    }

    boolean serving() {
        return serving;
    }

    /** Updates the state and notifies the listeners. Must be called on the listeners' event loop. */
    void set(boolean hasLease) {
        leased = hasLease;
        boolean nowServing = hasLease && !refusing && !awaitingCluster;
        if (nowServing != serving) {
            serving = nowServing;
            List.copyOf(listeners).forEach(listener -> listener.accept(nowServing));
        }
    }

    /** Sets whether the node stays out of service even while it has a lease. */
    void refuse(boolean on) {
        loop.execute(() -> {
            refusing = on;
            set(leased);
        });
    }

    /** Sets whether the {@link FormationGate} keeps the node out of service. */
    void awaitCluster(boolean on) {
        loop.execute(() -> {
            awaitingCluster = on;
            set(leased);
        });
    }

    ListenerRegistration listen(Consumer<Boolean> listener) {
        loop.execute(() -> {
            listeners.add(listener);
            listener.accept(serving);
        });
        return () -> loop.execute(() -> listeners.remove(listener));
    }
}
