package org.trestle.operations.syslog;

import java.util.ArrayList;
import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.runtime.logs.LogBuffer;
import org.trestle.runtime.logs.LogLine;
import org.trestle.runtime.settings.LocalSyslogSettings;
import org.trestle.runtime.settings.LocalSyslogSettings.Server;

/** Forwards each line of the node's log to the configured syslog servers. Thread-safe. */
public final class Syslog implements AlarmTracker.Source, AutoCloseable {
    public static final String SYSLOG_UNAVAILABLE = "syslogServerUnavailable";

    private final SyslogFormat format;
    private final LogBuffer buffer;
    private volatile List<SyslogSender> senders = List.of();

    /** @param node the host name to send in syslog messages */
    public Syslog(String node, LogBuffer buffer) {
        this.format = new SyslogFormat(node, ProcessHandle.current().pid());
        this.buffer = buffer;
        buffer.onLine(this::forward);
    }

    LogBuffer buffer() {
        return buffer;
    }

    /** Sets the servers that receive subsequent lines. Calls must not overlap. */
    void configure(LocalSyslogSettings state) {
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

    private void forward(LogLine line) {
        List<SyslogSender> all = senders;
        if (!all.isEmpty()) {
            byte[] bytes = format.bytes(line);
            all.forEach(sender -> sender.enqueue(bytes));
        }
    }

    @Override
    public List<Alarm> now() {
        return senders.stream()
                .filter(sender -> sender.failure() != null)
                .map(sender -> new Alarm(
                        SYSLOG_UNAVAILABLE,
                        sender.server().toString(),
                        "serviceUnavailable",
                        "this node's log does not reach the syslog server " + sender.server() + ": " + sender.failure(),
                        "check that the server is listening and that no firewall blocks it, or remove it "
                                + "with \"syslog server del\""))
                .toList();
    }

    @Override
    public void close() {
        senders.forEach(SyslogSender::close);
        senders = List.of();
    }
}
