package org.trestle.deploy.simulation.runtime;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.AbstractEventExecutor;
import io.netty.util.concurrent.DefaultPromise;
import io.netty.util.concurrent.ScheduledFuture;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.Delayed;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.trestle.base.loop.MonitoredLoop;
import org.trestle.base.loop.ThreadSample;
import org.trestle.base.loop.WatchedThread;
import org.trestle.base.time.Timers;

/**
 * A simulated thread. Like a netty event loop, it alternates between network input and queued tasks. Each iteration starts
 * after a random delay, which interleaves the threads. A task is never interrupted.
 */
public class SimLoop extends AbstractEventExecutor implements MonitoredLoop, WatchedThread {
    private static final long IDLE_DELAY_NANOS = 100_000;
    private static final int MAX_TASKS_PER_ITERATION = 256;

    /** How a thread that makes no progress appears to a watchdog. */
    public enum Blocking {
        /** The thread waits for a lock or a condition. */
        WAIT,
        SYSTEM_CALL,
        ENDLESS_LOOP
    }

    private final World world;
    private final SimHost host;
    private final String name;
    private final int identity;
    private final Queue<Runnable> input = new ArrayDeque<>();
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final Map<Object, Object> threadLocals = new IdentityHashMap<>(4);
    private final Runnable iteration = this::iterate;
    private long maxDelayNanos = IDLE_DELAY_NANOS;
    private boolean awake;
    private long blockedUntilNanos;
    private long handOffs;
    private long steps;
    private long lastStepNanos;
    private Blocking blocking = Blocking.WAIT;

    SimLoop(World world, SimHost host, String name) {
        this.world = world;
        this.host = host;
        this.name = name;
        this.identity = world.nextIdentity();
    }

    public SimHost host() {
        return host;
    }

    Map<Object, Object> threadLocals() {
        return threadLocals;
    }

    /** Lets each iteration wait for up to this long, as on an overloaded host. Zero ends the overload. */
    public void overload(Duration maxDelay) {
        maxDelayNanos = Math.max(IDLE_DELAY_NANOS, maxDelay.toNanos());
    }

    @Override
    public void execute(Runnable task) {
        lazyExecute(task);
        wake();
    }

    @Override
    public void lazyExecute(Runnable task) {
        tasks.add(task);
        if (world.loop() != null && !inEventLoop()) {
            handOffs++;
        }
    }

    /** Returns the number of tasks that other threads have given to this one. */
    public long handOffs() {
        return handOffs;
    }

    @Override
    public boolean isIdle() {
        return tasks.isEmpty() && !inEventLoop() && blockedNanos() == 0;
    }

    /** Simulated work takes no time. */
    @Override
    public long cpuNanos() {
        return 0;
    }

    /** Queues the handling of network input. */
    public void receive(Runnable handler) {
        input.add(handler);
        wake();
    }

    /** Runs a task on this thread at once. */
    public void runNow(Runnable task) {
        SimLoop caller = world.loop();
        world.enter(this);
        try {
            task.run();
        } finally {
            world.enter(caller);
        }
    }

