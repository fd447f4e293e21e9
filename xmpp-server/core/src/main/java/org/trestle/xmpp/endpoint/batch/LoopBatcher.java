package org.trestle.xmpp.endpoint.batch;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;

/**
 * Runs tasks on event loops in batches. Each event loop has one FIFO queue. A batch runs without delay if the queue has
 * been idle, or if it is full. A task never overtakes a task that was passed to the event loop itself before it.
 * Thread-safe.
 */
final class LoopBatcher {
    private static final Logger LOG = LoggerFactory.getLogger(LoopBatcher.class);

    private static final long LONG_AGO_NANOS = TimeUnit.HOURS.toNanos(1);

    /**
     * The longest time that a batch runs without interruption. Its remaining tasks are then rescheduled, so that the
     * event loop can read and write its connections in between.
     */
    private static final long TIME_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final int NOT_SCHEDULED = Integer.MAX_VALUE;

    private final Timers timers;
    private final int fullWeight;
    private final Consumer<Runnable> batchRunner;
    private final Map<EventLoop, LoopQueue> queues = new ConcurrentHashMap<>();

    /**
     * Creates the batcher.
     *
     * @param fullWeight the total weight of tasks at which a batch runs without further delay
     * @param batchRunner is called with each batch, and must run it
     */
    LoopBatcher(Timers timers, int fullWeight, Consumer<Runnable> batchRunner) {
        this.timers = timers;
        this.fullWeight = fullWeight;
        this.batchRunner = batchRunner;
    }

    /** Appends a task to the event loop's queue. The task runs with the next batch, which the caller must schedule. */
    void add(EventLoop loop, Runnable task, int weight) {
        LoopQueue queue = queue(loop);
        queue.append(task);
        queue.added.addAndGet(weight);
    }

    /**
     * Schedules the loop's queued tasks to run as a batch. The batch runs immediately if it is full, and otherwise no
     * earlier than {@code period} milliseconds after the previous batch.
     */
    void schedule(EventLoop loop, int period) {
        queue(loop).schedule(period);
    }

    /** Appends a task that may be delayed by up to {@code millis}. A later task may cause it to run earlier. */
    void within(EventLoop loop, int millis, Runnable task) {
        LoopQueue queue = queue(loop);
        queue.append(task);
        queue.scheduleWithin(millis);
    }

    /** Appends a task to the event loop's queue, and schedules all queued tasks to run without delay. */
    void now(EventLoop loop, Runnable task) {
        queue(loop).append(task);
        runNow(loop);
    }

    /** Schedules the tasks that are queued for this event loop to run without delay. */
    void runNow(EventLoop loop) {
        queue(loop).runQueued();
    }

    /** Runs all tasks that are queued for the event loop. Must be called on that event loop. */
    void flush(EventLoop loop) {
        LoopQueue queue = queue(loop);
        if (!queue.waiting.isEmpty()) {
            batchRunner.accept(queue::flush);
        }
    }

    boolean hasQueued(EventLoop loop) {
        return !queue(loop).waiting.isEmpty();
    }

    private LoopQueue queue(EventLoop loop) {
        return queues.computeIfAbsent(loop, LoopQueue::new);
    }

    private final class LoopQueue {
        private final EventLoop loop;
        private final Timers loopTimers;
        private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
        private final AtomicInteger added = new AtomicInteger();
        /** The shortest period for which a batch is scheduled. */
        private final AtomicInteger scheduledPeriod = new AtomicInteger(NOT_SCHEDULED);

        private final AtomicLong appended = new AtomicLong();
        /** The number of tasks that have been taken from the queue. Confined to the loop. */
        private long taken;

        private final AtomicBoolean scheduledWithin = new AtomicBoolean();
        private volatile long last = timers.nanos() - LONG_AGO_NANOS;

        LoopQueue(EventLoop loop) {
            this.loop = loop;
            this.loopTimers = timers.on(loop);
        }

        void append(Runnable task) {
            waiting.add(task);
            appended.incrementAndGet();
        }

        void schedule(int period) {
            if (added.get() >= fullWeight) {
                added.set(0);
                after(0, this::begin);
            } else if (scheduledPeriod.getAndAccumulate(period, Math::min) > period) {
                after(last + TimeUnit.MILLISECONDS.toNanos(period) - timers.nanos(), this::scheduled);
            }
        }

        void scheduleWithin(int millis) {
            if (scheduledWithin.compareAndSet(false, true)) {
                after(TimeUnit.MILLISECONDS.toNanos(millis), () -> {
                    scheduledWithin.set(false);
                    runQueued();
                });
            }
        }

        private void after(long pause, Runnable task) {
            try {
                if (pause > 0) {
                    loopTimers.after(Duration.ofNanos(pause), task);
                } else {
                    loop.execute(task);
                }
            } catch (RejectedExecutionException stopped) {
                // The node is shutting down and the event loop's streams are being closed, so the task is not needed.
            }
        }

        /** Starts the scheduled batch. Tasks that are added from now on schedule a new one. */
        private void scheduled() {
            scheduledPeriod.set(NOT_SCHEDULED);
            begin();
        }

        private void begin() {
            added.set(0);
            last = timers.nanos();
            runQueued();
        }

        /** Runs the tasks that are queued now, after the event loop's own pending tasks. */
        void runQueued() {
            long limit = appended.get();
            after(0, () -> run(limit));
        }

        private boolean hasTasksUpTo(long limit) {
            return taken < limit;
        }

        private void run(long limit) {
            if (hasTasksUpTo(limit)) {
                batchRunner.accept(() -> runSlice(limit));
            }
        }

        private void runSlice(long limit) {
            long until = timers.nanos() + TIME_SLICE_NANOS;
            while (hasTasksUpTo(limit) && runNext()) {
                if (timers.nanos() - until > 0 && hasTasksUpTo(limit)) {
                    loopTimers.after(Duration.ZERO, () -> run(limit));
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
            taken++;
            try {
                task.run();
            } catch (RuntimeException internalError) {
                LOG.error("a batched task failed: internal error", internalError);
            }
            return true;
        }
    }
}
