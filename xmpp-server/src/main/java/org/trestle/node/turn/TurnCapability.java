package org.trestle.node.turn;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CheckResult;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.ConsoleCommand;
import org.trestle.node.console.DiagnosedFunction;
import org.trestle.node.console.Finding;
import org.trestle.node.pki.IdentityLoader;
import org.trestle.node.shell.ConsoleException;

/** Provides the console commands, health checks and life cycle of the TURN relay. */
public final class TurnCapability implements Capability {
    private final Cluster cluster;
    private final IdentityLoader identities;
    private final TurnControl turn;
    private final BooleanSupplier hasEdges;
    private final RelayRefusalCollector refusals;

    public TurnCapability(
            Cluster cluster,
            IdentityLoader identities,
            TurnControl turn,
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
    public List<CheckResult> checks() {
        TurnControl.RelayStatus now = turn.status();
        return turn.enabled() ? List.of(new CheckResult(now.running(), now.message())) : List.of();
    }

    @Override
    public List<Finding> findings() throws ConsoleException {
        return new RelayDiagnostics(turn, hasEdges.getAsBoolean()).now();
    }

    @Override
    public Set<DiagnosedFunction> diagnosedFunctions() {
        return Set.of(DiagnosedFunction.MEDIA);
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
