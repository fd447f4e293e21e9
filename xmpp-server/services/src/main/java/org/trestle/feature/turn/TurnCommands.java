package org.trestle.feature.turn;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.turn.ClusterRelayProber.ProbeReport;
import org.trestle.feature.turn.ClusterRelayRegistry.KnownRelay;
import org.trestle.feature.turn.TurnAdminOperations.RelayStatus;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.probe.ProbeTarget.Protocol;

/**
 * The {@code turn} commands that operate this node's relay. {@link TurnListenerCommands} configures its addresses, and
 * {@link TurnCredentialCommands} its credentials.
 */
public final class TurnCommands {
    /** The default time that {@code turn disable} waits for allocations to end. */
    private static final Duration DEFAULT_DRAIN_TIMEOUT = Duration.ofHours(1);

    private static final Duration MAX_DRAIN_TIMEOUT = Duration.ofHours(24);
    private static final String NOW = "--now";
    private static final String WAIT = "--wait";

    private static final OutputFields<KnownRelay> RELAY = OutputFields.of(fields -> fields.with(
                    "Node", "node", OutputSchema.TEXT, KnownRelay::name)
            .with(
                    "Address",
                    "address",
                    OutputSchema.TEXT,
                    known -> known.relay().host())
            .with("Port", "port", OutputSchema.NUMBER, known -> known.relay().port())
            .with(
                    "TLS port",
                    "tlsPort",
                    OutputSchema.NUMBER,
                    known -> port(known.relay().tlsPort()))
            .optional(
                    "Shared port",
                    "sharedPort",
                    OutputSchema.NUMBER,
                    known -> port(known.relay().sharedPort()))
            .optional(
                    "TLS name",
                    "tlsName",
                    OutputSchema.TEXT,
                    known -> known.relay().tlsHost().isEmpty()
                            ? null
                            : known.relay().tlsHost())
            .with("Load", "load", OutputSchema.TEXT, known -> known.relay().load() + " %")
            .with("STATUS", "status", OutputSchema.TEXT, TurnCommands::condition));

    private static final OutputFields<List<KnownRelay>> RELAYS =
            OutputFields.blocks("relays", RELAY, "no node runs a relay; start one with \"turn enable\"");

    private final Cluster cluster;
    private final TurnAdminOperations turn;
    private final RelayRefusalCollector refusals;
    private final TurnReconfigurer change;

    public TurnCommands(Cluster cluster, TurnAdminOperations turn, RelayRefusalCollector refusals) {
        this.cluster = cluster;
        this.turn = turn;
        this.refusals = refusals;
        this.change = new TurnReconfigurer(cluster, turn);
    }

