package org.trestle.node.syslog;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.slf4j.LoggerFactory;
import org.trestle.node.alarms.Alarm;
import org.trestle.node.alarms.Alarms;
import org.trestle.node.settings.SyslogState;
import org.trestle.node.settings.SyslogState.Server;

/** Retains the node's most recent log lines and forwards each line to the configured syslog servers. Thread-safe. */
public final class Syslog implements Alarms.Source, AutoCloseable {
    /** The number of lines retained in memory. Older lines are only in the log itself. */
    static final int KEPT = 1000;

    private final SyslogFormat format;
    private final Deque<LogLine> last = new ArrayDeque<>();
    private long count;
    private volatile List<Carrier> carriers = List.of();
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
        send(state);
    }

    /** Sets the servers that receive subsequent lines. Calls must not overlap. */
    void send(SyslogState state) {
        List<Server> wanted = state.enabled() ? state.servers() : List.of();
        List<Carrier> before = carriers;
        List<Carrier> now = new ArrayList<>();
        for (Server server : wanted) {
            now.add(before.stream()
                    .filter(carrier -> carrier.server().equals(server))
                    .findFirst()
                    .orElseGet(() -> new Carrier(server)));
        }
        carriers = List.copyOf(now);
        before.stream().filter(carrier -> !now.contains(carrier)).forEach(Carrier::close);
    }

    List<Carrier> carriers() {
        return carriers;
    }

    void add(LogLine line) {
        synchronized (last) {
            if (last.size() == KEPT) {
                last.removeFirst();
            }
            last.addLast(line);
            count++;
        }
        List<Carrier> all = carriers;
        if (!all.isEmpty()) {
            byte[] bytes = format.bytes(line);
            all.forEach(carrier -> carrier.take(bytes));
        }
    }

    /** Returns the retained lines from sequence number {@code first} onward, oldest first. */
    Lines since(long first) {
        synchronized (last) {
            long skip = Math.max(0, first - (count - last.size()));
            return new Lines(last.stream().skip(skip).toList(), count);
        }
    }

    @Override
    public List<Alarm> now() {
        return carriers.stream()
                .filter(carrier -> carrier.trouble() != null)
                .map(carrier -> new Alarm(
                        Alarm.SYSLOG_UNAVAILABLE,
                        carrier.server().toString(),
                        "serviceUnavailable",
                        "this node's log does not reach the syslog server " + carrier.server() + ": "
                                + carrier.trouble(),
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
        carriers.forEach(Carrier::close);
        carriers = List.of();
    }
}
