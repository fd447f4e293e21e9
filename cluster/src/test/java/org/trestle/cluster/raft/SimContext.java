package org.trestle.cluster.raft;

import io.atomix.utils.concurrent.AbstractThreadContext;
import io.atomix.utils.concurrent.Scheduled;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.sim.SimProcess;

/** Runs one of Atomix's threads as sequential tasks of a simulated process, which stop when it is killed. */
public final class SimContext extends AbstractThreadContext {
    private static final Logger LOG = LoggerFactory.getLogger(SimContext.class);
    private static @Nullable SimContext current;

    private final SimProcess process = Objects.requireNonNull(SimWorld.process, "no process is being started");
    private final Queue<Runnable> due = new ArrayDeque<>();
    private boolean awake;
    private boolean closed;
    private Duration blocked = Duration.ZERO;

    public SimContext(ThreadFactory unused) {}

    /** On a busy machine a runnable thread waits for a processor, and then runs all tasks that have queued up. */
    @Override
    public void execute(Runnable task) {
        due.add(task);
        if (!awake) {
            awake = true;
            process.after(SimWorld.wakeUp(), this::work);
        }
    }

    private void work() {
        Runnable next = due.poll();
        if (next == null) {
            awake = false;
            return;
        }
        run(next);
        process.after(blocked, this::work);
        blocked = Duration.ZERO;
    }

    /** Delays the later tasks of the running thread, as a blocking call does. */
    static void blockFor(Duration time) {
        if (current != null) {
            current.blocked = current.blocked.plus(time);
        }
    }

    /** Returns for how long the running task has blocked so far. */
    static Duration blockedTime() {
        return current == null ? Duration.ZERO : current.blocked;
    }

    private void run(Runnable task) {
        if (closed) {
            return;
        }
        current = this;
        try {
            task.run();
        } catch (RuntimeException logged) { // as Atomix's own threads do
            LOG.error("a task failed", logged);
        } finally {
            current = null;
        }
    }

    @Override
    public boolean isCurrentContext() {
        return current == this;
    }

    @Override
    public void checkThread() {
        if (current != this) {
            throw new IllegalStateException("not on the right thread");
        }
    }

    @Override
    public Scheduled schedule(Duration delay, Runnable task) {
        boolean[] cancelled = new boolean[1];
        Timers.Timer timer = process.after(
                delay.plus(blockedTime()),
                () -> execute(() -> {
                    if (!cancelled[0]) {
                        task.run();
                    }
                }));
        return () -> {
            cancelled[0] = true;
            timer.cancel();
        };
    }

    @Override
    public Scheduled schedule(Duration delay, Duration interval, Runnable task) {
        return new Repeated(delay, interval, task);
    }

    @Override
    public void close() {
        closed = true;
    }

    private final class Repeated implements Scheduled {
        private final Duration interval;
        private final Runnable task;
        private Scheduled next;

        Repeated(Duration delay, Duration interval, Runnable task) {
            this.interval = interval;
            this.task = task;
            next = schedule(delay, this::fire);
        }

        private void fire() {
            next = schedule(interval, this::fire);
            task.run();
        }

        @Override
        public void cancel() {
            next.cancel();
        }
    }
}
