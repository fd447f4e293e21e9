package org.trestle.runtime.logs;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.log.LogOutputs;

/**
 * Passes log events to one appender on a thread of its own, so that a blocked pipe, disk or socket stops neither the
 * threads that log nor the other appenders. A full queue drops its oldest lines, because the newest ones explain an exit.
 * Logback's {@code AsyncAppender} is not used, because it neither counts what it drops nor limits its memory. Thread-safe.
 */
final class QueuedAppender extends UnsynchronizedAppenderBase<ILoggingEvent> implements LogOutputs.Output {
    static final long MAX_QUEUED_BYTES = 4 << 20;

    /** While lines are being dropped, this many are written between two reports, which would otherwise double the output. */
    private static final int LINES_BETWEEN_REPORTS = 1000;

    private static final Logger log = LoggerFactory.getLogger(QueuedAppender.class);

    private final Appender<ILoggingEvent> target;
    private final LoggerContext loggers;
    private final Thread writer;

    /** Its monitor guards the other mutable fields, and is never held during output. */
    private final Deque<LogEventSnapshot> queue = new ArrayDeque<>();

    private long queuedBytes;
    private long unreportedDrops;
    private int linesUntilReport;
    private boolean mustReopen;
    private boolean isWriting;

    QueuedAppender(Appender<ILoggingEvent> target, LoggerContext loggers) {
        this.target = target;
        this.loggers = loggers;
        this.writer = new Thread(this::write, "log-" + target.getName());
        writer.setDaemon(true);
        setContext(loggers);
        setName(target.getName());
    }

    Appender<ILoggingEvent> target() {
        return target;
    }

    @Override
    public void start() {
        super.start();
        LogOutputs.register(this);
        writer.start();
    }

    @Override
    protected void append(ILoggingEvent event) {
        LogEventSnapshot line = LogEventSnapshot.of(event, loggers);
        synchronized (queue) {
            while (!queue.isEmpty() && queuedBytes + line.bytes() > MAX_QUEUED_BYTES) {
                queuedBytes -= queue.removeFirst().bytes();
                unreportedDrops++;
                LogOutputs.countDroppedLine();
            }
            queue.addLast(line);
            queuedBytes += line.bytes();
            queue.notifyAll();
        }
    }

    /** Makes the writer reopen its file, if it has one, before the next line. */
    void reopen() {
        synchronized (queue) {
            mustReopen = true;
            queue.notifyAll();
        }
    }

    @Override
    public boolean hasPendingLines() {
        synchronized (queue) {
            return isWriting || !queue.isEmpty();
        }
    }

    private void write() {
        try {
            for (Runnable step = nextStep(); step != null; step = nextStep()) {
                step.run();
            }
            target.stop();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } finally {
            LogOutputs.unregister(this);
        }
    }

    /** Waits for work, and returns null when this appender has been stopped and nothing is left. */
    private @Nullable Runnable nextStep() throws InterruptedException {
        synchronized (queue) {
            isWriting = false;
            while (queue.isEmpty() && !mustReopen) {
                if (!isStarted()) {
                    return null;
                }
                linesUntilReport = 0;
                queue.wait();
            }
            isWriting = true;
            if (mustReopen) {
                mustReopen = false;
                return this::reopenFile;
            }
            if (unreportedDrops > 0 && (linesUntilReport == 0 || queue.size() == 1)) {
                long dropped = unreportedDrops;
                unreportedDrops = 0;
                linesUntilReport = LINES_BETWEEN_REPORTS;
                return () -> reportDrops(dropped);
            }
            LogEventSnapshot line = queue.removeFirst();
            queuedBytes -= line.bytes();
            linesUntilReport = Math.max(0, linesUntilReport - 1);
            return () -> target.doAppend(line.event());
        }
    }

    /** Writes directly to the target, so that the report marks the gap and cannot be dropped itself. */
    private void reportDrops(long lines) {
        target.doAppend(new LoggingEvent(
                QueuedAppender.class.getName(),
                loggers.getLogger(QueuedAppender.class),
                Level.WARN,
                "log lines were dropped because the output was blocked or too slow; check its reader or disk: output={} dropped={}",
                null,
                new Object[] {getName(), lines}));
    }

    private void reopenFile() {
        if (target instanceof FileAppender<?> file && file.isStarted()) {
            try {
                file.openFile(file.getFile());
            } catch (IOException unwritable) {
                log.warn("cannot reopen the log file {}: {}", file.getFile(), unwritable.getMessage());
            }
        }
    }

    /** Waits briefly for the queued lines. The writer stops the target, because that blocks while its output does. */
    @Override
    public void stop() {
        synchronized (queue) {
            super.stop();
            queue.notifyAll();
        }
        try {
            writer.join(LogOutputs.FLUSH_TIMEOUT.toMillis());
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }
}
