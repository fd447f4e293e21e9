package org.trestle.feature.edge.admin;

import java.util.List;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** Provides the doctor's findings about the edges. */
public final class EdgeProxySubsystem implements Subsystem {
    private final EdgeDiagnostics diagnostics;

    EdgeProxySubsystem(EdgeDiagnostics diagnostics) {
        this.diagnostics = diagnostics;
    }

    @Override
    public String name() {
        return "edges";
    }

    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        return diagnostics.findings();
    }

    @Override
    public void close() {
        diagnostics.close();
    }
}