    /** Runs queued tasks at once until the condition holds, for a caller that would wait for this thread. */
    public void runUntil(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            runNow(tasks.remove());
        }
    }

    /** Delays the later tasks and input, as a blocking call does. */
    public void block(long nanos) {
        block(nanos, Blocking.WAIT);
    }

    public void block(long nanos, Blocking how) {
        blocking = how;
        steps++; // The blocking task may be the first of this thread.
        blockedUntilNanos = Math.max(blockedUntilNanos, world.nanos() + nanos);
    }

    @Override
    public long progress() {
        return steps;
    }

    @Override
    public ThreadSample sample() {
        boolean isBlocked = blockedNanos() > 0;
        long cpuNanos = isBlocked && blocking != Blocking.ENDLESS_LOOP ? 0 : host.nanos() - lastStepNanos;
        return new ThreadSample(name, !isBlocked || blocking != Blocking.WAIT, cpuNanos, blocking::name);
    }

    @Override
    public boolean usesDisk() {
        return !host.loops().contains(this);
    }

    private long blockedNanos() {
        return Math.max(0, blockedUntilNanos - world.nanos());
    }

    void wake() {
        if (!awake && host.isRunning() && !(input.isEmpty() && tasks.isEmpty())) {
            awake = true;
            world.timers()
                    .after(Duration.ofNanos(blockedNanos() + world.random().nextLong(maxDelayNanos)), iteration);
        }
    }

    private void iterate() {
        if (host.isRunning()) {
            world.enter(this);
            run(input, input.size());
            run(tasks, world.chance(20) ? 1 + world.random().nextInt(4) : MAX_TASKS_PER_ITERATION);
            world.enter(null);
        }
        awake = false;
        wake();
    }

    private void run(Queue<Runnable> queue, int limit) {
        for (int i = 0; i < limit && !queue.isEmpty() && !host.isDead() && blockedNanos() == 0; i++) {
            steps++;
            lastStepNanos = host.nanos();
            try {
                queue.remove().run();
            } catch (RuntimeException failure) {
                world.fail(toString(), failure);
            }
        }
    }

    private final class ScheduledTask extends DefaultPromise<Object> implements ScheduledFuture<Object> {
        private final Runnable task;
        private final long periodNanos;
        private long dueNanos;
        private Timers.Timer timer;

        /** @param periodNanos the time between two runs, or zero if the task runs once */
        ScheduledTask(Runnable task, long delayNanos, long periodNanos) {
            super(SimLoop.this);
            this.task = task;
            this.periodNanos = periodNanos;
            runAfter(delayNanos);
        }

        private void runAfter(long delayNanos) {
            dueNanos = host.nanos() + delayNanos;
            timer = world.timers().after(host.trueDuration(delayNanos), () -> execute(this::run));
        }

        private void run() {
            if (periodNanos > 0 && !isCancelled()) {
                runAfter(periodNanos);
                task.run();
            } else if (setUncancellable()) {
                task.run();
                trySuccess(null);
            }
        }

        @Override
        public boolean cancel(boolean interrupt) {
            timer.cancel();
            return super.cancel(interrupt);
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(dueNanos - host.nanos(), TimeUnit.NANOSECONDS);
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        return new ScheduledTask(task, unit.toNanos(delay), 0);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long delay, long period, TimeUnit unit) {
        return new ScheduledTask(task, unit.toNanos(delay), unit.toNanos(period));
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
        // The compiler chooses this overload for a method reference that returns a value. No caller reads that value.
        @SuppressWarnings("unchecked")
        ScheduledFuture<V> future = (ScheduledFuture<V>) schedule(
                () -> {
                    try {
                        task.call();
                    } catch (Exception failure) {
                        world.fail(toString(), failure);
                    }
                },
                delay,
                unit);
        return future;
    }

    @Override
    public boolean inEventLoop(Thread thread) {
        return world.loop() == this;
    }

    @Override
    public EventLoopGroup parent() {
        return host.group();
    }

    @Override
    public EventLoop next() {
        return this;
    }

    @Override
    public ChannelFuture register(Channel channel) {
        return register(new DefaultChannelPromise(channel, this));
    }

    @Override
    public ChannelFuture register(ChannelPromise promise) {
        promise.channel().unsafe().register(this, promise);
        return promise;
    }

    @Override
    @Deprecated
    public ChannelFuture register(Channel channel, ChannelPromise promise) {
        return register(promise);
    }

    @Override
    public boolean isShuttingDown() {
        return false;
    }

    @Override
    public io.netty.util.concurrent.Future<?> shutdownGracefully(long quiet, long timeout, TimeUnit unit) {
        return terminationFuture();
    }

    @Override
    public io.netty.util.concurrent.Future<?> terminationFuture() {
        throw new UnsupportedOperationException("a simulated thread ends with its process");
    }

    @Override
    @Deprecated
    public void shutdown() {
        terminationFuture();
    }

    @Override
    public boolean isShutdown() {
        return false;
    }

    @Override
    public boolean isTerminated() {
        return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return false;
    }

    @Override
    public int hashCode() {
        return identity;
    }

    @Override
    public boolean equals(Object other) {
        return this == other;
    }

    @Override
    public String toString() {
        return host.name() + "/" + name;
    }
}
