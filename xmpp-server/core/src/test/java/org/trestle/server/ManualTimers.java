package org.trestle.server;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import org.trestle.base.time.SystemTimers;
import org.trestle.base.time.Timers;

/** A clock that advances only when the test advances it. */
public final class ManualTimers implements Timers {
    private record Task(long due, Runnable run) {}

    private final List<Task> tasks = new ArrayList<>();
    private final Executor steps;
    private volatile long now;

    public ManualTimers() {
        this(Runnable::run);
    }

    /** @param steps runs each advance of the clock on the calling thread */
    ManualTimers(Executor steps) {
        this.steps = steps;
    }

    @Override
    public long nanos() {
        return now;
    }

    @Override
    public Instant now() {
        return Instant.EPOCH.plusNanos(now);
    }

    @Override
    public Timer after(Duration delay, Runnable run) {
        Task task = new Task(now + delay.toNanos(), run);
        synchronized (tasks) {
            tasks.add(task);
        }
        return () -> {
            synchronized (tasks) {
                tasks.remove(task);
            }
        };
    }

    /** The short delays that an event loop uses for batching pass in real time, so that tests need not advance them. */
    @Override
    public Timers on(ScheduledExecutorService loop) {
        Timers real = new SystemTimers(loop);
        return new Timers() {
            @Override
            public long nanos() {
                return ManualTimers.this.nanos();
            }

            @Override
            public Instant now() {
                return ManualTimers.this.now();
            }

            @Override
            public Timer after(Duration delay, Runnable task) {
                return real.after(delay, task);
            }
        };
    }

    public void advance(Duration by) {
        steps.execute(() -> {
            long end = now + by.toNanos();
            for (Task next = due(end); next != null; next = due(end)) {
                now = next.due;
                next.run.run();
            }
            now = end;
        });
    }

    /** Like {@link #advance}, but a periodic task runs once instead of once per period, so that days pass quickly. */
    public void jump(Duration by) {
        steps.execute(() -> {
            now += by.toNanos();
            for (Task next = due(now); next != null; next = due(now)) {
                next.run.run();
            }
        });
    }

    private Task due(long end) {
        synchronized (tasks) {
            Task next = tasks.stream()
                    .min(Comparator.comparingLong(Task::due))
                    .filter(task -> task.due <= end)
                    .orElse(null);
            tasks.remove(next);
            return next;
        }
    }
}
