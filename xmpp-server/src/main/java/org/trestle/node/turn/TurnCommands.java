package org.trestle.node.turn;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.Obstacle;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.console.Await;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Done;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Freshness;
import org.trestle.node.console.Request;
import org.trestle.node.console.Schema;
import org.trestle.node.console.TimeWord;
import org.trestle.node.console.Verb;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.turn.ClusterRelays.Known;
import org.trestle.node.turn.RelayProbes.Probed;
import org.trestle.node.turn.TurnControl.Relaying;
import org.trestle.turn.probe.ProbeTarget.Way;

/**
 * The {@code turn} commands that operate this node's relay. {@link TurnPlaceCommands} configures its addresses, and
 * {@link TurnCredentialCommands} its credentials.
 */
public final class TurnCommands {
    /** The default time that {@code turn disable} waits for allocations to end. */
    private static final Duration USUAL_DRAIN = Duration.ofHours(1);

    private static final Duration LONGEST_DRAIN = Duration.ofHours(24);
    private static final String NOW = "--now";
    private static final String WAIT = "--wait";

    private static final Fields<Known> RELAY = Fields.<Known>of()
            .with("Node", "node", Schema.TEXT, Known::name)
            .with("Address", "address", Schema.TEXT, known -> known.relay().host())
            .with("Port", "port", Schema.NUMBER, known -> known.relay().port())
            .with(
                    "TLS port",
                    "tlsPort",
                    Schema.NUMBER,
                    known -> port(known.relay().tlsPort()))
            .optional(
                    "Shared port",
                    "sharedPort",
                    Schema.NUMBER,
                    known -> port(known.relay().sharedPort()))
            .optional(
                    "TLS name",
                    "tlsName",
                    Schema.TEXT,
                    known -> known.relay().tlsHost().isEmpty()
                            ? null
                            : known.relay().tlsHost())
            .with("Load", "load", Schema.TEXT, known -> known.relay().load() + " %")
            .with("STATUS", "status", Schema.TEXT, TurnCommands::condition);

    private static final Fields<List<Known>> RELAYS =
            Fields.blocks("relays", RELAY, "no node runs a relay; start one with \"turn enable\"");

    private final Cluster cluster;
    private final TurnControl turn;
    private final RelayRefusals refusals;
    private final TurnChange change;

