package org.trestle.feature.turn;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** Provides the console commands, health checks and life cycle of the TURN relay. */
public final class TurnSubsystem implements Subsystem {
    private final Cluster cluster;
    private final TlsIdentityArgumentLoader identities;
    private final TurnAdminOperations turn;
    private final BooleanSupplier hasEdges;
    private final RelayRefusalCollector refusals;

    public TurnSubsystem(
            Cluster cluster,
            TlsIdentityArgumentLoader identities,
            TurnAdminOperations turn,
            RelayRefusalCollector refusals,
            BooleanSupplier hasEdges) {
        this.hasEdges = hasEdges;
        this.cluster = cluster;
        this.identities = identities;
        this.turn = turn;
        this.refusals = refusals;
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
    public List<ConsoleCommand<?>> commands() {
        List<ConsoleCommand<?>> verbs = new ArrayList<>(new TurnCommands(cluster, turn, refusals).verbs());
        verbs.addAll(new TurnListenerCommands(cluster, identities, turn).verbs());
        verbs.addAll(new TurnCredentialCommands(cluster, turn).verbs());
        return verbs;
    }

    public static List<CommandDefinition<?, ?>> definitions() {
        List<CommandDefinition<?, ?>> definitions = new ArrayList<>(TurnCommands.definitions());
        definitions.addAll(TurnListenerCommands.definitions());
        definitions.addAll(TurnCredentialCommands.definitions());
        return definitions;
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
