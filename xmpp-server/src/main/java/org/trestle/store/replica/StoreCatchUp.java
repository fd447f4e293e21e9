package org.trestle.store.replica;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.time.Timers;
import org.trestle.store.sqlite.OperationBatch;
import org.trestle.store.sqlite.SequenceGap;

/**
 * Brings this node's replica of the store up to date by fetching missed operations from other nodes, one batch at a
 * time, while the node stays in service. Progress is saved with the data, so catch-up resumes after a restart. A
 * damaged replica is rebuilt once another node has a complete one. Thread-safe.
 */
final class StoreCatchUp {
    private static final Logger LOG = LoggerFactory.getLogger(StoreCatchUp.class);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    /**
     * After each batch, catch-up pauses for the batch's duration divided by this number, so that clients still get time
     * on the store's thread.
     */
    private static final int PAUSE_DIVISOR = 3;

    /**
     * The number of consecutive failures after which catch-up counts as stalled. A few failures are normal while the
     * nodes start or elect a leader.
     */
    private static final int STALLED_AFTER_FAILURES = 5;

    private final StoreWorker worker;
    private final StoreRpc rpc;
    private final Timers timers;
    private final AtomicBoolean active = new AtomicBoolean();
    private final AtomicInteger failures = new AtomicInteger();
    private volatile boolean closed;

    StoreCatchUp(StoreWorker worker, StoreRpc rpc, Timers timers) {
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
            active.set(false);
            start();
            return;
        }
        if (head == null) {
            timers.after(RETRY_DELAY, this::step);
            return;
        }
        long started = timers.nanos();
        CompletionStage<Boolean> progressed =
                worker.health().state() == StoreHealth.State.DAMAGED ? rebuild(head) : copyBatch(head);
        progressed.whenComplete((copied, failure) -> {
            failures.updateAndGet(count -> failure == null ? 0 : count + 1);
            Duration pause = failure != null || !copied
                    ? RETRY_DELAY
                    : Duration.ofNanos((timers.nanos() - started) / PAUSE_DIVISOR);
            timers.after(pause, this::step);
        });
    }

    /**
     * Copies one batch of missed operations from another node. Completes with false if none are missing, so that only
     * local background work remains.
     */
    private CompletionStage<Boolean> copyBatch(LatestStoreWritePosition head) {
        return worker.submit(
                        head.history(),
                        0,
                        copy -> Optional.ofNullable(copy.engine().firstGap()))
                .thenCompose(gap -> gap.isEmpty()
                        ? CompletableFuture.completedFuture(false)
                        : rpc.copy(head.history(), gap.get())
                                .thenCompose(batch ->
                                        worker.submit(head.history(), 0, copy -> store(copy, gap.get(), batch))));
    }

    private static boolean store(LocalStoreReplica copy, SequenceGap gap, OperationBatch batch) {
        if (!gap.equals(copy.engine().firstGap())) {
            // Discard the fetched batch, because the range of missing operations has changed since it was requested.
            // Either the SQLite file was replaced, or the Raft log has supplied those operations.
            return true;
        }
        if (batch.forgottenThrough() > gap.since()) {
            LOG.warn("this node was absent for longer than deletions are remembered; it copies the whole store");
            copy.restartEmpty();
        } else {
            copy.fill(gap.after(), batch);
        }
        return true;
    }

    /**
     * Discards this node's replica so that it is copied again from the other nodes. Fails, and discards nothing, if no
     * other node has a complete replica.
     */
    CompletionStage<Boolean> rebuild(LatestStoreWritePosition head) {
        CompletionStage<Boolean> found = CompletableFuture.completedFuture(false);
        for (NodeId peer : rpc.peers()) {
            found = found.thenCombine(
                    rpc.health(peer, head).handle((health, failure) -> failure == null && health.isComplete()),
                    Boolean::logicalOr);
        }
        return found.thenCompose(complete -> complete
                ? worker.submit(head.history(), 0, copy -> {
                    LOG.warn("the store of this node is rebuilt from the other nodes");
                    copy.restartEmpty();
                    return true;
                })
                : CompletableFuture.failedFuture(StoreRpc.noCopy()));
    }

    void close() {
        closed = true;
    }
}
