package org.trestle.operations.diagnostics.doctor;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.Subsystem;

/** Checks the host: disk space, file descriptors, flush times and the installed software. */
public final class HostChecks implements Subsystem {

    private final Supplier<HostResources> machine;
    private final Supplier<List<DiagnosticFinding>> flushTimes;

    public HostChecks(Supplier<HostResources> machine, Supplier<List<DiagnosticFinding>> flushTimes) {
        this.machine = machine;
        this.flushTimes = flushTimes;
    }

    @Override
    public String name() {
        return "machine";
    }

    @Override
    public List<DiagnosticFinding> findings() {
        return Stream.of(machine.get().findings(), flushTimes.get(), InstallationChecks.ofThisProcess())
                .flatMap(List::stream)
                .toList();
    }
}
