package org.trestle.operations.diagnostics.alarms;

import org.trestle.admin.alarm.AlarmCollector;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.admin.capability.Capability;
import org.trestle.runtime.console.DiagnosticFinding.Layer;

/** Declares the list of active alarms, and the alarms about the limits and background tasks of all capabilities. */
public final class AlarmCapability {
    public static final Capability<AlarmCollector> DECLARATION = Capability.builder(AlarmCollector.class)
            .commands(
                    "xmpp alarms",
                    AlarmCommands::definitions,
                    (node, alarms) -> new AlarmCommands(alarms, Capability.alarmsOf(node.capabilities())))
            .metric("alarms.active", "Active alarms that this node sees, by `type`.")
            .metric("budget.limit", "Limit of a node-wide budget, in bytes or as a count, by `budget`.")
            .metric("budget.refused", "Requests refused and consumers shed because of a node-wide budget, by `budget`.")
            .metric("budget.used", "Current use of a node-wide budget, in bytes or as a count, by `budget`.")
            .metric(
                    "rate.refused",
                    "Refusals by a rate limit, by `rate`. Those of a call bridge count once per heartbeat.")
            .metric("task.failing", "1 if the latest run of a background task failed, otherwise 0, by `task`.")
            .metric("task.failures", "Failed runs of a background task, by `task`.")
            .alarm(
                    ResourceBudgetAlarms.BUDGET_EXHAUSTED,
                    Layer.MACHINE,
                    "A node-wide budget is nearly full, or has refused requests. `about` is the node, a slash and the budget.")
            .alarm(
                    ConfiguredLimitAlarms.LIMIT_REACHED,
                    Layer.MACHINE,
                    "A configured limit has refused clients in the last five minutes, and has not been changed since. `about` is the node, a slash and the option.")
            .alarm(
                    AlarmTracker.TASK_FAILING,
                    Layer.MACHINE,
                    "A background task is failing. `about` is the node, a slash and the task.")
            .build();

    private AlarmCapability() {}
}
