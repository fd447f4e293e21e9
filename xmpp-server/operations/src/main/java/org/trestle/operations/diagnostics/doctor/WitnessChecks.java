package org.trestle.operations.diagnostics.doctor;

import java.util.List;
import java.util.Set;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.operations.cluster.ClusterCapability;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.Subsystem;

/** Reports the alarms that a witness sees as findings, because it has no command that lists them. */
public record WitnessChecks(List<AlarmTracker.Source> alarms) implements Subsystem {

    @Override
    public String name() {
        return "witness";
    }

    @Override
    public List<DiagnosticFinding> findings() {
        return alarms.stream()
                .flatMap(source -> source.now().stream())
                .map(alarm -> new DiagnosticFinding(
                        DiagnosticFinding.Layer.CLUSTER,
                        alarm.type().equals(ClusterCapability.QUORUM_LOST)
                                ? Set.of(HealthCheckCategory.LOGINS, HealthCheckCategory.BRIDGES)
                                : Set.of(),
                        alarm.description(),
                        alarm.remedy()))
                .toList();
    }
}
