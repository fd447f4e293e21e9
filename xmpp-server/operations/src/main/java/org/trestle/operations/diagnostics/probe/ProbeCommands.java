package org.trestle.operations.diagnostics.probe;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ProductionAdvice;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** The command {@code probe callbridge}. */
public final class ProbeCommands implements Subsystem {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final CallBridges callBridges;
    private final BridgeProbe probe;
    private final PortProbe ports;

    /** The steps of the probe from one node. */
    private record NodeResult(String node, List<ProbeStep> steps) {}

    private record ProbeResults(List<NodeResult> results, List<String> silent) {
        CheckOutcome outcome() {
            if (!results.stream().allMatch(result -> result.steps().stream().allMatch(ProbeStep::success))) {
                return CheckOutcome.FAILED;
            }
            return results.isEmpty() || !silent.isEmpty() ? CheckOutcome.NOT_VERIFIED : CheckOutcome.VERIFIED;
        }

        boolean succeeded() {
            return outcome() == CheckOutcome.VERIFIED;
        }
    }

    private static final OutputFields<ProbeStep> STEP =
            OutputFields.of(fields -> fields.with("step", OutputSchema.TEXT, ProbeStep::name)
                    .with("success", OutputSchema.FLAG, ProbeStep::success)
                    .with("words", OutputSchema.TEXT, ProbeStep::description));

    private static final OutputFields<NodeResult> NODE_RESULT =
            OutputFields.of(fields -> fields.with("node", OutputSchema.TEXT, NodeResult::node)
                    .with("steps", OutputSchema.list(STEP), NodeResult::steps));

    private static final OutputFields<ProbeResults> RESULTS = OutputFields.of(fields -> fields.with(
                    "success", OutputSchema.FLAG, ProbeResults::succeeded)
            .with("nodes", OutputSchema.list(NODE_RESULT), ProbeResults::results)
            .with("silentNodes", OutputSchema.list(OutputSchema.TEXT), ProbeResults::silent)
            .with("result", OutputSchema.TEXT, results -> results.outcome().jsonName())
            .withText(ProbeCommands::text)
            .exit(results -> results.succeeded() ? 0 : 1));

    public ProbeCommands(CallBridges callBridges, BridgeProbe probe, PortProbe ports) {
        this.callBridges = callBridges;
        this.probe = probe;
        this.ports = ports;
    }

    @Override
    public String name() {
        return "probe";
    }

    public static List<CommandDefinition<ProbeCommands, ?>> definitions() {
        return List.of(CommandDefinition.readOnly(
                "probe callbridge",
                "<name>",
                "tests from every node the steps by which a call bridge connects, without disconnecting it",
                RESULTS,
                ProbeCommands::callBridge));
    }

    /**
     * Returns the findings about ports, certificates and call bridge connections. A certificate that lacks a required
     * name is only a warning while any call bridge is connected, because some call bridges do not verify names.
     */
    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        CompletionStage<List<ProbeStep>> misnamed = probe.misnamed();
        List<DiagnosticFinding> findings = new ArrayList<>(Await.done(ports.check(), TIMEOUT));
        Set<HealthCheckCategory> stopped = probe.isAnyConnected() ? Set.of() : Set.of(HealthCheckCategory.BRIDGES);
        Await.done(misnamed, TIMEOUT).stream()
                .map(step ->
                        new DiagnosticFinding(step.result(), DiagnosticFinding.Layer.CERTIFICATE, stopped, Set.of()))
                .forEach(findings::add);
        findings.addAll(probe.connections());
        return findings;
    }

    @Override
    public List<ProductionAdvice> advice() {
        List<String> direct = callBridges.list().stream()
                .filter(probe::hasDirectConnection)
                .map(bridge -> bridge.name())
                .toList();
        if (direct.isEmpty()) {
            return List.of();
        }
        String command = "\"connector init " + direct.get(0) + " --output connector.conf\" writes the configuration";
        return List.of(
                direct.size() == 1
                        ? new ProductionAdvice(
                                "the call bridge " + direct.get(0)
                                        + " is connected without a connector, so it can lose stanzas when a node fails",
                                "run a connector on its host; " + command)
                        : new ProductionAdvice(
                                direct.size()
                                        + " call bridges are connected without a connector, so they can lose stanzas"
                                        + " when a node fails: " + String.join(", ", direct),
                                "run a connector on the host of each; " + command + " for the first"));
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of(HealthCheckCategory.LOGINS, HealthCheckCategory.BRIDGES);
    }

    private ProbeResults callBridge(ConsoleRequest request) throws ConsoleException {
        String name = probe.nameOf(request.argument(0));
        if (callBridges.find(name) == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "there is no call bridge named \"" + name + "\"; \"xmpp callbridge list\" shows them");
        }
        List<String> silent = new ArrayList<>();
        List<NodeResult> results = new ArrayList<>();
        Await.done(probe.everywhere(name), TIMEOUT)
                .byName(silent::add)
                .forEach((node, rows) -> results.add(
                        new NodeResult(node, rows.stream().map(ProbeStep::of).toList())));
        return new ProbeResults(results, silent);
    }

    /**
     * Returns the probe's conclusion, which after a failure gives the cause and its remedy. A name that is missing from
     * a certificate is blamed only if no other step failed, because some call bridges do not verify names.
     */
    private static String verdict(ProbeResults results) {
        if (results.succeeded()) {
            return "SUCCESS: the nodes are ready for the call bridge, as tested from "
                    + String.join(
                            ", ",
                            results.results().stream().map(NodeResult::node).toList()) + "\n";
        }
        return results.results().stream()
                .flatMap(result -> result.steps().stream()
                        .filter(step -> !step.success())
                        .map(step -> Map.entry(result.node(), step)))
                .min(Comparator.comparing(failed -> failed.getValue().name().equals(ProbeStep.CERTIFICATE)))
                .map(failed -> "FAILURE: from " + failed.getKey() + ": "
                        + TerminalEscaper.of(failed.getValue().description()) + "\n"
                        + failed.getValue().result().remedyLines())
                .orElseGet(() -> DiagnosticFinding.silentNodes(results.silent()).text());
    }

    private static String text(ProbeResults results) {
        StringBuilder text = new StringBuilder(verdict(results));
        for (NodeResult result : results.results()) {
            text.append("From ").append(result.node()).append(":\n");
            result.steps().forEach(step -> text.append(step.result().line()));
        }
        results.silent().forEach(node -> text.append(node).append(" did not answer\n"));
        return text.toString();
    }
}
