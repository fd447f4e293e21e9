package org.trestle.runtime.logs;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.RateLimit;

/**
 * Rate limits all log output of the process, including that of libraries, before it reaches any appender. Each log
 * statement has its own token bucket, so a flood of one message does not hide others. Thread-safe.
 *
 * <p>A statement is identified by its logger and its format string. Some libraries format their messages themselves, so
 * every message looks like a new statement. Each logger therefore also has a rate limit for new format strings.
 */
public final class LogLimiter extends TurboFilter {
    public static final LimitedRate LOG_WARNINGS = new LimitedRate(
                    "log-warnings",
                    RateLimit.oneEvery(Duration.ofSeconds(1), 50),
                    "Warnings and errors of one log statement. A stack trace counts as 10 lines.",
                    "The line is suppressed and counted.")
            .withoutAlarm();
    public static final LimitedRate LOG_INFO_LINES = new LimitedRate(
                    "log-info-lines",
                    RateLimit.oneEvery(Duration.ofMillis(100), 200),
                    "Lines of one log statement at level info",
                    "The line is suppressed and counted.")
            .withoutAlarm();
    public static final LimitedRate LOG_DEBUG_LINES = new LimitedRate(
                    "log-debug-lines",
                    RateLimit.oneEvery(Duration.ofMillis(5), 2000),
                    "Lines of one log statement at level debug",
                    "The line is suppressed and counted.")
            .withoutAlarm();

    static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);

    /** For the rate limit, a log event with a stack trace counts as this many lines. */
    static final int STACK_TRACE_COST = 10;

    private static final int MAX_FORMATS_PER_LOGGER = 128;
    private static final int MAX_FORMAT_CHARS = 200;
    private static final int MAX_REPORTED_STATEMENTS = 10;

    private final LongSupplier nanos;
    private final Executor afterInterval;
    private final Map<Logger, Statements> loggers = new ConcurrentHashMap<>();
    private final LongAdder suppressedTotal = new LongAdder();

    /**
     * The number of suppressed lines of each log statement that have not been reported yet. Its monitor also guards
     * {@link #unreportedOthers}.
     */
    private final Map<Statement, Long> unreported = new LinkedHashMap<>();

    private long unreportedOthers;

    /** The rate limit of one log statement, which depends on its level. */
    enum Rate {
        WARNING(LOG_WARNINGS),
        INFO(LOG_INFO_LINES),
        DEBUG(LOG_DEBUG_LINES);

        @SuppressWarnings("ImmutableEnumChecker") // A LimitedRate changes only its count of refusals.
        final LimitedRate declaration;

        Rate(LimitedRate declaration) {
            this.declaration = declaration;
        }

        static Rate of(Level level) {
            return level.isGreaterOrEqual(Level.WARN) ? WARNING : level.isGreaterOrEqual(Level.INFO) ? INFO : DEBUG;
        }
    }

    private record Statement(String logger, Rate rate, String format) {}

    /** The token buckets of one logger's statements. */
    private final class Statements {
        private final Map<Statement, KeyedRateLimiter> recent = BoundedMap.lru(MAX_FORMATS_PER_LOGGER);
        private final Map<Rate, KeyedRateLimiter> unseen = new EnumMap<>(Rate.class);

        boolean admit(Statement statement, int cost) {
            synchronized (recent) {
                KeyedRateLimiter bucket = recent.get(statement);
                if (bucket == null) {
                    if (!unseen.computeIfAbsent(statement.rate(), this::newBucket)
                            .tryAcquire("", cost)) {
                        return false;
                    }
                    bucket = newBucket(statement.rate());
                    recent.put(statement, bucket);
                }
                return bucket.tryAcquire("", cost);
            }
        }

        private KeyedRateLimiter newBucket(Rate rate) {
            return new KeyedRateLimiter(rate.declaration, nanos);
        }
    }

    /** @param afterInterval runs a task after {@link #REPORT_INTERVAL} */
    LogLimiter(LongSupplier nanos, Executor afterInterval) {
        this.nanos = nanos;
        this.afterInterval = afterInterval;
    }

    /**
     * Decides whether a line is logged. Logback calls this for disabled levels too, and without a format for checks
     * such as {@code isDebugEnabled}.
     */
    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String format,
            @Nullable Object @Nullable [] arguments,
            @Nullable Throwable thrown) {
        if (format == null
                || !level.isGreaterOrEqual(logger.getEffectiveLevel())
                || logger.getName().equals(LogLimiter.class.getName())) {
            return FilterReply.NEUTRAL;
        }
        boolean stackTrace = thrown != null
                || (arguments != null && arguments.length > 0 && arguments[arguments.length - 1] instanceof Throwable);
        Statement statement = new Statement(
                logger.getName(), Rate.of(level), format.substring(0, Math.min(format.length(), MAX_FORMAT_CHARS)));
        if (loggers.computeIfAbsent(logger, _ -> new Statements())
                .admit(statement, stackTrace ? STACK_TRACE_COST : 1)) {
            return FilterReply.NEUTRAL;
        }
        suppress(statement, logger.getLoggerContext());
        return FilterReply.DENY;
    }

    private void suppress(Statement statement, LoggerContext context) {
        suppressedTotal.increment();
        boolean first;
        synchronized (unreported) {
            first = unreported.isEmpty();
            if (unreported.size() < MAX_REPORTED_STATEMENTS || unreported.containsKey(statement)) {
                unreported.merge(statement, 1L, Long::sum);
            } else {
                unreportedOthers++;
            }
        }
        if (first) {
            afterInterval.execute(() -> report(context.getLogger(LogLimiter.class)));
        }
    }

    private void report(Logger log) {
        Map<Statement, Long> counts;
        long others;
        synchronized (unreported) {
            counts = new LinkedHashMap<>(unreported);
            others = unreportedOthers;
            unreported.clear();
            unreportedOthers = 0;
        }
        counts.forEach((statement, count) -> log.warn(
                "log rate limit: suppressed {} lines of {} with the format \"{}\"",
                count,
                statement.logger(),
                statement.format()));
        if (others > 0) {
            log.warn("log rate limit: suppressed {} other lines", others);
        }
    }

    long suppressed() {
        return suppressedTotal.sum();
    }
}
