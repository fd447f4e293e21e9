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

/** Keeps the last lines of this node's log, and hands each to the servers that are to have it. Any thread. */
public final class Syslog implements Alarms.Source, AutoCloseable {
    /** Older lines are in the log itself. */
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
     * Some lines.
     *
     * @param next the number of the line that comes after them
     */
    record Lines(List<LogLine> lines, long next) {}

    /** @param node by which servers know where a line is from */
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

    /** Lines go to these servers from now on. One change at a time. */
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

    /** Those that are kept from number {@code first} on, the latest last. */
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
                .map(
                        carrier -> new Alarm(
                                Alarm.SYSLOG_UNAVAILABLE,
                                carrier.server().toString(),
                                "serviceUnavailable",
                                "this node's log does not reach the syslog server " + carrier.server() + ": "
                                        + carrier.trouble(),
                                "see that it listens there and that nothing between refuses it; \"syslog server del\" takes it off the list"))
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
