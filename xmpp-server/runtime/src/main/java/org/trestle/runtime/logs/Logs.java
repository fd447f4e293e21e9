package org.trestle.runtime.logs;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.OutputStreamAppender;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.runtime.config.NodeConfig;

/** Applies the configured log level and format, and installs the rate limit. Everything else is in {@code conf/logback.xml}. */
public final class Logs {
    private Logs() {}

    /** Publishes the number of lines that the rate limit has suppressed. */
    public static void meter(MeterRegistry registry) {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            FunctionCounter.builder(
                            "log.suppressed",
                            context,
                            all -> limiters(all)
                                    .mapToLong(LogLimiter::suppressed)
                                    .sum())
                    .description("Log lines that the rate limit has suppressed")
                    .register(registry);
        }
    }

    private static Stream<LogLimiter> limiters(LoggerContext context) {
        return context.getTurboFilterList().stream()
                .filter(LogLimiter.class::isInstance)
                .map(LogLimiter.class::cast);
    }

    public static void set(NodeConfig.Log config) {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context
                && limiters(context).findAny().isEmpty()) {
            LogLimiter limiter = new LogLimiter(
                    System::nanoTime,
                    CompletableFuture.delayedExecutor(
                            LogLimiter.REPORT_INTERVAL.toMillis(),
                            TimeUnit.MILLISECONDS,
                            BoundedExecutors.create("log-limiter", 1, 16)));
            limiter.start();
            context.addTurboFilter(limiter);
        }
        if (LoggerFactory.getLogger("org.trestle") instanceof Logger own) {
            own.setLevel(Level.toLevel(config.level().name()));
        }
        if (config.format() == NodeConfig.LogFormat.JSON
                && LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME) instanceof Logger root) {
            for (Iterator<Appender<ILoggingEvent>> each = root.iteratorForAppenders(); each.hasNext(); ) {
                if (each.next() instanceof OutputStreamAppender<ILoggingEvent> stream) {
                    JsonLogEncoder lines = new JsonLogEncoder();
                    lines.setContext(root.getLoggerContext());
                    lines.start();
                    stream.setEncoder(lines);
                }
            }
        }
    }
}
