package org.trestle.store.replica;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Tables;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.Store;
import org.trestle.store.StoreException;
import org.trestle.store.StoreListener;
import org.trestle.store.StoreReader;
import org.trestle.store.StoreRequester;
import org.trestle.store.StoreWrite;
import org.trestle.store.sqlite.DigestRange;
import org.trestle.store.sqlite.StorageUsageTotals;

/**
 * The {@link Store} implementation of one node. Writes go through the Raft log. Reads use this node's replica, or are
 * forwarded to another node while this replica is incomplete or has failed. Thread-safe.
 */
public final class ReplicatedStore implements Store, AutoCloseable {
    private final CommittedStoreWriteDispatcher feed;
    private final StoreWorker worker;
    private final Cluster cluster;
    private final Timers timers;
    private final FutureDateRepair dateRepair;
    private final StoreRpc rpc;
    private final StoreDiskSpaceGuard admission;
    private final StoreScrubber scrubber;
    private final PeerSalvage peerSalvage;
    private final StoreCatchUp catchUp;
    private final StoreMaintenance maintenance;
    private final StoreMeters meters;
    private final ListenerRegistration limitChanges;
    private final WriteQuotas quotas;
    private final ReadAccounting reads;
    private volatile ExternalArchiveStorage tier = ExternalArchiveStorage.NONE;

    /**
     * @param feed delivers the store operations from the Raft state machine; the caller must close it after it has
     *     closed the cluster
     */
    public ReplicatedStore(CommittedStoreWriteDispatcher feed, Cluster cluster, Timers timers, MeterRegistry registry) {
        this.feed = feed;
        this.worker = feed.worker;
        this.cluster = cluster;
        this.timers = timers;
        dateRepair = new FutureDateRepair(this, cluster, timers);
        rpc = new StoreRpc(cluster, worker);
        admission = new StoreDiskSpaceGuard(cluster, worker::health);
        scrubber = new StoreScrubber(cluster, this, worker, rpc, timers, registry);
        peerSalvage = new PeerSalvage(cluster, worker);
        catchUp = new StoreCatchUp(worker, rpc, scrubber, timers);
        meters = new StoreMeters(worker, registry);
        quotas = new WriteQuotas(this, timers, registry);
        reads = new ReadAccounting(this, timers, registry);
        maintenance = new StoreMaintenance(
                this, cluster, worker, admission, timers, new BackgroundTaskHealth("store-maintenance", registry));
        limitChanges = cluster.tables().watch(StoreLimits.TABLE, (before, after) -> maintenance.limitsChanged());
    }

    /** Starts the periodic maintenance and the scrub, and starts fetching any missed operations from other nodes. */
    public ReplicatedStore start() {
        worker.upgradeSchemaWhen(() -> cluster.level() >= Cluster.LEVEL_ORDERED_HANDOVER);
        worker.onHealthChanged(() -> {
            catchUp.start();
            scrubber.request();
        });
        scrubber.start();
        catchUp.start();
        maintenance.start();
        return this;
    }

    @Override
    public StoreWrite write() {
        return new ReplicatedStoreWrite(this);
    }

    /**
     * Starts a write of records from a backup. It is limited by this node's disk but not by the store's total limit,
     * because the cluster has accepted these records once already.
     */
    public StoreWrite restoreWrite() {
        return new ReplicatedStoreWrite(this).restoring();
    }

    @Override
    public ListenerRegistration listen(StoreListener listener) {
        return feed.listen(listener);
    }

    @Override
    public CompletionStage<ArchivePage> query(ArchiveQuery query) {
        return query(StoreRequester.SERVER, query);
    }

    CompletionStage<ArchivePage> query(StoreRequester requester, ArchiveQuery query) {
        return tier.query(query, part -> queryCopies(requester, part));
    }

    @Override
    public <T> CompletionStage<T> readFor(StoreRequester requester, Function<StoreReader, CompletionStage<T>> request) {
        return reads.run(requester, request);
    }

    /** Sets the external database that holds the archive records which were removed from the nodes' disks. */
    public void useTier(ExternalArchiveStorage external) {
        tier = external;
    }

    ExternalArchiveStorage tier() {
        return tier;
    }

    /** Returns the highest sequence number of a record that may have left the nodes' disks, or 0. */
    public long evictedThrough() {
        return tier.evictedThrough();
    }

