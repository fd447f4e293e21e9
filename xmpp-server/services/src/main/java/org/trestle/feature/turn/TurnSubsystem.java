package org.trestle.feature.turn;

import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** Provides the health checks and life cycle of the TURN relay. */
public final class TurnSubsystem implements Subsystem {
    private final TurnAdminOperations turn;
    private final BooleanSupplier hasEdges;

    TurnSubsystem(TurnAdminOperations turn, BooleanSupplier hasEdges) {
        this.turn = turn;
        this.hasEdges = hasEdges;
    }

    @Override
    public String name() {
        return "turn";
    }

    @Override
    public List<ServiceState> services() {
        return turn.services();
    }

    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        return new RelayDiagnostics(turn, hasEdges.getAsBoolean()).now();
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of(HealthCheckCategory.MEDIA);
    }

    @Override
    public void start() throws ConsoleException {
        turn.begin();
    }

    @Override
    public void close() throws ConsoleException {
        turn.close();
    }
}
