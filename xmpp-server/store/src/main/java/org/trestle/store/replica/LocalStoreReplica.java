package org.trestle.store.replica;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.store.StoreException;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.SequencedOperation;
import org.trestle.store.sqlite.ContentInspector.Depth;
import org.trestle.store.sqlite.DigestRange;
import org.trestle.store.sqlite.OperationBatch;
import org.trestle.store.sqlite.SalvageBaseline;
import org.trestle.store.sqlite.SequenceGap;
import org.trestle.store.sqlite.SqliteEngine;
import org.trestle.store.sqlite.StoreSalvage;

/**
 * This node's replica of the store: the open SQLite file, its commits, and recovery from write failures. The operations
 * since the last commit are kept in memory, so that they can be applied again after a failed write. Confined to the
 * store's thread.
 */
public final class LocalStoreReplica {
    private static final Logger LOG = LoggerFactory.getLogger(LocalStoreReplica.class);

    /**
     * The interval between SQLite commits. Each commit rewrites every changed index page, so infrequent commits cost
     * less per record.
     */
    private static final long COMMIT_INTERVAL_NANOS = Duration.ofSeconds(15).toNanos();

    /** The interval after a deletion, because only a commit removes the deleted content from the disk. */
    private static final long DELETION_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

    private static final long MAX_UNCOMMITTED_BYTES = 6 << 20;
    /** The limit after {@link #expectBulkWrites}. */
    private static final long MAX_UNCOMMITTED_BULK_BYTES = 24 << 20;

    private static final long RETRY_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();
    private static final int OPERATION_OVERHEAD_BYTES = 64;
    private static final int MAX_PROBED_DIGESTS = 64;
    private static final int TRANSFER_BATCH_BYTES = 1 << 20;

    /** An action that changes the file. */
    private interface Write {
        void run() throws IOException, SQLException;
    }

    private final StoreFiles files;
    private final ReplicaCondition condition = new ReplicaCondition();
    private final Map<Long, ReplicaDigest> probed = BoundedMap.fifo(MAX_PROBED_DIGESTS);
    private final List<SequencedOperation> uncommitted = new ArrayList<>();
    private long uncommittedBytes;
    private boolean isBulk;
    private long lastCommit = System.nanoTime();
    private long lastAttempt;
    private @Nullable LatestStoreWritePosition head;
    private @Nullable SqliteEngine engine;
    private @Nullable String failure;

    /** The expected content during a salvage, which lasts across repeated commands. Null if it is unknown. */
    private @Nullable SalvageBaseline baseline;

    LocalStoreReplica(StoreFiles files) {
        this.files = files;
    }

    /**
     * Returns the SQLite engine for reading, even if it is still catching up. Throws {@link StoreException} if the
     * store has failed.
     */
    public SqliteEngine engine() {
        if (engine == null) {
            throw new StoreException(StoreException.Reason.UNAVAILABLE, "the store of this node has failed");
        }
        engine.setDamaged(isDamaged());
        return engine;
    }

    /**
     * Returns the SQLite engine for reading. Throws {@link StoreException} if the store has failed or is still catching
     * up.
     */
    public SqliteEngine completeEngine() {
        if (!engine().isComplete()) {
            throw new StoreException(StoreException.Reason.UNAVAILABLE, "the store of this node is catching up");
        }
        return engine();
    }

    ReplicaCondition condition() {
        return condition;
    }

    private boolean isDamaged() {
        return condition.damage() != null;
    }

    /**
     * Runs a task. If one of its statements fails, SQLite may have rolled back the open transaction, so the file is
     * opened again and the uncommitted operations are repeated.
     */
    <T> T run(StoreTask<T> task) throws IOException, SQLException {
        try {
            return task.run(this);
        } catch (SQLException cause) {
            condition.failed(cause);
            throw cause;
        } finally {
            if (engine != null && engine.hasFailed()) {
                closeEngine();
                reopen();
                maintain();
            }
        }
    }

    /** Computes the digest of a range. Throws {@link StoreException} while operations are missing. */
    ReplicaDigest digest(DigestRange range, Depth depth) throws SQLException {
        SqliteEngine open = engine();
        if (!open.hasAllOperations()) {
            throw new StoreException(StoreException.Reason.UNAVAILABLE, "the store of this node is catching up");
        }
        return new ReplicaDigest(open.content().digest(range, depth), open.head(), open.isComplete(), isDamaged());
    }

