package org.trestle.operations.diagnostics.alarms;

import java.util.List;
import org.trestle.admin.alarm.AlarmCollector;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;

/** Declares the list of active alarms, and the alarms about the limits and background tasks of all capabilities. */
public final class AlarmCapability {
    public static final Capability<AlarmCollector> DECLARATION = Capability.builder(AlarmCollector.class)
            .commands(AlarmCommands::definitions, (node, alarms) -> new AlarmCommands(alarms, checkedByDoctor(node)))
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
