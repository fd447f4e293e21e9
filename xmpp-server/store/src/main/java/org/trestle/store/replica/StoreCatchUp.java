package org.trestle.store.replica;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.NodeId;
import org.trestle.store.sqlite.OperationBatch;
import org.trestle.store.sqlite.SequenceGap;

/**
 * Brings this node's replica of the store up to date by fetching missed operations from other nodes, one batch at a
 * time, while the node stays in service. Progress is saved with the data, so catch-up resumes after a restart. The
 * replica counts as complete only after the result has been compared with another member. A damaged replica is rebuilt
 * once another node has a complete one. Thread-safe.
 *
 * <p>Meanwhile, a read without a complete copy fails with an error of type {@code wait}. A node that has missed a deletion more than 30 days
 * ago copies the whole store.
 */
final class StoreCatchUp {
    private static final Logger LOG = LoggerFactory.getLogger(StoreCatchUp.class);

    /**
     * The number of consecutive failures after which catch-up counts as stalled. A few failures are normal while the
     * nodes start or elect a leader.
     */
    private static final int STALLED_AFTER_FAILURES = 5;

    /** How often the store is copied again because the result did not match, before catch-up counts as stalled. */
    private static final int MAX_REPEATED_COPIES = 2;

    private final StoreWorker worker;
    private final StoreRpc rpc;
    private final StoreScrubber scrubber;
    private final Timers timers;
    private final AtomicBoolean active = new AtomicBoolean();
    private final AtomicInteger failures = new AtomicInteger();
    private final AtomicInteger repeatedCopies = new AtomicInteger();
    private final AtomicReference<@Nullable Fetch> prefetched = new AtomicReference<>();
    private volatile boolean closed;

    private record Fetch(long history, SequenceGap gap, CompletionStage<OperationBatch> batch) {}

    StoreCatchUp(StoreWorker worker, StoreRpc rpc, StoreScrubber scrubber, Timers timers) {
        this.scrubber = scrubber;
        this.worker = worker;
        this.rpc = rpc;
        this.timers = timers;
    }

    /**
     * Returns whether catch-up is stuck: this node's replica still needs data from other nodes, and several consecutive
     * attempts to fetch it have failed.
     */
    boolean isStalled() {
        return failures.get() >= STALLED_AFTER_FAILURES && isNeeded();
    }

    private boolean isNeeded() {
        StoreHealth.State state = worker.health().state();
        return state == StoreHealth.State.CATCHING_UP || state == StoreHealth.State.DAMAGED;
    }

    /**
     * Starts fetching missed operations from other nodes, if this replica needs any and no catch-up is already running.
     */
    void start() {
        if (!closed && isNeeded() && active.compareAndSet(false, true)) {
            LOG.info("the store of this node is incomplete; other nodes answer its reads while it catches up");
            step();
        }
    }

    private void step() {
        LatestStoreWritePosition head = worker.received();
        if (closed || !isNeeded()) {
            if (worker.health().isComplete()) {
                LOG.info("the store of this node is complete");
            }
            failures.set(0);
            repeatedCopies.set(0);
            prefetched.set(null);
            active.set(false);
            start();
            return;
        }
        if (head == null) {
            timers.after(Retry.PAUSE, this::step);
            return;
        }
        CompletionStage<Boolean> progressed = worker.health().state() == StoreHealth.State.DAMAGED
                ? rebuild(head, true)
                : copyBatch(head)
                        .exceptionallyCompose(failure ->
                                isStalled() ? revertRebuild(head, failure) : CompletableFuture.failedFuture(failure));
        progressed.whenComplete((copied, failure) -> {
            failures.updateAndGet(count -> failure == null ? 0 : count + 1);
            timers.after(failure != null || !copied ? Retry.PAUSE : Duration.ZERO, this::step);
        });
    }

    /**
     * Copies one batch of missed operations from another node. If none are missing, it verifies the result.
     * Completes with false if only local background work remains.
     */
    private CompletionStage<Boolean> copyBatch(LatestStoreWritePosition head) {
        return worker.submit(
                        head.history(),
                        0,
                        copy -> Optional.ofNullable(copy.engine().firstGap()))
                .thenCompose(gap -> gap.isEmpty()
                        ? verify(head)
                        : fetch(head.history(), gap.get())
                                .thenCompose(batch ->
                                        worker.submit(head.history(), 0, copy -> store(copy, gap.get(), batch))));
    }