    /** Returns the digest that was computed for a {@link DigestProbe}. Throws {@link StoreException} if there is none. */
    ReplicaDigest probedDigest(long id) {
        ReplicaDigest digest = probed.remove(id);
        if (digest == null) {
            throw new StoreException(StoreException.Reason.UNAVAILABLE, "the digest was not computed");
        }
        return digest;
    }

    boolean hasFailed() {
        return failure != null;
    }

    /**
     * Records {@code received} as the latest store operation that this node has received from the Raft log, and opens
     * the matching SQLite file if it is not open. After a failure, opening is retried at most once a second.
     */
    void follow(LatestStoreWritePosition received) {
        if (head != null && head.history() != received.history()) {
            release();
        }
        head = received;
        if (engine == null && (failure == null || System.nanoTime() - lastAttempt >= RETRY_INTERVAL_NANOS)) {
            reopen();
        }
    }

    /**
     * Closes the SQLite file and discards all in-memory state. Called when the node switches to another Raft log, as it
     * does when it joins another cluster.
     */
    void release() {
        close();
        head = null;
        uncommitted.clear();
        uncommittedBytes = 0;
        failure = null;
        baseline = null;
        condition.reset();
    }

    /** Opens the closed file, and repeats the uncommitted operations. */
    void reopen() {
        boolean opened = attempt(() -> {
            engine = files.open(head());
            for (SequencedOperation operation : uncommitted) {
                store(operation);
            }
            commitNow();
        });
        if (opened && failure != null) {
            LOG.info("the store can be written again");
            failure = null;
        }
    }

    /**
     * Applies an operation from the Raft log. While the file is closed after a failure, the operation is only buffered,
     * and is applied when the file is reopened.
     */
    void apply(SequencedOperation operation) {
        uncommitted.add(operation);
        uncommittedBytes += operation.body().length + OPERATION_OVERHEAD_BYTES;
        if (engine != null) {
            attempt(() -> store(operation));
        }
        // A replayed probe is skipped, because the file is already past its position.
        if (engine != null && engine.head() == operation.sequence() && DigestProbe.matches(operation.body())) {
            answer(DigestProbe.decode(operation.body()));
        }
    }

    private void answer(DigestProbe probe) {
        try {
            probed.put(probe.id(), run(copy -> digest(probe.range(), Depth.RECORDS_AND_INDEXES)));
        } catch (IOException | SQLException | RuntimeException cause) {
            LOG.debug("cannot compute a digest", cause);
        }
    }

    private void store(SequencedOperation operation) throws IOException, SQLException {
        if (OperationCodec.isClear(operation.body()) && engine().lacks(operation.sequence())) {
            clear(operation);
        } else {
            engine().apply(operation);
        }
    }

    /**
     * Applies a Clear operation, which deletes all data, by replacing the SQLite file with an empty one. The old file
     * may already have contained operations that follow the Clear. These are marked as missed, so that they are fetched
     * again from another node.
     */
    private void clear(SequencedOperation operation) throws IOException, SQLException {
        long reached = engine().head();
        closeEngine();
        files.delete(head().history());
        condition.reset();
        engine = files.open(head());
        engine.startAfter(operation.sequence() - 1);
        engine.apply(operation);
        engine.skipTo(reached);
        engine.commit();
    }

    /**
     * Stores a batch of missed operations from another node. {@code after} is the last sequence number before the gap
     * that the batch fills.
     */
    void fill(long after, OperationBatch batch) {
        expectBulkWrites();
        SqliteEngine open = engine();
        attempt(() -> {
            // If the other node's store was emptied by a Clear operation, its batch begins with that operation. If this
            // node has missed the Clear, it must now replace its own file with an empty one.
            SequencedOperation first =
                    batch.operations().isEmpty() ? null : batch.operations().get(0);
            if (first != null && OperationCodec.isClear(first.body()) && open.lacks(first.sequence())) {
                clear(first);
            } else {
                open.fill(after, batch);
                batch.operations().forEach(operation -> uncommittedBytes += operation.body().length);
            }
        });
    }

    /**
     * Allows a larger transaction and page cache until the next commit. A copy or a restore changes index pages at random, and then writes
     * each of them less often.
     */
    public void expectBulkWrites() {
        isBulk = true;
        attempt(engine()::enlargeCache);
    }

