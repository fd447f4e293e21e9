package org.trestle.node.probe;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.trestle.auth.Obstacle;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.node.console.Await;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Finding;
import org.trestle.node.console.Purpose;
import org.trestle.node.console.Request;
import org.trestle.node.console.Schema;
import org.trestle.node.console.Verb;
import org.trestle.node.people.Everyone.Answers;
import org.trestle.node.shell.ConsoleException;
import org.trestle.turn.journal.Printable;

/** The command {@code probe callbridge}. */
public final class ProbeCommands implements Capability {
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final CallBridges callBridges;
    private final BridgeProbe probe;
    private final Doors doors;

    /** The steps of the probe from one node. */
    private record Way(String node, List<Step> steps) {}

    private record Ways(List<Way> ways, List<String> silent) {
        boolean areOpen() {
            return !ways.isEmpty()
                    && ways.stream().allMatch(way -> way.steps().stream().allMatch(Step::success));
        }
    }

    private static final Fields<Step> STEP = Fields.<Step>of()
            .with("step", Schema.TEXT, Step::name)
            .with("success", Schema.FLAG, Step::success)
            .with("words", Schema.TEXT, Step::words);

    private static final Fields<Way> WAY =
            Fields.<Way>of().with("node", Schema.TEXT, Way::node).with("steps", Schema.list(STEP), Way::steps);

    private static final Fields<Ways> WAYS = Fields.<Ways>of()
            .with("success", Schema.FLAG, Ways::areOpen)
            .with("nodes", Schema.list(WAY), Ways::ways)
            .with("silentNodes", Schema.list(Schema.TEXT), Ways::silent)
            .said(ProbeCommands::text)
            .exit(ways -> ways.areOpen() ? 0 : 1);

    public ProbeCommands(CallBridges callBridges, BridgeProbe probe, Doors doors) {
        this.callBridges = callBridges;
        this.probe = probe;
        this.doors = doors;
    }

    @Override
    public String name() {
        return "probe";
    }

    @Override
    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<ProbeCommands, ?>> definitions() {
        return List.of(CommandDefinition.look(
                "probe callbridge",
                "<name>",
                "tests from every node the steps by which a call bridge connects, without disconnecting it",
                WAYS,
                ProbeCommands::callBridge));
    }

    /** Some call bridges do not verify names, so a missing name is not an outage while a call bridge is connected. */
    @Override
    public List<Finding> findings() throws ConsoleException {
        CompletionStage<List<Step>> misnamed = probe.misnamed();
        List<Finding> findings = new ArrayList<>(Await.done(doors.look(), PATIENCE));
        Set<Purpose> stopped = probe.isAnyConnected() ? Set.of() : Set.of(Purpose.BRIDGES);
        Await.done(misnamed, PATIENCE).stream()
                .map(step -> new Finding(Finding.Layer.CERTIFICATE, stopped, step.words(), step.cure()))
                .forEach(findings::add);
        return findings;
    }

    private Ways callBridge(Request request) throws ConsoleException {
        String name = request.argument(0);
        if (callBridges.find(name) == null) {
            throw new ConsoleException(
                    Obstacle.MISSING,
                    "there is no call bridge named \"" + name + "\"; \"xmpp callbridge list\" shows them");
        }
        Answers answers = Await.done(probe.everywhere(name), PATIENCE);
        List<Way> ways = new ArrayList<>();
        answers.rows()
                .forEach((node, rows) ->
                        ways.add(new Way(node, rows.stream().map(Step::of).toList())));
        return new Ways(ways, answers.silent());
    }

    /**
     * Returns the cause of the failure and its remedy. A name that is missing from a certificate is considered last,
     * because some call bridges do not verify names.
     */
    private static String verdict(Ways ways) {
        if (ways.areOpen()) {
            return "SUCCESS: the call bridge can connect, as tested from "
                    + String.join(", ", ways.ways().stream().map(Way::node).toList()) + "\n";
        }
        return ways.ways().stream()
                .flatMap(way ->
                        way.steps().stream().filter(step -> !step.success()).map(step -> Map.entry(way.node(), step)))
                .min(Comparator.comparing(failed -> failed.getValue().name().equals(Step.CERTIFICATE)))
                .map(failed -> "FAILURE: from " + failed.getKey() + ": "
                        + Printable.of(failed.getValue().words()) + "\n  "
                        + failed.getValue().cure() + "\n")
                .orElse("FAILURE: no node has answered; \"xmpp cluster status\" says which are up\n");
    }

    private static String text(Ways ways) {
        StringBuilder text = new StringBuilder(verdict(ways));
        for (Way way : ways.ways()) {
            text.append("From ").append(way.node()).append(":\n");
            for (Step step : way.steps()) {
                text.append(step.success() ? "SUCCESS: " : "FAILURE: ")
                        .append(Printable.of(step.words()))
                        .append('\n');
            }
        }
        ways.silent().forEach(node -> text.append(node).append(" did not answer\n"));
        return text.toString();
    }
}
