package org.trestle.operations.diagnostics.alarms;

import java.util.List;
import org.trestle.admin.alarm.AlarmCollector;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;

/** Declares the list of active alarms, and the alarms about the limits and background tasks of all capabilities. */
public final class AlarmCapability {
    public static final Capability<AlarmCollector> DECLARATION = Capability.builder(AlarmCollector.class)
            .commands(AlarmCommands::definitions, (node, alarms) -> new AlarmCommands(alarms, checkedByDoctor(node)))
            .metric("alarms.active", "Active alarms that this node sees, by `type`.")
            .metric("budget.limit", "Limit of a node-wide budget, in bytes or as a count, by `budget`.")
            .metric("budget.refused", "Requests refused and consumers shed because of a node-wide budget, by `budget`.")
            .metric("budget.used", "Current use of a node-wide budget, in bytes or as a count, by `budget`.")
            .metric(
                    "rate.refused",
                    "Refusals by a rate limit, by `rate`. Those of a call bridge count once per heartbeat.")
            .metric("task.failing", "1 if the latest run of a background task failed, otherwise 0, by `task`.")
            .metric("task.failures", "Failed runs of a background task, by `task`.")
            .build();

    private AlarmCapability() {}

    private static List<String> checkedByDoctor(NodeContext node) {
        return node.capabilities().stream()
                .flatMap(capability -> capability.alarms().stream())
                .filter(Capability.AlarmType::checkedByDoctor)
                .map(Capability.AlarmType::type)
                .toList();
    }
}
