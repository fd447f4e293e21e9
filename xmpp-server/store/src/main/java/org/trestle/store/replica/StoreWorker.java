package org.trestle.store.replica;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.store.StoreException;
import org.trestle.store.StoreOperation;
import org.trestle.store.StoreRequester;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.SequencedOperation;

/**
 * The store's only thread, with its bounded queues of operations and tasks. The thread starts with the first operation,
 * so a node without stored data does not load SQLite. A task runs after all operations that were queued before it.
 * Thread-safe.
 */
final class StoreWorker {
    /**
     * The size limit of the operation queue. The thread that applies the Raft log blocks while the limit is reached.
     */
    static final int MAX_QUEUED_BYTES = 4 << 20;

    static final int MAX_QUEUED_TASKS = 4_096;

    private static final Logger LOG = LoggerFactory.getLogger(StoreWorker.class);

    /**
     * The store's thread is woken as soon as the queued operations reach this size. Below it, they wait in the queue
     * until a task arrives or {@link #POLL_MILLIS} has passed, so that they are written in batches.
     */
    private static final int WAKE_UP_BYTES = 128 << 10;

    /**
     * The placeholder that is queued instead of each {@link StoreOperation.Notice}, an operation that is delivered to
     * listeners but never stored. The replica does not need its content, but must see its sequence number so that it
     * does not count the operation as missed.
     */
    private static final byte[] EMPTY_NOTICE = OperationCodec.encode(new StoreOperation.Notice("", new byte[0]));

    private static final long POLL_MILLIS = 250;

    /** The tasks of a round are chosen together, so a task that arrives meanwhile waits for all of them. */
    private static final int TASKS_PER_ROUND = 4;

    private static final int OPERATION_OVERHEAD_BYTES = 64;
    private static final long DISK_CHECK_NANOS = Duration.ofSeconds(1).toNanos();

    /**
     * How long a task may wait for this node to apply the operations that the task must see. After that, the task
     * fails.
     */
    private static final long TASK_TIMEOUT_NANOS = Duration.ofSeconds(2).toNanos();

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

    /**
     * A task in the queue of the store's thread.
     *
     * @param history the ID of the cluster's sequence of store operations
     * @param sequence the task may run once this node has received all operations up to this number
     */
    private record QueuedTask<T>(
            StoreRequester requester,
            long history,
            long sequence,
            long deadline,
            StoreTask<T> task,
            CompletableFuture<T> result) {}

    private final StoreFiles files;
    private final Executor diskChecker = BoundedExecutors.create("store-disk-check", 1, 1);
    private final LocalStoreReplica copy;
    private final LongAdder operations = new LongAdder();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition hasWork = lock.newCondition();
    private final Condition hasRoom = lock.newCondition();

    // The fields below are guarded by "lock".
    private final FairTaskQueue<QueuedTask<?>> tasks = new FairTaskQueue<>(MAX_QUEUED_TASKS);
    private List<SequencedOperation> queue = new ArrayList<>();
    private volatile @Nullable Thread thread;
    private boolean sleeping;
    private boolean signalled;
    private boolean closed;

    /** Whether the node has closed a log since the last round. The next log may have the same history ID. */
    private boolean logClosed;

    private volatile long queuedBytes;
    private volatile @Nullable LatestStoreWritePosition received;
    private volatile boolean failed;
    private volatile BooleanSupplier mayUpgradeSchema = () -> false;

    /**
     * Whether operations were discarded because the queue was full during a write failure, and have not been fetched
     * from another node yet.
     */
    private volatile boolean dropped;

    private volatile StoreHealth health;
    private volatile Runnable onHealthChanged = () -> {};
    private long lastDiskCheck;

    StoreWorker(StoreFiles files) {
        this.files = files;
        this.copy = new LocalStoreReplica(files);
        this.health = copy.health(files.freeBytes());
    }

    StoreHealth health() {
        return health;
    }

    /**
     * Sets the listener that is called, on the store's thread, when the health state of this node's replica changes.
     */
    void onHealthChanged(Runnable listener) {
        onHealthChanged = listener;
    }

    /** Sets the condition under which the file gets a schema that prevents a downgrade of this node. */
    void upgradeSchemaWhen(BooleanSupplier allowed) {
        mayUpgradeSchema = allowed;
    }

    /** Returns the number of store operations that this node has received since the process started. */
    long operations() {
        return operations.sum();
    }

