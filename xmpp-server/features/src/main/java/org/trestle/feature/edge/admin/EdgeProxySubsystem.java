package org.trestle.feature.edge.admin;

import java.util.List;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** Provides the commands for the edges, and the doctor's findings about them. */
public final class EdgeProxySubsystem implements Subsystem {
    private final EdgeCommands.Parts parts;
    private final EdgeDiagnostics diagnostics;

    public EdgeProxySubsystem(EdgeCommands.Parts parts, EdgeDiagnostics diagnostics) {
        this.diagnostics = diagnostics;
        this.parts = parts;
    }

    @Override
    public String name() {
        return "edges";
    }

    @Override
    public List<ConsoleCommand<?>> commands() {
        return CommandDefinition.bind(EdgeCommands.definitions(), new EdgeCommands(parts));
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
