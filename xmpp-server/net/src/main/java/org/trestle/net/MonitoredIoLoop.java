package org.trestle.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import java.lang.management.ManagementFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.base.loop.FairScheduler;
import org.trestle.base.loop.MonitoredLoop;
import org.trestle.base.loop.ThreadSample;
import org.trestle.base.loop.WatchedThread;

/** An epoll or NIO event loop that publishes when it waits for input, and whether it makes progress. */
final class MonitoredIoLoop extends SingleThreadIoEventLoop
        implements MonitoredLoop, WatchedThread, FairScheduler.Host {
    private static final long WORKING = Long.MIN_VALUE;
    private static final long NO_TIMER = -1;

    private final PlacingLoopGroup group;
    private final IoHandlerContext context = new WaitObserver();
    private final FairScheduler scheduler = new FairScheduler(this, System::nanoTime);

    /** The deadline of the next timer while the loop waits, and {@link #WORKING} otherwise. */
    private volatile long idleUntilNanos = WORKING;

    /** Zero until the first task starts the thread. */
    private volatile long threadId;

    /** Counts the polls for input and for tasks. Only the loop writes it, so it needs no atomic update and no fence. */
    private final AtomicLong steps = new AtomicLong();

    MonitoredIoLoop(PlacingLoopGroup parent, Executor executor, IoHandlerFactory handlers) {
        super(parent, executor, handlers);
        group = parent;
    }

    @Override
    @SuppressWarnings("deprecation") // Netty's bootstraps register their channels through this method.
    public ChannelFuture register(Channel channel) {
        group.serverSockets().registering(channel);
        return super.register(channel);
    }

    @Override
    protected void run() {
        threadId = threadProperties().id();
        super.run();
    }

    @Override
    protected @Nullable Runnable pollTask() {
        countStep();
        return super.pollTask();
    }

    private void countStep() {
        steps.setOpaque(steps.getPlain() + 1);
    }

    @Override
    public long progress() {
        return steps.getOpaque();
    }

    @Override
    public ThreadSample sample() {
        return ThreadSample.of(threadId);
    }

    @Override
    protected int runIo() {
        scheduler.beginRound();
        countStep();
        try {
            return ioHandler().run(context);
        } finally {
            idleUntilNanos = WORKING;
        }
    }

    @Override
    public boolean isIdle() {
        // The queue is read first. In the other order, the loop could take a task between the two reads.
        return pendingTasks() == 0 && ticker().nanoTime() < idleUntilNanos;
    }

    @Override
    public FairScheduler scheduler() {
        return scheduler;
    }

    /** Netty collects the due timers once after each poll, whereas it runs queued tasks for up to a second without a poll. */
    @Override
    public void executeAfterPoll(Runnable task) {
        schedule(task, 0, TimeUnit.NANOSECONDS);
    }

    @Override
    public long cpuNanos() {
        return threadId == 0 ? 0 : ManagementFactory.getThreadMXBean().getThreadCpuTime(threadId);
    }

    private final class WaitObserver implements IoHandlerContext {
        @Override
        public boolean canBlock() {
            if (hasTasks() || hasScheduledTasks()) {
                return false;
            }
            long deadline = nextScheduledTaskDeadlineNanos();
            idleUntilNanos = deadline == NO_TIMER ? Long.MAX_VALUE : deadline;
            return true;
        }

        /** Netty calls this between the wait and the first read, which {@code MonitoredIoLoopTest} verifies. */
        @Override
        public boolean shouldReportActiveIoTime() {
            idleUntilNanos = WORKING;
            return false;
        }

        @Override
        public long delayNanos(long nowNanos) {
            return MonitoredIoLoop.this.delayNanos(nowNanos);
        }

        @Override
        public long deadlineNanos() {
            return MonitoredIoLoop.this.deadlineNanos();
        }
    }
}
