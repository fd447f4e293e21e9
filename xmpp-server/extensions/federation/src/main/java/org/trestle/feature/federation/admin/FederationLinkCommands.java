package org.trestle.feature.federation.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.BacklogOutput;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.feature.federation.FederationAdminOperations;
import org.trestle.feature.federation.admin.FederationStatusCollector.Link;
import org.trestle.feature.federation.admin.FederationStatusCollector.Refusal;
import org.trestle.feature.federation.admin.FederationStatusCollector.Report;
import org.trestle.feature.federation.connect.ConnectionStepResult;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.policy.FederationPolicy;
import org.trestle.feature.federation.policy.FederationStore;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.endpoint.Backlog;

/** The commands that list the links with other servers and test the connection to one. */
final class FederationLinkCommands {
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(60);

    private static final OutputFields<Link> LINK =
            OutputFields.of(fields -> fields.with("node", OutputSchema.TEXT, Link::node)
                    .with("local", OutputSchema.TEXT, Link::local)
                    .with("remote", OutputSchema.TEXT, Link::remote)
                    .with("direction", OutputSchema.TEXT, Link::direction)
                    .with("state", OutputSchema.TEXT, Link::state)
                    .with("address", OutputSchema.TEXT, Link::address)
                    .with("authentication", OutputSchema.TEXT, Link::authentication)
                    .with("streamManagement", OutputSchema.TEXT, Link::management)
                    .with("since", OutputSchema.TEXT, Link::since)
                    .with("sent", OutputSchema.NUMBER, Link::sent)
                    .with("received", OutputSchema.NUMBER, Link::received)
                    .with("queued", OutputSchema.NUMBER, Link::queued)
                    .optional(BacklogOutput.NAME, BacklogOutput.FIELDS, Link::lastingBacklog)
                    .with("problem", OutputSchema.TEXT, Link::problem));

    private static final OutputFields<Refusal> REFUSAL =
            OutputFields.of(fields -> fields.with("node", OutputSchema.TEXT, Refusal::node)
                    .with("remote", OutputSchema.TEXT, Refusal::remote)
                    .with("reason", OutputSchema.TEXT, Refusal::reason));

    private static final OutputFields<Report> LINKS =
            OutputFields.of(fields -> fields.with("links", OutputSchema.list(LINK), Report::links)
                    .with("refusals", OutputSchema.list(REFUSAL), Report::refusals)
                    .with("silentNodes", OutputSchema.list(OutputSchema.TEXT), Report::silent)
                    .withText(FederationLinkCommands::text));

    /**
     * The result of a test connection to another server.
     *
     * @param failure the step that explains why the test has failed, or null if it has succeeded
     */
    private record Probe(
            DomainPair pair,
            List<ConnectionStepResult> steps,
            @Nullable ConnectionStepResult failure) {}

    private static final OutputFields<Probe> PROBE =
            OutputFields.of(empty -> empty.with("success", OutputSchema.FLAG, probe -> probe.failure() == null)
                    .with("local", OutputSchema.TEXT, probe -> probe.pair().local())
                    .with("remote", OutputSchema.TEXT, probe -> probe.pair().remote())
                    .with(
                            "steps",
                            OutputSchema.list(OutputFields.<ConnectionStepResult>of(fields -> fields.with(
                                            "step",
                                            OutputSchema.TEXT,
                                            step -> step.kind().label())
                                    .with("success", OutputSchema.FLAG, ConnectionStepResult::success)
                                    .with("description", OutputSchema.TEXT, ConnectionStepResult::description))),
                            Probe::steps)
                    .with(
                            "remedy",
                            OutputSchema.TEXT,
                            probe -> probe.failure() == null
                                    ? null
                                    : remedy(probe.failure().kind(), probe.pair()))
                    .withText(FederationLinkCommands::text)
                    .exit(probe -> probe.failure() == null ? 0 : 1));

    private final FederationStore store;
    private final ClusterWideSettingsStore settings;
    private final FederationStatusCollector survey;
    private final Supplier<@Nullable FederationAdminOperations> local;

    FederationLinkCommands(
            FederationStore store,
            ClusterWideSettingsStore settings,
            FederationStatusCollector survey,
            Supplier<@Nullable FederationAdminOperations> local) {
        this.store = store;
        this.settings = settings;
        this.survey = survey;
        this.local = local;
    }

