package org.trestle.store.postgres;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Tables;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.StoreException;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.replica.ExternalArchiveStorage;
import org.trestle.store.replica.LimitExcess;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.sqlite.StorageUsageTotals;

/**
 * Keeps the message archives in PostgreSQL, so that the nodes can evict old records from their disks. The leader
 * continuously copies store operations to the database and evicts old records. Every node checks the database
 * periodically. Before a node queries the database, it copies any operations that are missing there, so the query sees
 * every write that the node has applied. If no database is configured, no threads run and no driver is loaded.
 * Thread-safe.
 */
public final class PostgresArchiveStorage implements ExternalArchiveStorage, AutoCloseable {
    /**
     * How long a record must have been in PostgreSQL before the nodes may evict it. This gives PostgreSQL's own
     * replicas time to receive it.
     */
    static final Duration SETTLING_TIME = Duration.ofMinutes(1);

    private static final Logger LOG = LoggerFactory.getLogger(PostgresArchiveStorage.class);
    private static final Duration TICK = Duration.ofMillis(250);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);
    private static final Duration CLEANUP_INTERVAL = Duration.ofSeconds(30);
    private static final int MAX_QUEUED_QUERIES = 256;
    private static final int MAX_BATCHES_BEFORE_QUERY = 10;

    private final ReplicatedStore store;
    private final Cluster cluster;
    private final Tables tables;
    private final Timers timers;
    private final ArchiveShipper shipper;
    private final Counter queries;
    private final ExecutorService background = BoundedExecutors.create("postgres-shipper", 1, MAX_QUEUED_QUERIES);
    private final ExecutorService readers =
            BoundedExecutors.create("postgres-query", PostgresDatabase.MAX_CONNECTIONS - 1, MAX_QUEUED_QUERIES);
    private final AtomicBoolean running = new AtomicBoolean();
    private final ListenerRegistration changes;
    private final Object poolLock = new Object();
    private @Nullable PostgresDatabase pool;

    /** The latest failure of the database, or null if it has worked since. */
    private final AtomicReference<@Nullable Exception> lastFailure = new AtomicReference<>();

    /**
     * The sequence number of the last store operation that this node has seen in PostgreSQL, or -1 before its first
     * check.
     */
    private volatile long shipped = -1;

    // These fields are confined to the background thread.
    private @Nullable PostgresSettings current;
    private long nextCheckNanos;
    private long nextCleanupNanos;
    private long settled;
    private long settling;
    private long settlingSinceNanos;

    public PostgresArchiveStorage(ReplicatedStore store, Cluster cluster, Timers timers, MeterRegistry registry) {
        this.store = store;
        this.cluster = cluster;
        this.tables = cluster.tables();
        this.timers = timers;
        this.shipper = new ArchiveShipper(store, tables);
        this.queries = Counter.builder("store.postgres.queries").register(registry);
        Gauge.builder("store.postgres.backlog", this, PostgresArchiveStorage::backlog)
                .register(registry);
        this.changes = tables.watch(PostgresSettings.TABLE, (before, after) -> start());
        store.useTier(this);
        start();
    }

    /** Returns why this node cannot use the configured database, or null if it can or none is configured. */
    public @Nullable String problem() {
        Exception failure = lastFailure.get();
        return failure != null && isConfigured() ? PostgresDatabase.describe(failure) : null;
    }

    private boolean isConfigured() {
        return tables.get(PostgresSettings.TABLE, PostgresSettings.KEY) != null;
    }

    /** Returns the number of store operations not yet copied to PostgreSQL, according to this node's latest check. */
    public long backlog() {
        LatestStoreWritePosition head = store.head();
        return head == null || !isConfigured() ? 0 : Math.max(0, head.sequence() - Math.max(0, shipped));
    }

    @Override
    public long evictedThrough() {
        return ArchiveEvictionWatermark.of(tables).sequence();
    }

    @Override
    public boolean needsDeletions() {
        return isConfigured() && (lastFailure.get() != null || shipped < 0);
    }

    private PostgresDatabase database() throws SQLException {
        synchronized (poolLock) {
            PostgresSettings settings = PostgresSettings.of(tables);
            if (settings == null || background.isShutdown()) {
                throw new SQLException("no database is configured");
            }
            PostgresDatabase open = pool;
            if (open == null || !open.location().equals(settings.location())) {
                closePool();
                open = new PostgresDatabase(settings.location());
                pool = open;
            }
            return open;
        }
    }

    private void closePool() {
        synchronized (poolLock) {
            if (pool != null) {
                pool.close();
                pool = null;
            }
        }
    }

    private void start() {
        if (isConfigured() && running.compareAndSet(false, true)) {
            submitStep();
        }
    }

    private void submitStep() {
        try {
            background.execute(this::step);
        } catch (RejectedExecutionException stopping) {
            LOG.debug("shipping to PostgreSQL has stopped with the node");
        }
    }

    private void step() {
        PostgresSettings settings = PostgresSettings.of(tables);
        long started = timers.nanos();
        if (!Objects.equals(settings, current)) {
            current = settings;
            shipped = -1;
            settled = settling = 0;
            nextCheckNanos = nextCleanupNanos = settlingSinceNanos = started;
        }
        if (settings == null) {
            closePool();
            lastFailure.set(null);
            running.set(false);
            start();
            return;
        }
        Duration pause = TICK;
        try {
            if (cluster.serving() && work(settings, started)) {
                // More work is waiting, so pause only for half as long as this step took. Background work then takes at
                // most two thirds of the time, and leaves the rest for clients' requests.
                pause = Duration.ofNanos((timers.nanos() - started) / 2);
            }
        } catch (StoreException incomplete) {
            // This node's store is incomplete, or the node has no quorum. Both have their own alarms, so just retry
            // later.
            pause = RETRY_INTERVAL;
        } catch (SQLException | RuntimeException failure) {
            failed(failure);
            pause = RETRY_INTERVAL;
        }
        timers.after(pause, this::submitStep);
    }

    /** Records a failure of the background work or of a query. Thread-safe. */
    void failed(Exception failure) {
        if (PostgresDatabase.isBusy(failure)) {
            return;
        }
        if (lastFailure.getAndSet(failure) == null && !background.isShutdown()) {
            LOG.warn(
                    "PostgreSQL is unavailable; the nodes keep all new messages until it is back: {}",
                    PostgresDatabase.describe(failure));
        }
    }

    /**
     * Runs one round of the background work: checking the database, copying operations to it, and evicting old records.
     * Returns whether more work is waiting.
     */
    private boolean work(PostgresSettings settings, long now) throws SQLException {
        LatestStoreWritePosition head = store.head();
        boolean leads = cluster.status().role() == NodeRole.LEADER;
        boolean cleanupDue = leads && now - nextCleanupNanos >= 0;
        Exception failure = lastFailure.get();
        if (failure != null || cleanupDue || now - nextCheckNanos >= 0) {
            nextCheckNanos = now + CHECK_INTERVAL.toNanos();
            check(head);
        }
        // Normally only the leader copies operations to the database. After a failure every node does, because only a
        // successful write proves that the database works again.
        if (head != null && shipped < head.sequence() && (leads || failure != null)) {
            shipped = shipper.shipBatch(database(), head, PostgresDatabase.DELETION_TIMEOUT);
        }
        // A query may have recorded a newer failure during this round. Only the next round can show that it is over.
        if (failure != null && lastFailure.compareAndSet(failure, null)) {
            LOG.info("PostgreSQL is available again");
        }
        if (head == null || !leads) {
            return false;
        }
        boolean behind = shipped < head.sequence();
        if (now - settlingSinceNanos >= SETTLING_TIME.toNanos() || shipped < settling) {
            settled = Math.min(settling, shipped);
            settling = shipped;
            settlingSinceNanos = now;
        }
        if (cleanupDue) {
            // Enforce the archive quotas only when PostgreSQL has received all store operations. Until then, some
            // deletions may not have reached it, so it may report archive sizes that are too high.
            boolean more = !behind && shipper.enforceLimits(database());
            more |= shipper.evict(
                    settings,
                    timers.confirmedNow()
                            .minus(Duration.ofDays(settings.keepDays()))
                            .toEpochMilli(),
                    Math.min(settled, shipped));
            nextCleanupNanos = more ? now : now + CLEANUP_INTERVAL.toNanos();
            return more || behind;
        }
        return behind;
    }

    private void check(@Nullable LatestStoreWritePosition head) throws SQLException {
        shipped = database()
                .transaction(sql ->
                        head == null ? ShippingProgress.read(sql, false).shipped() : shipper.shipped(sql, head, false));
    }

    @Override
    public CompletionStage<ArchivePage> query(
            ArchiveQuery query, Function<ArchiveQuery, CompletionStage<ArchivePage>> local) {
        return LocalArchiveQueryResolver.answer(
                        query, local, () -> ArchiveEvictionWatermark.of(tables).time())
                .thenCompose(page -> page.isPresent()
                        ? CompletableFuture.completedFuture(page.get())
                        : read(reader -> reader.query(query)));
    }

    @Override
    public CompletionStage<List<ArchiveIdentifier>> archivesAfter(
            ArchiveIdentifier after, int max, List<ArchiveIdentifier> local) {
        return ArchiveEvictionWatermark.of(tables).time() == 0
                ? CompletableFuture.completedFuture(local)
                : read(reader -> reader.archivesAfter(after, max));
    }

    @Override
    public CompletionStage<StorageUsageTotals> totals(@Nullable String owner, StorageUsageTotals local) {
        return ArchiveEvictionWatermark.of(tables).time() == 0
                ? CompletableFuture.completedFuture(local)
                : read(reader -> reader.totals(owner, local));
    }

    @Override
    public CompletionStage<LimitExcess> excess(long before, long maxArchiveBytes, LimitExcess local) {
        return ArchiveEvictionWatermark.of(tables).time() == 0
                ? CompletableFuture.completedFuture(local)
                : read(reader -> reader.excess(before, maxArchiveBytes));
    }

    private interface Read<T> {
        T from(PostgresReader reader) throws SQLException;
    }

    /** Runs a read against PostgreSQL on a reader thread. Fails immediately while the database is known to be down. */
    private <T> CompletionStage<T> read(Read<T> read) {
        LatestStoreWritePosition head = store.head();
        try {
            return lastFailure.get() != null || head == null
                    ? CompletableFuture.failedFuture(unavailable())
                    : CompletableFuture.supplyAsync(() -> readNow(head, read), readers);
        } catch (RejectedExecutionException busy) {
            return CompletableFuture.failedFuture(unavailable());
        }
    }

    private <T> T readNow(LatestStoreWritePosition head, Read<T> read) {
        try {
            for (int batches = 0; batches <= MAX_BATCHES_BEFORE_QUERY && lastFailure.get() == null; batches++) {
                Optional<T> result = database().transaction(sql -> {
                    // The statement timeout is shorter than the socket timeout, so that a slow query is cancelled and
                    // not mistaken for an outage.
                    sql.update(
                            "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL statement_timeout = '10s'");
                    return shipper.shipped(sql, head, false) < head.sequence()
                            ? Optional.<T>empty()
                            : Optional.of(read.from(new PostgresReader(sql, new RecordIds(head.seed()))));
                });
                if (result.isPresent()) {
                    queries.increment();
                    return result.get();
                }
                shipper.shipBatch(database(), head, PostgresDatabase.RESPONSE_TIMEOUT);
            }
        } catch (SQLException failure) {
            failed(failure);
        }
        throw unavailable();
    }

    private static StoreException unavailable() {
        return new StoreException(StoreException.Reason.UNAVAILABLE, "older messages are unavailable now; retry later");
    }

    @Override
    public void close() {
        changes.close();
        background.shutdownNow();
        readers.shutdownNow();
        closePool();
    }
}