    /** Returns the names of the archives after the given one, ordered by owner and name, including evicted ones. */
    public CompletionStage<List<ArchiveIdentifier>> archivesAfter(ArchiveIdentifier after, int max) {
        return locally(copy -> copy.completeEngine().archivesAfter(after, max), List.<ArchiveIdentifier>of())
                .thenCompose(local -> tier.archivesAfter(after, max, local));
    }

    /**
     * Returns the amount of data of one owner, or of all owners if {@code owner} is null. Records that exist only in
     * the external database are included.
     */
    public CompletionStage<StorageUsageTotals> totals(@Nullable String owner) {
        return locally(copy -> copy.completeEngine().totals(owner), StorageUsageTotals.NONE)
                .thenCompose(local -> tier.totals(owner, local));
    }

    /** Returns what these limits would delete, including records that exist only in the external database. */
    public CompletionStage<LimitExcess> excess(StoreLimits limits) {
        long before = retentionStart(limits);
        return locally(
                        copy -> new LimitExcess(
                                copy.completeEngine().deletionPlanner().countBefore(before),
                                copy.completeEngine().deletionPlanner().bytesAbove(limits.archiveBytes())),
                        LimitExcess.NONE)
                .thenCompose(local -> tier.excess(before, limits.archiveBytes(), local));
    }

    private CompletionStage<ArchivePage> queryCopies(StoreRequester requester, ArchiveQuery query) {
        LatestStoreWritePosition head = head();
        if (head != null) {
            return readAnywhere(
                    requester, head, copy -> copy.completeEngine().query(query), at -> rpc.query(at, query));
        }
        boolean namesRecord = query.afterId() != null
                || query.beforeId() != null
                || query.pageAfter() != null
                || query.pageBefore() != null
                || !query.ids().isEmpty();
        return namesRecord
                ? CompletableFuture.failedFuture(StoreException.unknownId())
                : CompletableFuture.completedFuture(new ArchivePage(List.of(), true, 0));
    }

    @Override
    public CompletionStage<KeyValueQueryResult> read(KeyValueQuery query) {
        return read(StoreRequester.SERVER, query);
    }

    CompletionStage<KeyValueQueryResult> read(StoreRequester requester, KeyValueQuery query) {
        // Read the version of the owner's records before the position of the last applied operation. The read waits for
        // that position, so the returned records are at least as new as the version that is returned with them.
        long version = OptimisticLockVersions.current(cluster.tables(), query.owner());
        LatestStoreWritePosition head = head();
        if (head == null) {
            return CompletableFuture.completedFuture(
                    new KeyValueQueryResult(query.owner(), version, 0, List.of(), true));
        }
        return readAnywhere(requester, head, copy -> copy.completeEngine().read(query), at -> rpc.read(at, query))
                .thenApply(page -> new KeyValueQueryResult(
                        page.owner(), version, page.ownerBytes(), page.records(), page.complete()));
    }

    private <T> CompletionStage<T> readAnywhere(
            StoreRequester requester,
            LatestStoreWritePosition head,
            StoreTask<T> local,
            Function<LatestStoreWritePosition, CompletionStage<T>> remote) {
        return meters.timeRead(
                worker.submit(requester, head.history(), head.sequence(), local).exceptionallyCompose(failure -> {
                    // Forward the failed read to another node, unless it was abandoned. If the record does not exist,
                    // another node would give the same answer, and if this node's replica is complete but overloaded,
                    // forwarding would spread the overload.
                    if (StoreRpc.isNotFound(failure)
                            || requester.abandoned().getAsBoolean()
                            || (worker.health().isComplete() && worker.isBusy())) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    meters.forwarded();
                    return remote.apply(head);
                }));
    }

    /**
     * Runs a task on this node's own replica, once the replica has every operation that this node has applied from the
     * Raft log. If the cluster has never stored anything, completes with {@code empty} instead.
     */
    public <T> CompletionStage<T> locally(StoreTask<T> task, T empty) {
        LatestStoreWritePosition head = head();
        return head == null
                ? CompletableFuture.completedFuture(empty)
                : worker.submit(head.history(), head.sequence(), task);
    }

    /**
     * Returns the position of the last store operation that this node has applied from the Raft log, or null if the
     * cluster has never stored anything.
     */
    public @Nullable LatestStoreWritePosition head() {
        return LatestStoreWritePosition.of(
                cluster.tables().get(LatestStoreWritePosition.TABLE, LatestStoreWritePosition.KEY));
    }

    public StoreHealth health() {
        return worker.health();
    }