    static List<CommandDefinition<FederationLinkCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp federation links",
                        "[<domain>]",
                        "lists the links with other servers on all nodes, and the servers that were refused",
                        LINKS,
                        FederationLinkCommands::links),
                CommandDefinition.readOnly(
                        "probe server",
                        "<domain> [--from DOMAIN]",
                        "tests from this node each step of a connection to another server: DNS, TCP, TLS and authentication",
                        PROBE,
                        FederationLinkCommands::probe));
    }

    private Report links(ConsoleRequest request) throws ConsoleException {
        Report all = survey.query();
        if (request.arguments().isEmpty()) {
            return all;
        }
        String domain = FederationCommands.domain(request.argument(0));
        Predicate<String> matches = remote -> remote.equals(domain) || remote.endsWith("." + domain);
        return new Report(
                all.links().stream().filter(link -> matches.test(link.remote())).toList(),
                all.refusals().stream()
                        .filter(refusal -> matches.test(refusal.remote()))
                        .toList(),
                all.portFailures(),
                all.silent());
    }

    private static String text(Report report) {
        List<String> lines = new ArrayList<>();
        for (Link link : report.links()) {
            Backlog backlog = link.lastingBacklog();
            String arrow =
                    link.direction().equals("in") ? " <- " : link.direction().equals("out") ? " -> " : " <-> ";
            lines.add(link.local() + arrow + link.remote() + " on " + link.node() + ": " + link.state()
                    + (link.since().isEmpty()
                            ? ""
                            : " since " + link.since() + ", " + link.address() + ", " + link.authentication()
                                    + ", stream management " + link.management() + ", " + link.sent() + " sent, "
                                    + link.received() + " received")
                    + (link.queued() == 0 ? "" : ", " + link.queued() + " queued")
                    + (backlog == null ? "" : " (" + backlog.describeSizeAndAge() + ")")
                    + (link.problem().isEmpty() ? "" : ": " + link.problem()));
        }
        if (lines.isEmpty()) {
            lines.add("no links with other servers");
        }
        report.refusals()
                .forEach(refusal ->
                        lines.add(refusal.node() + " refused " + refusal.remote() + ": " + refusal.reason()));
        report.silent().forEach(node -> lines.add(node + " did not answer"));
        return lines.stream().map(line -> TerminalEscaper.of(line) + "\n").collect(Collectors.joining());
    }

    private Probe probe(ConsoleRequest request) throws ConsoleException {
        String remote = FederationCommands.domain(request.argument(0));
        String from = request.has("--from")
                ? FederationCommands.domain(String.valueOf(request.option("--from")))
                : settings.domain();
        FederationAdminOperations federation = local.get();
        FederationPolicy policy = store.read();
        if (federation == null || from == null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "XMPP is not running on this node, or has no domain; see \"xmpp\"");
        }
        if (!federation.isFederated(from) || federation.isFederated(remote)) {
            throw new ConsoleException(
                    "the probe goes from a domain or room service of this server (--from) to the domain of another server");
        }
        if (!policy.allows(remote)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    policy.isEnabled()
                            ? remote + " is not allowed; run \"xmpp federation allow " + remote + "\" first"
                            : "federation is off; run \"xmpp federation mode allow-list\" first");
        }
        DomainPair pair = new DomainPair(from, remote);
        List<ConnectionStepResult> steps = new CopyOnWriteArrayList<>();
        Optional<ConnectionStepResult> failure = Await.local(
                federation
                        .probe(pair, steps::add)
                        .toCompletableFuture()
                        .completeOnTimeout(
                                Optional.of(ConnectionStepResult.failed(
                                        ConnectionStepResult.Kind.TCP,
                                        "no server of " + remote + " has completed the negotiation in time")),
                                PROBE_TIMEOUT.toSeconds(),
                                TimeUnit.SECONDS),
                PROBE_TIMEOUT.multipliedBy(2),
                "the probe did not finish");
        return new Probe(pair, List.copyOf(steps), failure.orElse(null));
    }

    /** Returns what an operator can do about a step that has failed. */
    static String remedy(ConnectionStepResult.Kind step, DomainPair pair) {
        return switch (step) {
            case DNS -> "check this node's resolvers with \"dns\"";
            case ADDRESS ->
                "check the spelling of the domain; for a server in a private network, run \"xmpp federation allow "
                        + pair.remote() + " --route <host>\" or \"xmpp federation networks <network>\"";
            case TCP -> "check that the other server is running and that the firewalls let this node connect to it";
            case TLS, STREAM ->
                "ask the operator of " + pair.remote()
                        + " to check that this port serves other XMPP servers with TLS 1.2 or later";
            case CERTIFICATE ->
                "ask the operator of " + pair.remote()
                        + " to correct the certificate, or trust its CA with \"xmpp federation ca add <name> <file>\"";
            case AUTHENTICATION ->
                "the other server must allow " + pair.local()
                        + ", and either trust its certificate or reach it on port 5269; \"doctor\" and \"dns check\" verify this side";
        };
    }

    private static String text(Probe probe) {
        StringBuilder text = new StringBuilder();
        for (ConnectionStepResult step : probe.steps()) {
            text.append(String.format(
                    Locale.ROOT,
                    "%-14s %-6s %s\n",
                    step.kind().label(),
                    step.success() ? "ok" : "failed",
                    TerminalEscaper.of(step.description())));
        }
        ConnectionStepResult failure = probe.failure();
        return text
                + (failure == null
                        ? "SUCCESS: " + probe.pair().local() + " can send to "
                                + probe.pair().remote() + "; this probe does not test the other direction\n"
                        : "FAILURE: " + TerminalEscaper.of(failure.description()) + "\n  "
                                + remedy(failure.kind(), probe.pair()) + "\n");
    }
}
