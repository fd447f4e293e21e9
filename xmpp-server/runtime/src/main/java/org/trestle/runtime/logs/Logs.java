package org.trestle.runtime.logs;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.OutputStreamAppender;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.log.LogOutputs;
import org.trestle.runtime.config.NodeConfig;

/**
 * Applies the configured log level and format, and installs the rate limit and the queues. Everything else is in {@code
 * conf/logback.xml}. An operator may have changed that file, so it is not relied upon for either safeguard.
 */
public final class Logs {
    private static volatile NodeConfig.@Nullable Log settings;

    private Logs() {}

    /** Puts a queue in front of every configured appender, so that logging never blocks. Call it once per process. */
    public static void queueOutput() {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            queueOutput(context);
        }
    }

    static void queueOutput(LoggerContext context) {
        wrapAppenders(context);
        // With scan="true", Logback replaces all appenders and filters when its file changes.
        context.addConfigurationEventListener(event -> {
            if (event.getEventType().name().startsWith("CONFIGURATION_ENDED")) {
                wrapAppenders(context);
                NodeConfig.Log current = settings;
                if (current != null) {
                    apply(context, current);
                }
            }
        });
    }

    private static void wrapAppenders(LoggerContext context) {
        // Several loggers can share an appender.
        IdentityHashMap<Appender<ILoggingEvent>, QueuedAppender> queues = new IdentityHashMap<>();
        for (Logger logger : context.getLoggerList()) {
            for (Appender<ILoggingEvent> appender : appenders(logger)) {
                if (!(appender instanceof QueuedAppender)) {
                    logger.addAppender(queues.computeIfAbsent(appender, target -> {
                        QueuedAppender queue = new QueuedAppender(target, context);
                        queue.start();
                        return queue;
                    }));
                    logger.detachAppender(appender);
                }
            }
        }
    }

    private static List<Appender<ILoggingEvent>> appenders(Logger logger) {
        List<Appender<ILoggingEvent>> all = new ArrayList<>();
        logger.iteratorForAppenders().forEachRemaining(all::add);
        return all;
    }

    /** Reopens the log files before their next line, so that rotated files are no longer written to. It does not block. */
    public static void reopenFiles() {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            reopenFiles(context);
        }
    }

    static void reopenFiles(LoggerContext context) {
        for (Logger logger : context.getLoggerList()) {
            for (Appender<ILoggingEvent> appender : appenders(logger)) {
                if (appender instanceof QueuedAppender queue) {
                    queue.reopen();
                }
            }
        }
    }

    /** Publishes the number of lines that the rate limit has suppressed, and that full queues have dropped. */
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
            FunctionCounter.builder("log.dropped", context, _ -> LogOutputs.droppedLines())
                    .description("Log lines that were dropped because an output was blocked or too slow")
                    .register(registry);
        }
    }

    private static Stream<LogLimiter> limiters(LoggerContext context) {
        return context.getTurboFilterList().stream()
                .filter(LogLimiter.class::isInstance)
                .map(LogLimiter.class::cast);
    }

    public static void set(NodeConfig.Log config) {
        settings = config;
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            apply(context, config);
        }
    }

    static void apply(LoggerContext context, NodeConfig.Log config) {
        if (limiters(context).findAny().isEmpty()) {
            LogLimiter limiter = new LogLimiter(
                    System::nanoTime,
                    CompletableFuture.delayedExecutor(
                            LogLimiter.REPORT_INTERVAL.toMillis(),
                            TimeUnit.MILLISECONDS,
                            BoundedExecutors.create("log-limiter", 1, 16)));
            limiter.start();
            context.addTurboFilter(limiter);
        }
        context.getLogger("org.trestle").setLevel(Level.toLevel(config.level().name()));
        if (config.format() == NodeConfig.LogFormat.JSON) {
            for (Appender<ILoggingEvent> appender : appenders(context.getLogger(Logger.ROOT_LOGGER_NAME))) {
                Appender<ILoggingEvent> target = appender instanceof QueuedAppender queue ? queue.target() : appender;
                if (target instanceof OutputStreamAppender<ILoggingEvent> stream) {
                    JsonLogEncoder lines = new JsonLogEncoder();
                    lines.setContext(context);
                    lines.start();
                    stream.setEncoder(lines);
                }
            }
        }
    }
}
