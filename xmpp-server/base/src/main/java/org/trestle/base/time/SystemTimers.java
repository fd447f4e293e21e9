package org.trestle.base.time;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The system clock, with timers that run on the given executor (an event loop of the node). */
public final class SystemTimers implements Timers {
    private static final Logger LOG = LoggerFactory.getLogger(SystemTimers.class);

    private final ScheduledExecutorService executor;
    private final Consumer<Throwable> onFailure;

    public SystemTimers(ScheduledExecutorService executor) {
        this(executor, failure -> {});
    }

    /** @param onFailure receives what a task throws, after it has been logged; the executor would discard it silently */
    public SystemTimers(ScheduledExecutorService executor, Consumer<Throwable> onFailure) {
        this.executor = executor;
        this.onFailure = onFailure;
    }

    @Override
    public long nanos() {
        return System.nanoTime();
    }

    @Override
    public Instant now() {
        return Instant.now();
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        Future<?> scheduled = executor.schedule(() -> run(task), delay.toNanos(), TimeUnit.NANOSECONDS);
        return () -> scheduled.cancel(false);
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (RejectedExecutionException stopping) {
            LOG.debug("a timer task ended because an executor is shutting down", stopping);
        } catch (RuntimeException failure) {
            LOG.error("internal error in a timer task", failure);
            onFailure.accept(failure);
        }
    }

    @Override
    public Timers on(ScheduledExecutorService loop) {
        return new SystemTimers(loop, onFailure);
    }
}
