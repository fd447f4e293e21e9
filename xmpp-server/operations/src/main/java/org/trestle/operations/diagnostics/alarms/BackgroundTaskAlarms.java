package org.trestle.operations.diagnostics.alarms;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.budget.BackgroundTaskHealth;

/** Raises an alarm for each background task whose {@link BackgroundTaskHealth} reports that it is failing. */
public final class BackgroundTaskAlarms implements AlarmTracker.Source {
    private final String node;
    private final MeterRegistry registry;

    /** @param node the name of this node */
    public BackgroundTaskAlarms(String node, MeterRegistry registry) {
        this.node = node;
        this.registry = registry;
    }

    @Override
    public List<Alarm> now() {
        return registry.find(BackgroundTaskHealth.FAILING_METER).gauges().stream()
                .filter(failing -> failing.value() > 0)
                .map(failing -> String.valueOf(failing.getId().getTag(BackgroundTaskHealth.TAG)))
                .sorted()
                .map(task -> new Alarm(
                        AlarmTracker.TASK_FAILING,
                        node + "/" + task,
                        "error",
                        node + ": the background task " + task + " is failing",
                        "the log of " + node + " gives the cause after the words 'background task " + task
                                + " failed'; correct it, and restart the node if the alarm remains"))
                .toList();
    }
}
