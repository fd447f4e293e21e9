package org.trestle.operations.diagnostics.doctor;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** Checks the host: disk space, file descriptors and the clock. */
public final class HostChecks implements Subsystem {
    private static final Duration TIMEOUT = Duration.ofSeconds(4);

    private final Supplier<HostResources> machine;
    private final ClockCheck clocks;

    public HostChecks(Supplier<HostResources> machine, ClockCheck clocks) {
        this.machine = machine;
        this.clocks = clocks;
    }

    @Override
    public String name() {
        return "machine";
    }

    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        List<DiagnosticFinding> found = new ArrayList<>(machine.get().findings());
        found.addAll(Await.done(clocks.check(), TIMEOUT).values());
        return found;
    }
}
