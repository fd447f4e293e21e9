package org.trestle.operations.syslog;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.runtime.logs.LogBuffer;

/** Registers the commands that show the log and forward it to syslog servers. */
public final class SyslogCapability {
    public static final Capability DECLARATION = Capability.builder()
            .commands(SyslogCommands::definitions)
            .alarm(Syslog.SYSLOG_UNAVAILABLE, "A configured syslog server cannot be reached.")
            .build();

    private SyslogCapability() {}

    public static void install(NodeContext node, LogBuffer log) {
        Syslog syslog = new Syslog(node.config().node().name(), log);
        node.hooks().add(new SyslogCommands(syslog, node.localSettings()));
        node.hooks().addAlarms(syslog);
    }
}
