package org.trestle.node;

import java.util.List;
import java.util.function.Supplier;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.Subsystem;

/** Supplies the findings about the host. */
record FakeHostChecks(Supplier<List<DiagnosticFinding>> supplier) implements Subsystem {
    @Override
    public String name() {
        return "machine";
    }

    @Override
    public List<DiagnosticFinding> findings() {
        return supplier.get();
    }
}
