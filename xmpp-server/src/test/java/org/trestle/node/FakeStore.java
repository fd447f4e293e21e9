package org.trestle.node;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.store.StoreCommands;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.replica.StoreFeed;

/** The empty stores of the two members of a {@link FakeNode}. */
final class FakeStore {
    private FakeStore() {}

    static StoreCommands commands(Cluster first, Cluster second) {
        store(second);
        return new StoreCommands(first, store(first));
    }

    private static ReplicatedStore store(Cluster cluster) {
        return new ReplicatedStore(new StoreFeed(null), cluster, new FrozenTimers(), new SimpleMeterRegistry());
    }
}
