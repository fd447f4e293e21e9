package org.trestle.feature.reachability.admin;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.feature.reachability.EdgeProbeTargets;
import org.trestle.feature.reachability.ExternalTrafficObservation;
import org.trestle.feature.reachability.InternalNetworkRanges;
import org.trestle.feature.reachability.NodeReachabilityObservations;
import org.trestle.feature.reachability.OutsideReport;
import org.trestle.feature.reachability.ParticipantEvidence;
import org.trestle.feature.reachability.ProbeTargetsAndCredentials;
import org.trestle.feature.reachability.ReachabilityReportStore;
import org.trestle.feature.reachability.ReceivedProbeReport;
import org.trestle.feature.reachability.probe.OutsideProbeCommand;
import org.trestle.feature.turn.ClusterRelayRegistry.KnownRelay;
import org.trestle.feature.turn.checks.TurnReachabilityCheck;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.relay.AdvertisedRelayStatus;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.probe.ProbeLogin;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;

/**
 * The commands for testing whether the cluster is reachable from outside the firewall, and the {@code xmpp doctor}
 * findings about the results.
 */
public final class ReachabilityCommands implements Subsystem {
    private static final int TOKEN_BYTES = 18;

    /**
     * How long a request with an unpublished Host header causes a warning. A misconfigured proxy sends that header with
     * every request, so if none has arrived for this long, the proxy has been corrected.
     */
    private static final Duration HOST_WARNING_LIFETIME = Duration.ofMinutes(10);

    private static final OutputFields<ProbeTargetsAndCredentials> TICKET =
            OutputFields.of(fields -> fields.with("command", OutputSchema.TEXT, ReachabilityCommands::commandLine)
                    .with("expires", OutputSchema.TEXT, ProbeTargetsAndCredentials::expires)
                    .withText(ticket -> "Run this on a machine outside the firewall before " + ticket.expires()
                            + ". It needs Trestle's programs, but no node.\n" + commandLine(ticket) + "\n"));

    private static final OutputFields<List<DiagnosticFinding>> EVIDENCE = OutputFields.of(fields -> fields.with(
                    "checks", OutputSchema.list(DiagnosticFinding.FIELDS), findings -> findings)
            .withText(findings -> findings.stream().map(DiagnosticFinding::text).collect(Collectors.joining())));

    private final ReachabilityReportStore store;
    private final ReachabilityReportStore.Dependencies parts;
    private final Dependencies dependencies;

    /**
     * The dependencies of the reachability commands.
     *
     * @param logins issues TURN credentials with the given lifetime; returns null if time-limited credentials are
     *     disabled
     * @param hasExternalRelays whether clients are also offered external TURN servers
     * @param edges supplies the probe targets at the edge proxies, if there are any
     * @param participants starts to collect the reports of the participants of calls
     */
    public record Dependencies(
            Function<Duration, ExtDiscoServiceProvider.@Nullable Login> logins,
            BooleanSupplier hasExternalRelays,
            EdgeProbeTargets edges,
            Supplier<ParticipantEvidence.Query> participants,
            SecureRandom random) {}

    public ReachabilityCommands(ReachabilityReportStore store, Dependencies dependencies) {
        this.store = store;
        this.parts = store.parts();
        this.dependencies = dependencies;
    }

    @Override
    public String name() {
        return "reachability";
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of(HealthCheckCategory.LOGINS, HealthCheckCategory.MEDIA);
    }

