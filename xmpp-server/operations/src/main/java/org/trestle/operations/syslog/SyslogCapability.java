package org.trestle.operations.syslog;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.net.peer.PeerLogLimiter;
import org.trestle.runtime.logs.LogLimiter;

/** Registers the commands that show the log and forward it to syslog servers. */
public final class SyslogCapability {
    public static final Capability<Syslog> DECLARATION = Capability.builder(Syslog.class)
            .commands(
                    "syslog",
                    SyslogCommands::definitions,
                    (node, syslog) -> new SyslogCommands(syslog, node.localSettings()))
            .commands("syslog", LogViewCommands::definitions, (node, syslog) -> new LogViewCommands(syslog.buffer()))
            .install((node, syslog) -> node.hooks().addAlarms(syslog))
            .alarm(Syslog.SYSLOG_UNAVAILABLE, "A configured syslog server cannot be reached.")
            .metric(
                    "log.dropped",
                    "Log lines dropped because standard output, a log file or a syslog server was blocked or too slow.")
            .metric("log.suppressed", "Log lines suppressed by the rate limit.")
            .limits(() -> List.of(
                    LogLimiter.LOG_WARNINGS,
                    LogLimiter.LOG_INFO_LINES,
                    LogLimiter.LOG_DEBUG_LINES,
                    PeerLogLimiter.PEER_LOG_LINES))
            .contacts((node, syslog) -> syslog.senders().stream()
                    .map(sender -> "the syslog server " + sender.server().host()))
            .build();

    private SyslogCapability() {}
}
