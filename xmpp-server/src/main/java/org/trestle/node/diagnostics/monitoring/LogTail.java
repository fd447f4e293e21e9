package org.trestle.node.diagnostics.monitoring;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import org.slf4j.LoggerFactory;

/** Keeps the latest lines of this node's log in memory. Thread-safe. */
final class LogTail extends AppenderBase<ILoggingEvent> {
    /** Older lines are only in the log itself. */
    static final int MAX_LINES = 200;

    static final int MAX_LINE_CHARS = 1000;

    private final Deque<RecentLogLine> lines = new ArrayDeque<>();

    /** Starts capturing log lines. */
    void begin() {
        if (LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME) instanceof ch.qos.logback.classic.Logger root) {
            setContext(root.getLoggerContext());
            start();
            root.addAppender(this);
        }
    }

    void end() {
        if (LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME) instanceof ch.qos.logback.classic.Logger root) {
            root.detachAppender(this);
        }
        stop();
    }

    @Override
    protected void append(ILoggingEvent event) {
        String message = event.getFormattedMessage();
        String name = event.getLoggerName();
        add(new RecentLogLine(
                Instant.ofEpochMilli(event.getTimeStamp()),
                "",
                event.getLevel().toString().toLowerCase(Locale.ROOT),
                name.substring(name.lastIndexOf('.') + 1),
                message.length() > MAX_LINE_CHARS ? message.substring(0, MAX_LINE_CHARS) + "…" : message));
    }

    void add(RecentLogLine line) {
        synchronized (lines) {
            if (lines.size() == MAX_LINES) {
                lines.removeFirst();
            }
            lines.addLast(line);
        }
    }

    /** Returns the lines, the oldest first. */
    List<RecentLogLine> lines() {
        synchronized (lines) {
            return List.copyOf(lines);
        }
    }
}
