package org.trestle.runtime.logs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class LogLimiterTest {
    private static final int BURST =
            (int) LogLimiter.Rate.WARNING.declaration.limit().burst();

    private final AtomicLong nanos = new AtomicLong();
    private final List<Runnable> reports = new ArrayList<>();
    private final LogLimiter limiter = new LogLimiter(nanos::get, reports::add);
    private final LoggerContext context = new LoggerContext();
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private final Logger log = context.getLogger("library");

    @BeforeEach
    void install() {
        lines.start();
        context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(lines);
        context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.INFO);
        limiter.start();
        context.addTurboFilter(limiter);
    }

    private String last() {
        return lines.list.get(lines.list.size() - 1).getFormattedMessage();
    }

    @Test
    void floodIsLimitedAndReportedAndHidesNothingElse() {
        for (int i = 0; i < 1000; i++) {
            log.warn("bad request from {}", i);
            log.debug("disabled {}", i);
        }
        assertEquals(BURST, lines.list.size());
        assertEquals(1000 - BURST, limiter.suppressed());
        log.warn("the disk is full");
        assertEquals("the disk is full", last());

        assertEquals(1, reports.size());
        reports.remove(0).run();
        assertEquals("log rate limit: suppressed 950 lines of library with the format \"bad request from {}\"", last());

        nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
        log.warn("bad request from {}", "first");
        log.warn("bad request from {}", "second");
        assertEquals("bad request from first", last());
        assertEquals(1, reports.size());
    }

    @Test
    void limitsMessagesThatAllDiffer() {
        for (int i = 0; i < 1000; i++) {
            log.warn("bad request " + i);
        }
        assertEquals(BURST, lines.list.size());
        context.getLogger("other").warn("the disk is full");
        assertEquals("the disk is full", last());
        reports.remove(0).run();
        assertEquals("log rate limit: suppressed 940 other lines", last());
    }

    @Test
    void stackTracesCostMore() {
        for (int i = 0; i < 100; i++) {
            log.error("failed for {}", i, new IllegalStateException());
        }
        assertEquals(BURST / LogLimiter.STACK_TRACE_COST, lines.list.size());
    }
}
