package org.trestle.node;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.admin.capability.Capability;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.operations.store.StoreCommands;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.Store;
import org.trestle.store.StoreListener;
import org.trestle.store.StoreWrite;
import org.trestle.store.replica.CommittedStoreWriteDispatcher;
import org.trestle.store.replica.ReplicatedStore;

/** The empty stores of the two members of a {@link FakeNode}. */
final class FakeStore {
    private FakeStore() {}

    static StoreCommands commands(Cluster first, Cluster second) {
        store(second);
        return new StoreCommands(first, store(first), () -> 0, Capability.dependentDataOf(Capabilities.declarations()));
    }

    /** Returns a store that has no records. It cannot be written. */
    static Store empty() {
        return new Store() {

            @Override
            public StoreWrite write() {
                throw new UnsupportedOperationException();
            }

            @Override
            public CompletionStage<ArchivePage> query(ArchiveQuery query) {
                return CompletableFuture.completedFuture(new ArchivePage(List.of(), true, 0));
            }

            @Override
            public CompletionStage<KeyValueQueryResult> read(KeyValueQuery query) {
                return CompletableFuture.completedFuture(new KeyValueQueryResult(query.owner(), 0, 0, List.of(), true));
            }

            @Override
            public ListenerRegistration listen(StoreListener listener) {
                return () -> {};
            }
        };
    }

    static ReplicatedStore store(Cluster cluster) {
        return new ReplicatedStore(
                new CommittedStoreWriteDispatcher(null), cluster, new FrozenTimers(), new SimpleMeterRegistry());
    }
}