    public static List<CommandDefinition<TurnCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "turn",
                        "",
                        "shows how this node's relay is configured",
                        TurnConfigView.FIELDS,
                        (commands, request) -> commands.show()),
                CommandDefinition.readOnly(
                        "turn status",
                        "[--allocations] [--search TEXT] [--offset COUNT]",
                        "shows the state and usage of this node's relay; --allocations: also 100 allocations with their peers and packets; --search: those of a user or address",
                        TurnStatus.FIELDS,
                        TurnCommands::status),
                CommandDefinition.readOnly(
                        "turn refusals",
                        "",
                        "shows the clients that were refused on all nodes, and the actual cause",
                        TurnRefusalsView.FIELDS,
                        (commands, request) -> commands.refusals.all(request)),
                CommandDefinition.readOnly(
                        "turn relays", "", "lists the relays of the cluster", RELAYS, TurnCommands::relays),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "turn enable",
                                "",
                                "starts the relay of this node",
                                (commands, request) -> commands.enable())),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "turn disable",
                                "[--wait TIME] [--now]",
                                "refuses new allocations, and stops when the last has ended (after at most 1 h, or TIME)",
                                TurnCommands::disable)),
                CommandDefinition.change(
                        "turn drain",
                        "[--wait TIME]",
                        "stops the relay like \"turn disable\", but only until the node restarts",
                        TurnCommands::drain),
                CommandDefinition.change(
                        "turn restart",
                        "",
                        "restarts the relay, which ends all allocations",
                        (commands, request) -> commands.restart()),
                CommandDefinition.readOnly(
                        "turn probe",
                        "[<from-node>] [<to-node>]",
                        "sends a packet through two relays of the cluster and reports the result",
                        TurnProbeView.FIELDS,
                        TurnCommands::probe),
                CommandDefinition.readOnly(
                        "probe turn",
                        "[<from-node>] [<to-node>]",
                        "the same as \"turn probe\"",
                        TurnProbeView.FIELDS,
                        TurnCommands::probe));
    }

    private TurnConfigView show() {
        return new TurnConfigView(turn.enabled(), turn.realm(), turn.shared().credentials(), turn.status());
    }

    private TurnStatus status(ConsoleRequest request) throws ConsoleException {
        TurnStatus.Allocations listed =
                request.has("--allocations") || request.has("--search") || request.has("--offset")
                        ? TurnStatus.Allocations.matching(
                                turn.allocations(), PageOptions.search(request), PageOptions.offset(request))
                        : null;
        RelayStatus now = turn.status();
        Map<String, RelayRejectionCount> refused = RelayRejectionCount.of(turn.usage());
        return new TurnStatus(
                now, turn.usage(), List.copyOf(refused.values()), turn.journal().keys(), listed);
    }

    private List<KnownRelay> relays(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return turn.relays();
    }

    /** Returns the port, or null if it is 0. */
    static @Nullable Integer port(int number) {
        return number == 0 ? null : number;
    }

    private static String condition(KnownRelay known) {
        return !known.alive()
                ? "its node is down"
                : known.relay().accepting() ? "relaying" : "takes no new allocations";
    }

    private Confirmation enable() throws ConsoleException {
        change.apply(change.now().withEnabled(true));
        turn.resume();
        Await.appliedEverywhere(cluster);
        RelayStatus now = turn.status();
        if (!now.running()) {
            throw new ConsoleException(now.message());
        }
        return Confirmation.of("TURN server enabled on " + String.join(" ", now.listening()));
    }

    private Confirmation disable(ConsoleRequest request) throws ConsoleException {
        if (request.has(NOW) && request.option(WAIT) != null) {
            throw new ConsoleException("--now and --wait cannot be combined; nothing was changed");
        }
        Duration wait = request.has(NOW) ? Duration.ZERO : wait(request);
        change.apply(change.now().withEnabled(false));
        turn.drain(wait);
        return drained(
                "TURN server disabled",
                "the relay is disabled, also after a restart of the node",
                "\"turn disable --now\" ends them, \"turn enable\" enables the relay again");
    }

    private Confirmation drain(ConsoleRequest request) throws ConsoleException {
        Duration wait = wait(request);
        if (!turn.status().running()) {
            throw new ConsoleException(turn.status().message());
        }
        turn.drain(wait);
        return drained(
                "TURN server stopped until \"turn enable\" or the next start of the node",
                "the relay is drained, until \"turn enable\" or the next start of the node",
                "\"turn drain --wait 0s\" ends them");
    }

    private Confirmation drained(String stopped, String drainingMessage, String more) throws ConsoleException {
        Await.appliedEverywhere(cluster);
        RelayStatus now = turn.status();
        if (!now.running()) {
            return Confirmation.of(stopped);
        }
        return Confirmation.of(drainingMessage + ": it takes no new allocations; " + now.allocations()
                + " remain, and it stops when they have ended, at " + now.deadline() + " at the latest. " + more);
    }

    private static Duration wait(ConsoleRequest request) throws ConsoleException {
        String text = request.option(WAIT);
        return text == null ? DEFAULT_DRAIN_TIMEOUT : TimeArgument.parseDuration(text, MAX_DRAIN_TIMEOUT);
    }

    private Confirmation restart() throws ConsoleException {
        if (!turn.enabled()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "the relay is disabled on this node; start it with \"turn enable\"");
        }
        turn.restart();
        Await.appliedEverywhere(cluster);
        return Confirmation.of("TURN server restarted");
    }

    private List<ProbeReport> probe(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(cluster, request);
        String from = request.argumentOrNull(0);
        String to = request.argumentOrNull(1);
        if (to == null) {
            turn.relays().stream()
                    .filter(each -> !each.name().equals(from)
                            && !(each.alive() && each.relay().accepting()))
                    .forEach(
                            each -> request.progress("WARNING: the relay of " + each.name() + " is not probed, because "
                                    + (each.alive() ? "it accepts no allocations" : "its node is down")));
        }
        return turn.probe(from == null ? "" : from, to == null ? "" : to, List.of(Protocol.values()));
    }
}