    /**
     * Does the periodic work in three steps. It marks any operations that this node should have received but has not,
     * so that they are fetched from another node. It then runs one step of SQLite's background cleanup. Finally, it
     * commits if a commit is due.
     */
    void maintain() {
        SqliteEngine open = engine;
        if (open == null) {
            return;
        }
        attempt(() -> {
            open.skipTo(head().sequence());
            if (open.hasBackgroundWork()) {
                open.backgroundStep();
            }
            long interval = open.hasUncommittedDeletions() ? DELETION_INTERVAL_NANOS : COMMIT_INTERVAL_NANOS;
            long limit = isBulk ? MAX_UNCOMMITTED_BULK_BYTES : MAX_UNCOMMITTED_BYTES;
            if (uncommittedBytes >= limit || System.nanoTime() - lastCommit >= interval) {
                commitNow();
            }
        });
    }

    /** Migrates an intact file to the latest schema, if it has an earlier one. */
    void upgradeSchema() {
        if (engine != null && !isDamaged()) {
            attempt(engine::upgradeSchema);
        }
    }

    boolean hasBackgroundWork() {
        return engine != null && engine.hasBackgroundWork();
    }

    /** Returns whether this replica has no uncommitted changes and no write failure to recover from. */
    boolean isIdle() {
        return failure == null && (engine == null || (!engine.hasUncommittedChanges() && uncommitted.isEmpty()));
    }

    /**
     * Commits all applied operations to the SQLite file. Throws {@link StoreException} if the file cannot be written.
     */
    public void commit() {
        if (engine != null) {
            attempt(this::commitNow);
        }
        if (failure != null) {
            throw new StoreException(StoreException.Reason.UNAVAILABLE, "the store cannot be written: " + failure);
        }
    }

    private void commitNow() throws SQLException {
        engine().commit();
        uncommitted.clear();
        uncommittedBytes = 0;
        isBulk = false;
        lastCommit = System.nanoTime();
    }

    /**
     * Replaces the SQLite file with an empty one, to be filled from other nodes. The old file is kept until the new one
     * has been verified. If it is itself an unfinished replacement, it is deleted, and the file before it is kept.
     *
     * @param keep whether the disk has room to keep a file that is not damaged
     */
    void restartEmpty(boolean keep) {
        boolean complete = engine != null && engine.isComplete();
        close();
        attempt(() -> {
            long history = head().history();
            if (complete) {
                files.deleteSetAside(history);
            }
            if ((keep || isDamaged()) && files.setAsideFiles(history).isEmpty()) {
                files.setAside(history, complete && !isDamaged());
            } else {
                files.delete(history);
            }
            condition.reset();
            engine = files.open(head());
            engine.skipTo(head().sequence());
            commitNow();
            failure = null;
        });
    }

    /** Returns whether the disk has room for a second file of this size. */
    boolean hasRoomForCopy() {
        return engine == null || files.freeBytes() > engine.usedBytes();
    }

    /** Records that the copied records have been verified, and deletes the file that they replace. */
    void markVerified() throws IOException {
        engine().markVerified();
        baseline = null;
        commit();
        if (engine().isComplete() && !isDamaged()) {
            files.deleteSetAside(head().history());
        }
    }

    /**
     * Ends a rebuild that cannot finish, by returning to the intact file that it was to replace. That file first gets
     * the operations since the rebuild began. Returns false if there is no such file.
     */
    boolean revertRebuild() throws SQLException {
        Path file = files.previousFile(head().history());
        if (file == null || engine().isComplete()) {
            return false;
        }
        try (SqliteEngine previous = SqliteEngine.open(file, head().seed())) {
            previous.skipTo(engine().head());
            for (SequenceGap gap = previous.firstGap(); gap != null; gap = previous.firstGap()) {
                OperationBatch batch = engine().scan(gap.after(), gap.through(), TRANSFER_BATCH_BYTES);
                if (batch.operations().stream().anyMatch(operation -> OperationCodec.isClear(operation.body()))) {
                    return false;
                }
                previous.fill(gap.after(), batch);
            }
            previous.markVerified();
            previous.commit();
        }
        close();
        attempt(() -> files.reinstatePrevious(head().history()));
        reopen();
        return true;
    }

    /**
     * Begins to accept a loss: collects the readable records of a damaged file and of the files that were set aside for
     * a rebuild, and stops waiting for the others. Returns false if the replica is complete, and needs none of this.
     */
    boolean salvage() {
        if (engine != null && engine.isComplete() && !isDamaged()) {
            return false;
        }
        if (baseline == null) {
            baseline = readBaseline();
        }
        List<SequencedOperation> recent = List.copyOf(uncommitted);
        attempt(() -> {
            if (isDamaged()) {
                closeEngine();
                files.setAside(head().history(), false);
                engine = files.open(head());
            }
            for (Path file : files.setAsideFiles(head().history())) {
                engine().salvage(file);
            }
            // Close the gaps first, so that an operation is not stored again after it has been salvaged.
            engine().abandonGaps();
            for (SequencedOperation operation : recent) {
                store(operation);
            }
            engine().abandonGaps();
            failure = null;
            condition.reset();
        });
        commit();
        return true;
    }

