package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.local.LocalIoHandler;
import io.netty.util.internal.ThreadExecutorMap;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The event loops of a {@link TestCluster}. A test waits until they are idle whenever it observes the cluster or advances the
 * clock, so that its result does not depend on the speed of its own thread.
 */
public final class TestEventLoops {
    /** A task that is due within this time belongs to a batch or to a move of a session. Later ones are timeouts. */
    private static final long MAX_AWAITED_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private static final long POLL_NANOS = TimeUnit.MICROSECONDS.toNanos(100);
    private static final long BUSY = -1;

    private final List<Loop> all = new ArrayList<>();
    /** No loop starts a task while another thread holds this lock. */
    private final Object pause = new Object();

    final EventLoopGroup clients = newGroup(3);
    final EventLoopGroup bus = newGroup(2);

    private EventLoopGroup newGroup(int threads) {
        return new MultiThreadIoEventLoopGroup(threads, LocalIoHandler.newFactory()) {
            @Override
            protected IoEventLoop newChild(Executor executor, IoHandlerFactory factory, Object... arguments) {
                Loop loop = new Loop(this, executor, factory);
                all.add(loop);
                return loop;
            }
        };
    }

    /** Waits until the cluster to which this loop belongs is idle. */
    static void awaitIdle(EventLoop loop) {
        if (loop instanceof Loop own) {
            own.owner().awaitIdle();
        }
    }

    /** Occupies a loop until the future completes. The loop counts as idle meanwhile. */
    public static void block(EventLoop loop, CompletableFuture<?> until) {
        loop.execute(() -> {
            ((Loop) loop).blockedUntil = until;
            until.join();
        });
    }

    /** Waits until no loop has a running, queued or batched task. Returns the number of tasks that have run so far. */
    long awaitIdle() {
        if (ThreadExecutorMap.currentExecutor() != null) {
            return 0; // A task cannot wait for its own end.
        }
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TestCluster.TIMEOUT_SECONDS);
        while (true) {
            // A loop that was seen idle may get a task from one that is examined later, which the second pass detects.
            long tasks = tasksIfIdle();
            if (tasks != BUSY && tasks == tasksIfIdle()) {
                return tasks;
            }
            assertTrue(System.nanoTime() - deadline < 0, "the event loops did not become idle");
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private long tasksIfIdle() {
        long sum = 0;
        for (Loop loop : all) {
            if (!loop.isIdle()) {
                return BUSY;
            }
            sum += loop.startedTasks;
        }
        return sum;
    }

    /** Runs an action in which no loop takes part, and then waits for all of its effects. */
    void whilePaused(Runnable action) {
        awaitIdle();
        synchronized (pause) {
            action.run();
        }
        awaitIdle();
    }

    long allocatedBytes() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        return all.stream()
                .mapToLong(loop ->
                        threads.getThreadAllocatedBytes(loop.threadProperties().id()))
                .sum();
    }

    private final class Loop extends SingleThreadIoEventLoop {
        private volatile boolean isRunningTasks;
        private volatile long startedTasks;
        private volatile CompletableFuture<?> blockedUntil = CompletableFuture.completedFuture(null);
        /** When the next scheduled task is due, on the loop's ticker, or -1 if there is none. */
        private volatile long nextDeadline = -1;

        Loop(IoEventLoopGroup group, Executor executor, IoHandlerFactory factory) {
            super(group, executor, factory);
        }

        TestEventLoops owner() {
            return TestEventLoops.this;
        }

        @Override
        protected Runnable pollTask() {
            isRunningTasks = true;
            synchronized (pause) {
                Runnable task = super.pollTask();
                startedTasks += task == null ? 0 : 1;
                return task;
            }
        }

        @Override
        protected void afterRunningAllTasks() {
            super.afterRunningAllTasks();
            nextDeadline = nextScheduledTaskDeadlineNanos();
            isRunningTasks = false;
        }

        /** Wakes the loop even for the removal of a canceled timer, which would otherwise remain queued. */
        @Override
        public void lazyExecute(Runnable task) {
            execute(task);
        }

        boolean isIdle() {
            if (isShuttingDown() || !blockedUntil.isDone()) {
                return true;
            }
            if (pendingTasks() > 0 || isRunningTasks) {
                return false;
            }
            long deadline = nextDeadline;
            return deadline < 0 || deadline - ticker().nanoTime() > MAX_AWAITED_DELAY_NANOS;
        }
    }
}
