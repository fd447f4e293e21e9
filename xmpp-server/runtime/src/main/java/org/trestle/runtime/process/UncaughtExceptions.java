package org.trestle.runtime.process;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BackgroundTaskHealth;

/**
 * Logs every uncaught exception in a thread or an executor task, and raises an alarm that stays until the node is
 * restarted. Without this handler, the JVM would print the exception to standard error, bypassing the log and its rate
 * limit.
 */
public final class UncaughtExceptions implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(UncaughtExceptions.class);

    private final Thread.@Nullable UncaughtExceptionHandler previous = Thread.getDefaultUncaughtExceptionHandler();

    public UncaughtExceptions(BackgroundTaskHealth monitor) {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            LOG.error("internal error in thread {}", thread.getName(), failure);
            monitor.failed(failure);
        });
    }

    @Override
    public void close() {
        Thread.setDefaultUncaughtExceptionHandler(previous);
    }
}