    /** Asks a member for the health of its replica of the store. Fails if the member is unreachable or has no store. */
    public CompletionStage<StoreHealth> health(NodeId member) {
        return member.equals(cluster.self()) ? CompletableFuture.completedFuture(health()) : rpc.health(member, head());
    }

    /**
     * Returns whether this node's replica is incomplete or damaged, and no reachable node can supply the missing data.
     */
    public boolean isStalled() {
        return catchUp.isStalled();
    }

    /** Returns whether a majority of the members has room for more data. */
    public boolean admits() {
        return admission.admits();
    }

    public StoreLimits limits() {
        return admission.limits();
    }

    /** Returns the time before which records have expired under these limits, in milliseconds since 1970. */
    public long retentionStart(StoreLimits limits) {
        return limits.retentionStart(timers.now());
    }

    /** Returns the time by which records are deleted. It does not follow an unconfirmed jump. */
    public Instant expiryTime() {
        return timers.confirmedNow();
    }

    public FutureDateRepair dateRepair() {
        return dateRepair;
    }

    /**
     * Reads this node's whole replica at full speed, and compares its digests with the other members, which check their
     * files and indexes too. Each member that finds damage on the way begins its repair.
     * Blocks, and throws {@link StoreException} if the replica is incomplete.
     *
     * @param step runs after each step of a few milliseconds, for example to report progress
     */
    public StoreVerification verify(Runnable step) {
        LatestStoreWritePosition head = head();
        return head == null ? StoreVerification.EMPTY : scrubber.verify(head.history(), true, step);
    }

    /**
     * Returns true if the other members confirm that this node's replica has all records, which takes a fraction of the time of
     * {@link #verify}. False proves nothing, and a single node always gets it. Blocks.
     */
    public boolean isConfirmedByPeers() {
        LatestStoreWritePosition head = head();
        return head != null && scrubber.pass(head.history(), () -> {}).isConfirmedByPeers();
    }

    /** Like {@link #verify}, but compares only the numbers of records in each archive and profile, which is quick. */
    public StoreVerification compareCounters() {
        LatestStoreWritePosition head = head();
        return head == null
                ? StoreVerification.EMPTY
                : scrubber.pass(head.history(), () -> {}).compareCounters();
    }

    /**
     * Throws {@link StoreException} if this node's replica is damaged in a range of sequence numbers, or lacks records
     * there that another member has. Blocks.
     */
    public void requireIntact(LatestStoreWritePosition head, long after, long through) {
        if (scrubber.pass(head.history(), () -> {}).lacksRecords(new DigestRange.Records(after, through))) {
            scrubber.request();
            throw new StoreException(
                    StoreException.Reason.UNAVAILABLE, "the store of this node lacks records that another member has");
        }
    }

    /**
     * Copies this node's replica of the store again from the other nodes, and keeps the old file until the new one has
     * been verified. If no other node has a complete replica, it fails and changes nothing.
     */
    public CompletionStage<Boolean> rebuild() {
        LatestStoreWritePosition head = head();
        return head == null ? CompletableFuture.completedFuture(false) : catchUp.rebuild(head, false);
    }

    /**
     * Collects the records that this node and the other running members can still read. Fails if one of them does not
     * supply all of its rows. It deletes nothing, and can be repeated.
     */
    public CompletionStage<Boolean> salvage() {
        LatestStoreWritePosition head = head();
        return locally(LocalStoreReplica::salvage, false)
                .thenCompose(needed -> needed && head != null
                        ? scrubber.inBackground(() -> peerSalvage.collect(head.history(), rpc.peers()))
                                .thenApply(collected -> true)
                        : CompletableFuture.completedFuture(false));
    }

    /**
     * Marks the result of {@link #salvage} as complete. The other members then replace their copies with it, so all other
     * records are lost.
     */
    public CompletionStage<SalvageResult> acceptLoss() {
        return locally(LocalStoreReplica::acceptLoss, new SalvageResult(StorageUsageTotals.NONE, null));
    }

    Tables tables() {
        return cluster.tables();
    }

    WriteQuotas quotas() {
        return quotas;
    }

    public long now() {
        return Math.max(0, timers.recordTime().toEpochMilli());
    }

    StoreException refused(StoreException.Reason reason, String message) {
        meters.refused(reason);
        return new StoreException(reason, message);
    }

    @Override
    public void close() {
        limitChanges.close();
        maintenance.close();
        catchUp.close();
        scrubber.close();
        admission.close();
    }
}
