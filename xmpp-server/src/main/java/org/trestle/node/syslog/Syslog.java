package org.trestle.node.syslog;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.slf4j.LoggerFactory;
import org.trestle.node.diagnostics.alarms.Alarm;
import org.trestle.node.diagnostics.alarms.AlarmTracker;
import org.trestle.node.settings.SyslogState;
import org.trestle.node.settings.SyslogState.Server;

/** Retains the node's most recent log lines and forwards each line to the configured syslog servers. Thread-safe. */
public final class Syslog implements AlarmTracker.Source, AutoCloseable {
    /** The number of lines retained in memory. Older lines are only in the log itself. */
    static final int MAX_RETAINED_LINES = 1000;

    private final SyslogFormat format;
    private final Deque<LogLine> recent = new ArrayDeque<>();
    private long count;
    private volatile List<SyslogSender> senders = List.of();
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
    record Lines(List<LogLine> lines, long next) {}

    /** @param node the host name to send in syslog messages */
    public Syslog(String node) {
        format = new SyslogFormat(node, ProcessHandle.current().pid());
    }

    void begin(SyslogState state) {
        if (LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME) instanceof Logger root) {
            appender.setContext(root.getLoggerContext());
            appender.start();
            root.addAppender(appender);
        }
        configure(state);
    }

    /** Sets the servers that receive subsequent lines. Calls must not overlap. */
    void configure(SyslogState state) {
        List<Server> wanted = state.enabled() ? state.servers() : List.of();
        List<SyslogSender> before = senders;
        List<SyslogSender> now = new ArrayList<>();
        for (Server server : wanted) {
            now.add(before.stream()
                    .filter(sender -> sender.server().equals(server))
                    .findFirst()
                    .orElseGet(() -> new SyslogSender(server)));
        }
        senders = List.copyOf(now);
        before.stream().filter(sender -> !now.contains(sender)).forEach(SyslogSender::close);
    }

    List<SyslogSender> senders() {
        return senders;
    }

    void add(LogLine line) {
        synchronized (recent) {
            if (recent.size() == MAX_RETAINED_LINES) {
                recent.removeFirst();
            }
            recent.addLast(line);
            count++;
        }
        List<SyslogSender> all = senders;
        if (!all.isEmpty()) {
            byte[] bytes = format.bytes(line);
            all.forEach(sender -> sender.enqueue(bytes));
        }
    }

    /** Returns the retained lines from sequence number {@code first} onward, oldest first. */
    Lines since(long first) {
        synchronized (recent) {
            long skip = Math.max(0, first - (count - recent.size()));
            return new Lines(recent.stream().skip(skip).toList(), count);
        }
    }

    @Override
    public List<Alarm> now() {
        return senders.stream()
                .filter(sender -> sender.failure() != null)
                .map(sender -> new Alarm(
                        Alarm.SYSLOG_UNAVAILABLE,
                        sender.server().toString(),
                        "serviceUnavailable",
                        "this node's log does not reach the syslog server " + sender.server() + ": " + sender.failure(),
                        "check that the server is listening and that no firewall blocks it, or remove it "
                                + "with \"syslog server del\""))
                .toList();
    }

    @Override
    public void close() {
        if (LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME) instanceof Logger root) {
            root.detachAppender(appender);
        }
        appender.stop();
        senders.forEach(SyslogSender::close);
        senders = List.of();
    }
}
