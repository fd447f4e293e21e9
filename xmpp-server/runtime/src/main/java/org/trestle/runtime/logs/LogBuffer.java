package org.trestle.runtime.logs;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/** Retains the node's most recent log lines, and passes each new line to its listeners. Thread-safe. */
public final class LogBuffer implements AutoCloseable {
    /** The number of lines retained in memory. Older lines are only in the log itself. */
    public static final int MAX_LINES = 1000;

    private final Deque<LogLine> recent = new ArrayDeque<>();
    private long count;
    private final List<Consumer<LogLine>> listeners = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            add(LogLine.of(event));
        }
    };

    /**
     * A range of log lines.
     *
     * @param next the sequence number of the line that follows them
     */
    public record Lines(List<LogLine> lines, long next) {}

    /** Starts capturing the log of this process. */
    public void start() {
        if (LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME) instanceof Logger root) {
            appender.setContext(root.getLoggerContext());
            appender.start();
            root.addAppender(appender);
        }
    }

    /** Registers a listener, which runs on the thread that logs and must not block. */
    public void onLine(Consumer<LogLine> listener) {
        listeners.add(listener);
    }

    public void add(LogLine line) {
        synchronized (recent) {
            if (recent.size() == MAX_LINES) {
                recent.removeFirst();
            }
            recent.addLast(line);
            count++;
        }
        listeners.forEach(listener -> listener.accept(line));
    }

    /** Returns the retained lines from sequence number {@code first} onward, oldest first. */
    public Lines since(long first) {
        synchronized (recent) {
            long skip = Math.max(0, first - (count - recent.size()));
            return new Lines(recent.stream().skip(skip).toList(), count);
        }
    }

    /** Returns the last lines, oldest first. */
    public List<LogLine> last(int maxLines) {
        synchronized (recent) {
            return since(count - maxLines).lines();
        }
    }

    @Override
    public void close() {
        if (LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME) instanceof Logger root) {
            root.detachAppender(appender);
        }
        appender.stop();
    }
}