    public static List<CommandDefinition<ReachabilityCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "probe evidence",
                        "",
                        "shows the recent traffic and test results from outside, for each port and name",
                        EVIDENCE,
                        (commands, request) -> commands.findings()),
                CommandDefinition.change(
                        "probe ticket",
                        "",
                        "prints the command that tests this cluster from a machine outside the firewall",
                        TICKET,
                        (commands, request) -> commands.ticket()),
                OutsideProbeCommand.definition(),
                CommandDefinition.change(
                        "probe report",
                        "<report>…",
                        "accepts the results of an outside probe that could not submit them itself",
                        ReachabilityCommands::report));
    }

    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        ParticipantEvidence.Query calls = dependencies.participants().get();
        ReachabilityReportStore.ClusterEvidence evidence = store.collect();
        List<KnownRelay> relays = outsideRelays();
        InternalNetworkRanges inside = parts.config().inside();
        boolean hasExternalRelays = dependencies.hasExternalRelays().getAsBoolean();
        // Nodes on a private network have a public name too, for links and certificates, so the relays' addresses count
        // first.
        boolean isPublic = dependencies.edges().exist()
                || !parts.joinNames().get().isEmpty()
                || (parts.publicName() != null && (relays.isEmpty() || hasExternalRelays))
                || relays.stream()
                        .anyMatch(known -> !inside.contains(known.relay().host()));
        List<DiagnosticFinding> found = new ArrayList<>(LoginReachabilityCheck.findings(
                evidence.nodes(), isPublic, parts.config().lifetime()));
        found.addAll(TurnReachabilityCheck.findings(
                evidence.nodes(),
                relays,
                dependencies.edges().observedRelays(),
                calls.await(),
                hasExternalRelays,
                isPublic,
                parts.config()));
        evidence.nodes()
                .forEach(node -> node.latest(ExternalTrafficObservation.Kind.JOIN_HOST, 0)
                        .filter(sighting -> sighting.age().compareTo(HOST_WARNING_LIFETIME) < 0)
                        .filter(sighting -> !UnexpectedHostHeaderDetector.publishedNames(parts)
                                .contains(sighting.detail()))
                        .ifPresent(sighting -> found.add(unpublishedHost(node, sighting))));
        if (!evidence.silent().isEmpty()) {
            found.add(DiagnosticFinding.silentNodes(evidence.silent()));
        }
        return found;
    }

    private DiagnosticFinding unpublishedHost(NodeReachabilityObservations node, ExternalTrafficObservation sighting) {
        return new DiagnosticFinding(
                Layer.NAMES,
                Set.of(),
                "the Host header " + TerminalEscaper.quoted(sighting.detail(), 100) + " of a request for the join page "
                        + "matches none of the published names " + UnexpectedHostHeaderDetector.publishedNames(parts)
                        + " (at "
                        + node.name() + ", " + sighting.origin() + ")",
                "make the proxy pass on the name that the browser used instead of an internal one, or publish the name: "
                        + "\"space policy set --url https://<name>\"");
    }

    private List<KnownRelay> outsideRelays() {
        boolean hasEdges = dependencies.edges().exist();
        return parts.relays().get().stream()
                .filter(known -> known.alive() && known.relay().accepting())
                .filter(known -> !hasEdges
                        || !parts.config().inside().contains(known.relay().host()))
                .sorted(Comparator.comparing(KnownRelay::name))
                .toList();
    }

    private ProbeTargetsAndCredentials ticket() throws ConsoleException {
        List<String> domains = parts.domains().get();
        if (domains.isEmpty()) {
            throw ReadBarrier.missingDomain(parts.cluster());
        }
        byte[] secret = new byte[TOKEN_BYTES];
        dependencies.random().nextBytes(secret);
        String token = Base64.getUrlEncoder().encodeToString(secret);
        store.announceToken(token);
        ExtDiscoServiceProvider.Login login = dependencies.logins().apply(ReachabilityReportStore.TICKET_LIFETIME);
        List<ProbeTargetsAndCredentials.RelayEndpoints> relays =
                new ArrayList<>(dependencies.edges().relays());
        outsideRelays().forEach(known -> relays.add(endpoints(known.relay(), login)));
        return new ProbeTargetsAndCredentials(
                token,
                parts.clock()
                        .get()
                        .plus(ReachabilityReportStore.TICKET_LIFETIME)
                        .truncatedTo(ChronoUnit.SECONDS),
                publicDomains(domains),
                Stream.concat(parts.joinNames().get().stream(), dependencies.edges().joinNames().stream())
                        .toList(),
                parts.config().inside(),
                store.collect().nodes().stream()
                        .map(NodeReachabilityObservations::endpoints)
                        .toList(),
                relays,
                dependencies.edges().httpsEndpoints());
    }

    /**
     * Selects the XMPP domain that needs public DNS records, and returns it as a list of at most one element. Other
     * domains, such as those of Jitsi Meet, may be internal.
     *
     * <p>Without edge proxies, this is the primary domain. With edge proxies, the primary domain may be internal too.
     * The result is then the first domain for which the edges publish the domain's own name or a subdomain.
     */
    private List<String> publicDomains(List<String> domains) {
        if (!dependencies.edges().exist()) {
            return domains.subList(0, 1);
        }
        List<String> published = dependencies.edges().joinNames().stream()
                .map(name -> "." + name.replaceFirst(":\\d+$", ""))
                .toList();
        return domains.stream()
                .filter(domain ->
                        published.stream().anyMatch(name -> name.endsWith("." + SubjectAltNames.ascii(domain))))
                .limit(1)
                .toList();
    }

    private static ProbeTargetsAndCredentials.RelayEndpoints endpoints(
            AdvertisedRelayStatus relay, ExtDiscoServiceProvider.@Nullable Login login) {
        return new ProbeTargetsAndCredentials.RelayEndpoints(
                relay.host(),
                relay.port(),
                relay.hostForTls(),
                Stream.of(relay.tlsPort(), relay.sharedPort())
                        .filter(port -> port != 0)
                        .toList(),
                relay.relayPorts().first() + "-" + relay.relayPorts().last(),
                login == null ? null : new ProbeLogin(login.username(), login.password()));
    }

    private static String commandLine(ProbeTargetsAndCredentials ticket) {
        return "trestle probe outside " + ticket.encode();
    }

    private Confirmation report(ConsoleRequest request) throws ConsoleException {
        OutsideReport report = OutsideReport.decode(String.join("", request.arguments()));
        Duration age = Duration.between(report.finished(), parts.clock().get());
        store.accept(ReceivedProbeReport.Reporter.PROBE, report, age.isNegative() ? Duration.ZERO : age);
        return Confirmation.of(
                "stored the results of " + report.checks().size() + " checks; \"xmpp doctor\" uses them");
    }
}