    /** Returns whether the task queue is so long that new tasks are or may soon be refused. */
    boolean isBusy() {
        lock.lock();
        try {
            return tasks.size() >= MAX_QUEUED_TASKS / 8;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Updates the free disk space in the health report soon, without blocking. Does nothing once the store's thread has
     * started, because that thread then keeps the value up to date.
     */
    void checkDisk() {
        if (files.isOnDisk()) {
            BoundedExecutors.supply(diskChecker, files::freeBytes).thenAccept(this::recordFreeBytes);
        }
    }

    private void recordFreeBytes(long free) {
        lock.lock();
        try {
            if (thread == null) {
                health = copy.health(free);
            }
        } finally {
            lock.unlock();
        }
    }

    @Nullable
    Thread thread() {
        return thread;
    }

    long queuedBytes() {
        return queuedBytes;
    }

    @Nullable
    LatestStoreWritePosition received() {
        return received;
    }

    /**
     * Returns whether some received operations are not in SQLite because of a write failure, so that this node has them
     * only in its Raft log.
     */
    boolean dependsOnLog() {
        return failed || dropped;
    }

    /**
     * Queues the store operations of one Raft log entry; {@code head} is the position of the last one. If the queue is
     * full, the call normally blocks. If the queue is full and the store has failed, it drops the operations instead,
     * because blocking would stall the whole node. Dropped operations are later fetched from another node.
     */
    void receive(@Nullable LatestStoreWritePosition head, List<byte[]> records) {
        lock.lock();
        try {
            LatestStoreWritePosition before = received;
            if (head == null || before == null || before.history() != head.history()) {
                // The node has switched to another Raft log, for example by joining another cluster, so discard the
                // operations queued from the old log. If the node switches back, the old log is replayed and delivers
                // them again.
                logClosed |= head == null;
                queue.clear();
                queuedBytes = 0;
                dropped = false;
            }
            while (queuedBytes >= MAX_QUEUED_BYTES && !failed && !closed) {
                hasRoom.awaitUninterruptibly();
            }
            received = head;
            if (head == null || closed) {
                if (thread != null) {
                    wakeUp();
                }
                return;
            }
            if (queuedBytes >= MAX_QUEUED_BYTES) {
                dropped = true;
                return;
            }
            long sequence = head.sequence() - records.size();
            long bytes = queuedBytes;
            for (byte[] record : records) {
                byte[] body = OperationCodec.isNotice(record) && !DigestProbe.matches(record) ? EMPTY_NOTICE : record;
                queue.add(new SequencedOperation(++sequence, head.time(), body));
                bytes += body.length + OPERATION_OVERHEAD_BYTES;
            }
            queuedBytes = bytes;
            operations.add(records.size());
            if (sleeping || thread == null || bytes >= WAKE_UP_BYTES || records.isEmpty() || !tasks.isEmpty()) {
                wakeUp();
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Runs a task on the store's thread once this node's replica has the operations up to {@code sequence}. On failure,
     * the result completes with a {@link StoreException}.
     */
    <T> CompletableFuture<T> submit(long history, long sequence, StoreTask<T> task) {
        return submit(StoreRequester.SERVER, history, sequence, task);
    }

    /** Like {@link #submit(long, long, StoreTask)}, for a task that takes turns with those of other principals. */
    <T> CompletableFuture<T> submit(StoreRequester requester, long history, long sequence, StoreTask<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        lock.lock();
        try {
            // Internal tasks, which have the sequence number 0, are exempt from the queue limit. There are only a few
            // of them.
            if (closed || (sequence > 0 && !tasks.admits(requester.principal()))) {
                return CompletableFuture.failedFuture(
                        unavailable(closed ? "the node is stopping" : "the store is busy"));
            }
            tasks.add(
                    requester.principal(),
                    new QueuedTask<>(
                            requester, history, sequence, System.nanoTime() + TASK_TIMEOUT_NANOS, task, result));
            wakeUp();
        } finally {
            lock.unlock();
        }
        return result;
    }

    private void wakeUp() {
        if (thread == null) {
            thread = new Thread(this::run, "store");
            thread.setDaemon(true);
            thread.start();
        }
        sleeping = false;
        signalled = true;
        hasWork.signal();
    }

    private void run() {
        try {
            while (round()) {
                publishHealth();
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } finally {
            stopped();
        }
    }

    /**
     * Runs one iteration of the store's thread: waits for work, applies the queued operations, and runs the tasks that
     * are ready. Returns false when the worker is closed.
     */
    private boolean round() throws InterruptedException {
        List<SequencedOperation> batch = List.of();
        List<QueuedTask<?>> ready = new ArrayList<>();
        List<QueuedTask<?>> late = new ArrayList<>();
        LatestStoreWritePosition head;
        boolean stop;
        boolean release;
        lock.lock();
        try {
            awaitWork();
            head = received;
            stop = closed;
            release = logClosed;
            logClosed = false;
            if (!copy.hasFailed() && !queue.isEmpty()) {
                batch = queue;
                queue = new ArrayList<>();
                queuedBytes = 0;
                hasRoom.signalAll();
            }
            selectTasks(head, ready, late);
        } finally {
            lock.unlock();
        }
        if (head == null || release) {
            copy.release();
        }
        if (head != null) {
            boolean hadFailed = copy.hasFailed();
            copy.follow(head);
            if (hadFailed && !copy.hasFailed()) {
                // The store has just recovered. Requeue the tasks, so that they run after the operations that piled up
                // during the failure.
                requeue(ready);
            } else {
                if (mayUpgradeSchema.getAsBoolean()) {
                    copy.upgradeSchema();
                }
                batch.forEach(copy::apply);
                copy.maintain();
            }
        }
        ready.forEach(this::serve);
        late.forEach(
                task -> task.result.completeExceptionally(unavailable("this node has not applied the latest writes")));
        return !stop;
    }

    private void awaitWork() throws InterruptedException {
        if (!signalled && !closed && !copy.hasBackgroundWork()) {
            sleeping = queue.isEmpty() && tasks.isEmpty() && copy.isIdle();
            while (sleeping) {
                hasWork.await();
            }
            for (long left = TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS); !signalled && left > 0; ) {
                left = hasWork.awaitNanos(left);
            }
        }
        signalled = false;
    }

    private void selectTasks(
            @Nullable LatestStoreWritePosition head, List<QueuedTask<?>> ready, List<QueuedTask<?>> late) {
        long now = System.nanoTime();
        List<QueuedTask<?>> early = new ArrayList<>(0);
        while (ready.size() < TASKS_PER_ROUND) {
            QueuedTask<?> task = tasks.poll();
            if (task == null) {
                break;
            }
            if (head != null && head.history() == task.history && head.sequence() >= task.sequence) {
                ready.add(task);
            } else {
                (now - task.deadline > 0 ? late : early).add(task);
            }
        }
        signalled = !tasks.isEmpty();
        putBack(early);
    }

    private void putBack(List<QueuedTask<?>> selected) {
        while (!selected.isEmpty()) {
            QueuedTask<?> task = selected.removeLast();
            tasks.addFirst(task.requester.principal(), task);
        }
    }

    private void requeue(List<QueuedTask<?>> ready) {
        lock.lock();
        try {
            putBack(ready);
            signalled = true;
        } finally {
            lock.unlock();
        }
    }

    /** Runs a task unless its requester has abandoned it, and charges the time that it takes. */
    private void serve(QueuedTask<?> task) {
        if (task.requester.abandoned().getAsBoolean()) {
            task.result.completeExceptionally(unavailable("the session has closed"));
            return;
        }
        long started = System.nanoTime();
        execute(task);
        lock.lock();
        try {
            tasks.served(task.requester.principal(), System.nanoTime() - started);
        } finally {
            lock.unlock();
        }
    }

    private <T> void execute(QueuedTask<T> task) {
        T value = null;
        StoreException failure = null;
        try {
            value = copy.run(task.task);
        } catch (StoreException refused) {
            failure = refused;
        } catch (IOException | SQLException | RuntimeException cause) {
            LOG.debug("a task of the store failed", cause);
            failure = new StoreException(
                    StoreException.Reason.UNAVAILABLE,
                    "the store cannot be read: " + FailureCauses.describe(cause),
                    cause);
        }
        // Publish the health before the result completes, so that the caller sees the task's effect on it.
        publishHealth();
        if (failure == null) {
            task.result.complete(value);
        } else {
            task.result.completeExceptionally(failure);
        }
    }

    private void publishHealth() {
        StoreHealth before = health;
        long free = before.freeBytes();
        if (System.nanoTime() - lastDiskCheck >= DISK_CHECK_NANOS) {
            lastDiskCheck = System.nanoTime();
            free = files.freeBytes();
        }
        health = copy.health(free);
        if (failed != copy.hasFailed() || dropped) {
            lock.lock();
            try {
                // Keep the "dropped" flag set until the store has recovered from its failure, has emptied its queue and
                // is complete. Completeness alone is not enough: right after a recovery, the dropped operations have
                // not yet been marked as missing, so the store wrongly appears complete.
                dropped &= failed || !queue.isEmpty() || !health.isComplete();
                failed = copy.hasFailed();
                hasRoom.signalAll();
            } finally {
                lock.unlock();
            }
        }
        if (health.state() != before.state()) {
            onHealthChanged.run();
        }
    }

    /**
     * Fails the queued tasks and wakes all blocked callers when the store's thread ends, whether normally or with an
     * error.
     */
    private void stopped() {
        List<QueuedTask<?>> abandoned;
        lock.lock();
        try {
            if (!closed) {
                health = new StoreHealth(
                        StoreHealth.State.FAILED,
                        false,
                        0,
                        0,
                        health.freeBytes(),
                        "its thread has ended; restart this node");
            }
            failed = true;
            closed = true;
            hasRoom.signalAll();
            abandoned = tasks.drain();
        } finally {
            lock.unlock();
        }
        abandoned.forEach(task -> task.result.completeExceptionally(unavailable("the node is stopping")));
        copy.close();
    }

    /** Makes the store's thread apply and commit the queued operations, and waits for it to end. */
    void close() throws InterruptedException {
        Thread running;
        lock.lock();
        try {
            closed = true;
            running = thread;
            if (running != null) {
                wakeUp();
            }
        } finally {
            lock.unlock();
        }
        if (running != null) {
            running.join(STOP_TIMEOUT.toMillis());
        }
    }

    private static StoreException unavailable(String reason) {
        return new StoreException(StoreException.Reason.UNAVAILABLE, reason);
    }
}
