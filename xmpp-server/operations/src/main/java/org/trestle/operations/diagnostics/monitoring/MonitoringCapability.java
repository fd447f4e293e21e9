package org.trestle.operations.diagnostics.monitoring;

import java.time.Duration;
import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.operations.diagnostics.journal.Journal;
import org.trestle.operations.diagnostics.journal.JournalCommands;
import org.trestle.operations.sessions.SessionCommands;
import org.trestle.operations.sessions.SessionQuery;
import org.trestle.operations.sessions.UserLog;

/** Declares the commands that show what the nodes do: their sessions, their load and the journal of the cluster. */
public final class MonitoringCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    "xmpp sessions, xmpp refusals",
                    SessionCommands::definitions,
                    (node, parts) -> new SessionCommands(parts.sessions()))
            .commands(
                    "xmpp load, xmpp rates, xmpp log",
                    ActivityCommands::definitions,
                    (node, parts) -> new ActivityCommands(parts.activity(), parts.userLog(), parts.journal(), node))
            .commands(
                    "xmpp cluster",
                    JournalCommands::definitions,
                    (node, parts) -> new JournalCommands(parts.journal(), parts.lease()))
            .limits(() -> List.of(UserLog.USER_EVENTS))
            .build();

    private MonitoringCapability() {}

    /** @param lease the duration of a node's lease */
    public record Parts(
            SessionQuery sessions, ActivityMonitor activity, UserLog userLog, Journal journal, Duration lease) {}
}