    /** Returns null if the counters are unreadable, or belong to the result of an earlier salvage. */
    private @Nullable SalvageBaseline readBaseline() {
        try {
            return engine == null || (engine.hasAllOperations() && !isDamaged())
                    ? null
                    : run(copy -> engine().salvageBaseline());
        } catch (IOException | SQLException unreadable) {
            return null;
        }
    }

    /**
     * Returns the next intact rows of a table for another node's salvage, or none at the end. They include the rows of the
     * files that were set aside, because this node deletes those once it has copied the result.
     */
    List<SequencedOperation> readableRows(StoreSalvage.Table table, long after, int maxBytes)
            throws IOException, SQLException {
        List<List<SequencedOperation>> batches = new ArrayList<>();
        Path damaged = engine == null && isDamaged() ? files.currentFile(head().history()) : null;
        batches.add(
                damaged == null
                        ? engine().readableRows(table, after, maxBytes)
                        : StoreSalvage.batch(damaged, table, after, maxBytes));
        for (Path file : files.setAsideFiles(head().history())) {
            batches.add(StoreSalvage.batch(file, table, after, maxBytes));
        }
        return StoreSalvage.merge(batches);
    }

    /** Adds the rows of another node that this replica lacks, and commits them. */
    boolean addSalvaged(List<SequencedOperation> rows) {
        attempt(() -> {
            engine().abandonGaps();
            engine().salvage(rows);
        });
        commit();
        return true;
    }

    /** Ends a {@link #salvage}: marks this replica as complete, although records may be lost. */
    SalvageResult acceptLoss() throws SQLException {
        engine().abandonGaps();
        SalvageResult result =
                new SalvageResult(engine().totals(null), baseline == null ? null : engine().lossSince(baseline));
        engine().markVerified();
        commit();
        baseline = null;
        return result;
    }

    /**
     * Removes the entries older than {@code deletionsBefore} from the list of past deletions, which is kept for nodes
     * that catch up. Also deletes obsolete SQLite files. Does nothing while this replica is incomplete or damaged.
     */
    void deleteObsolete(Instant now, Instant deletionsBefore) throws IOException {
        SqliteEngine open = engine;
        if (open != null && open.isComplete() && !isDamaged()) {
            attempt(() -> open.forgetDeletions(deletionsBefore.toEpochMilli()));
            files.deleteObsolete(head().history(), now);
        }
    }

    private boolean attempt(Write write) {
        try {
            write.run();
            return true;
        } catch (IOException | SQLException | RuntimeException cause) {
            condition.failed(cause);
            if (failure == null && !isDamaged()) {
                LOG.error(
                        "cannot write the store: {}; the Raft log keeps the data, and the write is retried",
                        FailureCauses.describe(cause),
                        cause instanceof RuntimeException ? cause : null);
            }
            failure = FailureCauses.describe(cause);
            lastAttempt = System.nanoTime();
            closeEngine();
            return false;
        }
    }

    StoreHealth health(long freeBytes) {
        long missing = engine == null ? 0 : engine.missing();
        long used = engine == null ? 0 : engine.usedBytes();
        String damage = condition.damage();
        String problem = damage != null ? damage : failure != null ? failure : condition.difference();
        StoreHealth.State state = damage != null
                ? StoreHealth.State.DAMAGED
                : failure != null
                        ? StoreHealth.State.FAILED
                        : engine == null || engine.isComplete()
                                ? StoreHealth.State.COMPLETE
                                : StoreHealth.State.CATCHING_UP;
        return new StoreHealth(state, failure == null, missing, used, freeBytes, problem);
    }

    void close() {
        if (engine != null) {
            attempt(this::commitNow);
        }
        closeEngine();
    }

    private void closeEngine() {
        SqliteEngine open = engine;
        engine = null;
        try {
            if (open != null) {
                open.close();
            }
        } catch (SQLException cause) {
            LOG.warn("cannot close the store's file: {}", FailureCauses.describe(cause));
        }
    }

    private LatestStoreWritePosition head() {
        if (head == null) {
            throw new IllegalStateException("the store has not received a record yet");
        }
        return head;
    }
}
