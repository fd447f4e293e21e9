package org.trestle.operations.status;

import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.AlarmCollector.ReportedAlarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.cluster.api.Cluster;
import org.trestle.operations.bridges.BridgeInstanceCommands;
import org.trestle.operations.bridges.BridgeStatus;
import org.trestle.operations.cluster.ClusterCommands;
import org.trestle.operations.diagnostics.alarms.AlarmCommands;
import org.trestle.runtime.config.ChosenPorts;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.HelpTopic;
import org.trestle.runtime.console.StateReadGuard;
import org.trestle.runtime.shell.ConsoleException;

/** The command {@code trestle status}. */
public final class StatusCommand {
    private final ClusterCommands cluster;
    private final @Nullable BridgeSource bridges;
    private final Supplier<ConsoleCommand.Action<List<ReportedAlarm>>> alarms;
    private final ChosenPorts ports;

    private record BridgeSource(Cluster cluster, BridgeInstanceCommands commands) {
        /** Returns null if the bridges are unknown. */
        @Nullable
        List<BridgeStatus> read(ConsoleRequest request) throws ConsoleException {
            if (!cluster.isLoaded()) {
                return null;
            }
            String caution = StateReadGuard.caution(cluster);
            if (caution != null) {
                request.progress(caution);
            }
            return commands.status(request);
        }
    }

    private StatusCommand(
            ClusterCommands cluster,
            @Nullable BridgeSource bridges,
            Supplier<ConsoleCommand.Action<List<ReportedAlarm>>> alarms,
            ChosenPorts ports) {
        this.ports = ports;
        this.cluster = cluster;
        this.bridges = bridges;
        this.alarms = alarms;
    }

    /** Returns the command of a node with these hooks. */
    static StatusCommand of(Cluster cluster, NodeHooks hooks, ChosenPorts ports) {
        return new StatusCommand(
                hooks.executor(ClusterCommands.class),
                new BridgeSource(cluster, hooks.executor(BridgeInstanceCommands.class)),
                hooks.executor(AlarmCommands.class)::startListing,
                ports);
    }

    /** Returns the command of a witness, which sees only its own alarms. */
    public static StatusCommand ofWitness(ClusterCommands cluster, AlarmTracker alarms, ChosenPorts ports) {
        return new StatusCommand(
                cluster,
                null,
                () -> request -> alarms.active().stream()
                        .map(alarm -> new ReportedAlarm(alarm, ""))
                        .toList(),
                ports);
    }

    public static List<CommandDefinition<StatusCommand, ?>> definitions() {
        return List.of(CommandDefinition.introducing(
                HelpTopic.of("status", "Cluster", "Shows whether the whole cluster works.", "trestle status --check"),
                CommandDefinition.readOnly(
                        "status",
                        "[--check]",
                        "shows the cluster, its call bridges and its alarms on one screen; --check: exit code 2 if this node has no quorum",
                        StatusOverview.FIELDS,
                        StatusCommand::overview)));
    }

    private StatusOverview overview(ConsoleRequest request) throws ConsoleException, IOException {
        // A silent node delays both the alarms and the bridges. One after the other, they would exceed the time for
        // --check.
        ConsoleCommand.Action<List<ReportedAlarm>> requestedAlarms = alarms.get();
        return new StatusOverview(
                cluster.status(request),
                bridges == null,
                bridges == null ? null : bridges.read(request),
                requestedAlarms.run(request),
                ports.byOption());
    }
}
