package org.trestle.operations.diagnostics.alarms;

import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.operations.diagnostics.doctor.HostResources;
import org.trestle.runtime.console.DiagnosticFinding;

/** Raises alarms when the host is running out of disk space or file descriptors. */
public final class HostAlarms implements AlarmTracker.Source {
    public static final String DISK_FULL = "diskFull";
    public static final String DESCRIPTORS_USED = "fileDescriptorsUsed";

    private final String node;
    private final Supplier<HostResources> hostResources;

    /** @param node the name of this node */
    public HostAlarms(String node, Supplier<HostResources> hostResources) {
        this.node = node;
        this.hostResources = hostResources;
    }

    @Override
    public List<Alarm> now() {
        HostResources now = hostResources.get();
        return Stream.of(alarm(DISK_FULL, now.disk()), alarm(DESCRIPTORS_USED, now.descriptors()))
                .filter(Objects::nonNull)
                .toList();
    }

    private @Nullable Alarm alarm(String type, @Nullable DiagnosticFinding finding) {
        return finding == null
                ? null
                : new Alarm(type, node, "error", node + ": " + finding.description(), finding.remedy());
    }
}