    /** Returns the first batch of a gap. The second one is requested at once, so that it arrives while the first is being stored. */
    private CompletionStage<OperationBatch> fetch(long history, SequenceGap gap) {
        Fetch early = prefetched.getAndSet(null);
        CompletionStage<OperationBatch> first =
                early != null && early.history() == history && early.gap().equals(gap)
                        ? early.batch()
                        : rpc.copy(history, gap);
        return first.thenApply(batch -> {
            if (batch.through() < gap.through()) {
                SequenceGap rest = new SequenceGap(batch.through(), gap.through(), gap.since());
                prefetched.set(new Fetch(history, rest, rpc.copy(history, rest)));
            }
            return batch;
        });
    }

    private CompletionStage<Boolean> verify(LatestStoreWritePosition head) {
        return worker.submit(
                        head.history(),
                        0,
                        copy -> copy.engine().hasAllOperations()
                                && !copy.engine().isComplete())
                .thenCompose(due -> due
                        ? scrubber.verifyCopy(head.history()).thenCompose(verdict -> actOn(verdict, head))
                        : CompletableFuture.completedFuture(false));
    }

    private CompletionStage<Boolean> actOn(VerificationPass.CopyVerdict verdict, LatestStoreWritePosition head) {
        // A replica with more records is kept. The scrub that follows reports the difference to the operator.
        if (verdict == VerificationPass.CopyVerdict.MATCHES || verdict == VerificationPass.CopyVerdict.HAS_MORE) {
            return worker.submit(head.history(), 0, copy -> {
                copy.markVerified();
                return true;
            });
        }
        if (verdict == VerificationPass.CopyVerdict.DIFFERS && repeatedCopies.get() < MAX_REPEATED_COPIES) {
            LOG.warn("the records that this node has copied do not match the store of another member");
            repeatedCopies.incrementAndGet();
            return rebuild(head, false);
        }
        return CompletableFuture.failedFuture(StoreRpc.noCopy());
    }

    /** Returns to the intact file that a stalled rebuild was to replace. Fails with {@code stall} if there is none. */
    private CompletionStage<Boolean> revertRebuild(LatestStoreWritePosition head, Throwable stall) {
        return worker.submit(head.history(), 0, LocalStoreReplica::revertRebuild)
                .thenCompose(reverted -> {
                    if (!reverted) {
                        return CompletableFuture.failedFuture(stall);
                    }
                    LOG.warn(
                            "no other member can supply the store; this node has returned to the copy that it had before the rebuild");
                    return CompletableFuture.completedFuture(true);
                });
    }

    private static boolean store(LocalStoreReplica copy, SequenceGap gap, OperationBatch batch) {
        if (!gap.equals(copy.engine().firstGap())) {
            // Discard the fetched batch, because the range of missing operations has changed since it was requested.
            // Either the SQLite file was replaced, or the Raft log has supplied those operations.
            return true;
        }
        if (batch.forgottenThrough() > gap.since()) {
            LOG.warn("this node was absent for longer than deletions are remembered; it copies the whole store");
            copy.restartEmpty(copy.hasRoomForCopy());
        } else {
            copy.fill(gap.after(), batch);
        }
        return true;
    }

    /**
     * Sets this node's replica aside so that it is copied again from the other nodes. Fails, and changes nothing, if no
     * other node has a complete replica.
     *
     * @param onlyIfDamaged whether to do nothing if the replica is no longer damaged when the other nodes have answered
     */
    CompletionStage<Boolean> rebuild(LatestStoreWritePosition head, boolean onlyIfDamaged) {
        CompletionStage<Boolean> found = CompletableFuture.completedFuture(false);
        for (NodeId peer : rpc.peers()) {
            found = found.thenCombine(
                    rpc.health(peer, head).handle((health, failure) -> failure == null && health.isComplete()),
                    Boolean::logicalOr);
        }
        return found.thenCompose(complete -> complete
                ? worker.submit(head.history(), 0, copy -> {
                    if (onlyIfDamaged && copy.condition().damage() == null) {
                        return false;
                    }
                    LOG.warn("the store of this node is rebuilt from the other nodes");
                    copy.restartEmpty(true);
                    return true;
                })
                : CompletableFuture.failedFuture(StoreRpc.noCopy()));
    }

    void close() {
        closed = true;
    }
}