    public TurnCommands(Cluster cluster, TurnControl turn, RelayRefusals refusals) {
        this.cluster = cluster;
        this.turn = turn;
        this.refusals = refusals;
        this.change = new TurnChange(cluster, turn);
    }

    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<TurnCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.look(
                        "turn",
                        "",
                        "shows how this node's relay is configured",
                        TurnConfiguration.FIELDS,
                        (commands, request) -> commands.show()),
                CommandDefinition.look(
                        "turn status",
                        "",
                        "shows the state and usage of this node's relay",
                        TurnStatus.FIELDS,
                        (commands, request) -> commands.status()),
                CommandDefinition.look(
                        "turn refusals",
                        "",
                        "shows the clients that were refused on all nodes, and the actual cause",
                        TurnRefusals.FIELDS,
                        (commands, request) -> commands.refusals.all(request)),
                CommandDefinition.look(
                        "turn relays", "", "lists the relays of the cluster", RELAYS, TurnCommands::relays),
                CommandDefinition.change(
                        "turn enable", "", "starts the relay of this node", (commands, request) -> commands.enable()),
                CommandDefinition.change(
                        "turn disable",
                        "[--wait TIME] [--now]",
                        "refuses new allocations, and stops when the last has ended (after at most 1 h, or TIME)",
                        TurnCommands::disable),
                CommandDefinition.change(
                        "turn drain",
                        "[--wait TIME]",
                        "like disable, but the relay starts again with the node",
                        TurnCommands::drain),
                CommandDefinition.change(
                        "turn restart",
                        "",
                        "restarts the relay, which ends all allocations",
                        (commands, request) -> commands.restart()),
                CommandDefinition.look(
                        "turn probe",
                        "[<from-node>] [<to-node>]",
                        "sends a packet through two relays of the cluster and reports the result",
                        TurnProbes.FIELDS,
                        TurnCommands::probe),
                CommandDefinition.look(
                        "probe turn",
                        "[<from-node>] [<to-node>]",
                        "the same as \"turn probe\"",
                        TurnProbes.FIELDS,
                        TurnCommands::probe));
    }

    private TurnConfiguration show() {
        return new TurnConfiguration(turn.enabled(), turn.realm(), turn.shared().book(), turn.relaying());
    }

    private TurnStatus status() throws ConsoleException {
        Relaying now = turn.relaying();
        Map<String, RefusalCount> refused = RefusalCount.of(turn.usage());
        return new TurnStatus(
                now, turn.usage(), List.copyOf(refused.values()), turn.journal().keys());
    }

    private List<Known> relays(Request request) {
        Freshness.await(cluster, request);
        return turn.relays();
    }

    /** Returns the port, or null if it is 0. */
    static @Nullable Integer port(int number) {
        return number == 0 ? null : number;
    }

    private static String condition(Known known) {
        return !known.alive() ? "its node is down" : known.relay().taking() ? "relaying" : "takes no new allocations";
    }

    private Done enable() throws ConsoleException {
        change.to(change.now().withEnabled(true));
        turn.resume();
        Await.everywhere(cluster);
        Relaying now = turn.relaying();
        if (!now.running()) {
            throw new ConsoleException(now.words());
        }
        return Done.of("TURN server enabled on " + String.join(" ", now.listening()));
    }

    private Done disable(Request request) throws ConsoleException {
        if (request.has(NOW) && request.option(WAIT) != null) {
            throw new ConsoleException("--now and --wait cannot be combined; nothing was changed");
        }
        Duration wait = request.has(NOW) ? Duration.ZERO : wait(request);
        change.to(change.now().withEnabled(false));
        turn.drain(wait);
        return drained(
                "TURN server disabled",
                "the relay is disabled, also after a restart of the node",
                "\"turn disable --now\" ends them, \"turn enable\" enables the relay again");
    }

    private Done drain(Request request) throws ConsoleException {
        Duration wait = wait(request);
        if (!turn.relaying().running()) {
            throw new ConsoleException(turn.relaying().words());
        }
        turn.drain(wait);
        return drained(
                "TURN server stopped until \"turn enable\" or the next start of the node",
                "the relay is drained, until \"turn enable\" or the next start of the node",
                "\"turn drain --wait 0s\" ends them");
    }

    private Done drained(String stopped, String begun, String more) throws ConsoleException {
        Await.everywhere(cluster);
        Relaying now = turn.relaying();
        if (!now.running()) {
            return Done.of(stopped);
        }
        return Done.of(begun + ": it takes no new allocations; " + now.allocations()
                + " remain, and it stops when they have ended, at " + now.deadline() + " at the latest. " + more);
    }

    private static Duration wait(Request request) throws ConsoleException {
        String text = request.option(WAIT);
        return text == null ? USUAL_DRAIN : TimeWord.read(text, LONGEST_DRAIN);
    }

    private Done restart() throws ConsoleException {
        if (!turn.enabled()) {
            throw new ConsoleException(
                    Obstacle.CONFLICT, "the relay is disabled on this node; start it with \"turn enable\"");
        }
        turn.restart();
        Await.everywhere(cluster);
        return Done.of("TURN server restarted");
    }

    private List<Probed> probe(Request request) throws ConsoleException {
        Freshness.await(cluster, request);
        String from = request.argumentOrNull(0);
        String to = request.argumentOrNull(1);
        return turn.probe(from == null ? "" : from, to == null ? "" : to, List.of(Way.values()));
    }
}
