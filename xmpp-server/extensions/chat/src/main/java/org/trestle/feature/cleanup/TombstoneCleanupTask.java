package org.trestle.feature.cleanup;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.ClusterTask;
import org.trestle.feature.muc.maintenance.AffiliationCleaner;
import org.trestle.feature.pubsub.store.DeletedAccountPubSubCleaner;
import org.trestle.feature.pubsub.store.PubSubStore;
import org.trestle.feature.roster.SubscriptionCleaner;
import org.trestle.feature.spam.CorrespondentCleaner;
import org.trestle.feature.upload.catalog.DeletedAccountUploads;
import org.trestle.store.Store;
import org.trestle.xmpp.policy.BridgeGuestStore;
import org.trestle.xmpp.policy.OpenedAddressStore;

/**
 * Removes the remaining data of deleted accounts and call bridges (see {@link DeletedAccountTombstones}) in the background, whether
 * or not XMPP is enabled on this node. Thread-safe.
 */
public final class TombstoneCleanupTask implements AutoCloseable {

    private final Cluster cluster;
    private final Executor executor;
    private final ClusterTask task;
    private final AffiliationCleaner affiliations;
    private final DeletedAccountTombstones names;
    private final List<ListenerRegistration> subscriptions;

    /**
     * @param executor reads all rooms and rosters, so it must not be an event loop
     * @param spaces removes the accounts from the spaces of calls
     */
    public TombstoneCleanupTask(
            Cluster cluster,
            Store store,
            Timers timers,
            Executor executor,
            MeterRegistry registry,
            DeletedAccountTombstones.Cleaner spaces) {
        this.cluster = cluster;
        this.executor = executor;
        Tables tables = cluster.tables();
        this.affiliations = new AffiliationCleaner(tables, executor);
        this.names = new DeletedAccountTombstones(
                tables,
                executor,
                List.of(
                        (keys, deleted) -> affiliations.removeDeleted(deleted),
                        spaces,
                        (keys, deleted) -> new BridgeGuestStore(cluster).expireGuestsOf(deleted),
                        (keys, deleted) -> new OpenedAddressStore(tables).closeDeleted(deleted),
                        new CorrespondentCleaner(tables, executor),
                        new SubscriptionCleaner(tables, executor)::removeDeleted,
                        new DeletedAccountPubSubCleaner(new PubSubStore(cluster, store, timers), executor),
                        new StoredDataCleaner(tables, store),
                        new DeletedAccountUploads(tables)));
        this.task = new ClusterTask(
                cluster,
                timers,
                new BackgroundTaskHealth("deleted-account-cleanup", registry),
                this::hasWork,
                this::clean);
        this.subscriptions = List.of(
                tables.watch(DeletedAccountTombstones.TABLE, (before, after) -> task.request(Duration.ZERO)),
                tables.watch(DeletedAccountTombstones.MIGRATIONS, (before, after) -> task.request(Duration.ZERO)),
                cluster.onServing(serving -> task.request(Duration.ZERO)));
    }

    /**
     * Returns the tombstones of deleted accounts and call bridges. They must be checked whenever an account or a call
     * bridge is created.
     */
    public DeletedAccountTombstones names() {
        return names;
    }

    private boolean hasWork() {
        return cluster.tables().image().size(DeletedAccountTombstones.TABLE) > 0 || !names.isTracked();
    }

    private CompletionStage<Boolean> clean() {
        return CompletableFuture.supplyAsync(names::cleanAll, executor)
                .thenCompose(cleaned -> cleaned)
                .thenComposeAsync(cleaned -> removeOrphans(), executor)
                .thenApply(done -> false);
    }

    /**
     * Removes the room affiliations of accounts and call bridges that were deleted under an earlier release. Such
     * releases wrote no tombstones, so the regular cleanup does not find these affiliations. This runs once.
     */
    private CompletionStage<Void> removeOrphans() {
        if (names.isTracked()) {
            return CompletableFuture.completedFuture(null);
        }
        Change marker = Change.of()
                .put(DeletedAccountTombstones.MIGRATIONS, DeletedAccountTombstones.TRACKED, new byte[0])
                .build();
        return affiliations
                .removeDeleted(jid -> !names.isTracked() && names.isOrphaned(jid))
                .thenCompose(done -> cluster.tables().commit(marker))
                .thenAccept(outcome -> {});
    }

    @Override
    public void close() {
        task.close();
        subscriptions.forEach(ListenerRegistration::close);
    }
}
