package org.trestle.operations.diagnostics.doctor;

import java.util.List;
import java.util.function.Supplier;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.Subsystem;

/** Checks the host: disk space and file descriptors. */
public final class HostChecks implements Subsystem {

    private final Supplier<HostResources> machine;

    public HostChecks(Supplier<HostResources> machine) {
        this.machine = machine;
    }

    @Override
    public String name() {
        return "machine";
    }

    @Override
    public List<DiagnosticFinding> findings() {
        return machine.get().findings();
    }
}
