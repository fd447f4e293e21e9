package org.trestle.xmpp.feature.muc.delivery;

import io.netty.channel.EventLoop;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs room tasks on event loops in batches. Batching lets several messages share one log entry when they are
 * committed, and one system call per recipient when they are delivered. Each event loop has one FIFO queue. A batch
 * runs without delay if the queue has been idle, or if it already holds enough tasks.
 */
public final class RoomBatcher {
    private static final Logger LOG = LoggerFactory.getLogger(RoomBatcher.class);

    private static final long LONG_AGO_NANOS = TimeUnit.HOURS.toNanos(1);

    /**
     * The longest time that a batch runs without interruption. Its remaining tasks are then rescheduled, so that the
     * event loop can read and write its connections in between.
     */
    private static final long TIME_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /**
     * A batch runs without further delay once it has this many tasks. Waiting for more would save little, and would
     * slow down a sender that waits for the room to echo its own message.
     */
    static final int FULL_BATCH_TASKS = 8;

    private final LongSupplier nanos;
    private final Consumer<Runnable> batchRunner;
    private final Map<EventLoop, LoopQueue> queues = new ConcurrentHashMap<>();

    /**
     * Creates the batcher.
     *
     * @param batchRunner is called with each batch, and must run it
     */
    public RoomBatcher(LongSupplier nanos, Consumer<Runnable> batchRunner) {
        this.nanos = nanos;
        this.batchRunner = batchRunner;
    }

    /** Appends a task to the event loop's queue. The task runs with the next batch, which the caller must schedule. */
    public void add(EventLoop loop, Runnable task) {
        add(loop, task, 1);
    }

    /** Appends a task that counts as {@code count} tasks towards {@link #FULL_BATCH_TASKS}. */
    void add(EventLoop loop, Runnable task, int count) {
        LoopQueue queue = queue(loop);
        queue.waiting.add(task);
        queue.added.addAndGet(count);
    }

    /**
     * Schedules the loop's queued tasks to run as a batch. The batch runs immediately if it is full, and otherwise no
     * earlier than {@code period} milliseconds after the previous batch.
     */
    public void schedule(EventLoop loop, int period) {
        queue(loop).schedule(TimeUnit.MILLISECONDS.toNanos(period));
    }

    /** Appends a task that may be delayed by up to {@code millis}. A later task may cause it to run earlier. */
    public void within(EventLoop loop, int millis, Runnable task) {
        LoopQueue queue = queue(loop);
        queue.waiting.add(task);
        queue.scheduleWithin(millis);
    }

    /** Appends a task to the event loop's queue, and schedules all queued tasks to run without delay. */
    void now(EventLoop loop, Runnable task) {
        queue(loop).waiting.add(task);
        runNow(loop);
    }

    /** Schedules the tasks that are queued for this event loop to run without delay. */
    void runNow(EventLoop loop) {
        LoopQueue queue = queue(loop);
        queue.after(0, queue);
    }

    /** Runs all tasks that are queued for the event loop. Must be called on that event loop. */
    public void flush(EventLoop loop) {
        LoopQueue queue = queue(loop);
        if (!queue.waiting.isEmpty()) {
            batchRunner.accept(queue::flush);
        }
    }

    private LoopQueue queue(EventLoop loop) {
        return queues.computeIfAbsent(loop, LoopQueue::new);
    }

    private final class LoopQueue implements Runnable {
        private final EventLoop loop;
        private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
        private final AtomicInteger added = new AtomicInteger();
        private final AtomicBoolean scheduled = new AtomicBoolean();
        private final AtomicBoolean scheduledWithin = new AtomicBoolean();
        private volatile long last = nanos.getAsLong() - LONG_AGO_NANOS;

        LoopQueue(EventLoop loop) {
            this.loop = loop;
        }

        void schedule(long period) {
            if (added.get() >= FULL_BATCH_TASKS) {
                added.set(0);
                after(0, this::begin);
            } else if (scheduled.compareAndSet(false, true)) {
                after(last + period - nanos.getAsLong(), this::scheduled);
            }
        }

        void scheduleWithin(int millis) {
            if (scheduledWithin.compareAndSet(false, true)) {
                after(TimeUnit.MILLISECONDS.toNanos(millis), () -> {
                    scheduledWithin.set(false);
                    run();
                });
            }
        }

        private void after(long pause, Runnable task) {
            try {
                if (pause > 0) {
                    loop.schedule(task, pause, TimeUnit.NANOSECONDS);
                } else {
                    loop.execute(task);
                }
            } catch (RejectedExecutionException stopped) {
                // The node is shutting down and the event loop's streams are being closed, so the task is not needed.
            }
        }

        /** Starts the scheduled batch. Tasks that are added from now on schedule a new one. */
        private void scheduled() {
            scheduled.set(false);
            begin();
        }

        private void begin() {
            added.set(0);
            last = nanos.getAsLong();
            run();
        }

        @Override
        public void run() {
            if (!waiting.isEmpty()) {
                batchRunner.accept(this::runSlice);
            }
        }

        private void runSlice() {
            long until = nanos.getAsLong() + TIME_SLICE_NANOS;
            while (runNext()) {
                if (nanos.getAsLong() - until > 0 && !waiting.isEmpty()) {
                    loop.schedule(this, 0, TimeUnit.NANOSECONDS);
                    return;
                }
            }
        }

        void flush() {
            while (runNext()) {
                // The loop condition does the work: each call of runNext runs one task.
            }
        }

        /** Runs the next task. Returns false if the queue is empty. */
        private boolean runNext() {
            Runnable task = waiting.poll();
            if (task == null) {
                return false;
            }
            try {
                task.run();
            } catch (RuntimeException internalError) {
                LOG.error("a room task failed: internal error", internalError);
            }
            return true;
        }
    }
}
