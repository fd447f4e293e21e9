package org.trestle.operations.diagnostics.alarms;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.xmpp.endpoint.admission.OverloadReporter;

/** Raises an alarm while the {@link OverloadReporter} reports an overload, unless a starved host explains it. */
public final class OverloadAlarms implements AlarmTracker.Source {
    public static final String OVERLOADED = "overloaded";

    private final String node;
    private final MeterRegistry registry;

    /** @param node the name of this node */
    public OverloadAlarms(String node, MeterRegistry registry) {
        this.node = node;
        this.registry = registry;
    }

    @Override
    public List<Alarm> now() {
        if (!OverloadReporter.isOverloaded(registry) || OverloadReporter.isStarved(registry)) {
            return List.of();
        }
        return List.of(
                new Alarm(
                        OVERLOADED,
                        node,
                        "error",
                        node
                                + ": stanzas arrive faster than the cluster commits them, so the heaviest senders are slowed down",
                        "if another node is starved by its host, correct that first; otherwise the log of " + node
                                + " names the heaviest sender after the words 'this node is overloaded'; reduce its traffic, or use faster processors or disks"));
    }
}
