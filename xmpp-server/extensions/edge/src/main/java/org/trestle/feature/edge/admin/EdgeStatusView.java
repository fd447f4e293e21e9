package org.trestle.feature.edge.admin;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.Plurals;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.EdgeStatusReport.Activity;
import org.trestle.edge.protocol.EdgeStatusReport.RelayRefusals;
import org.trestle.edge.protocol.EdgeStatusReport.RelayState;
import org.trestle.edge.protocol.PublicPort;
import org.trestle.feature.edge.admin.EdgeStatusSnapshot.Tunnel;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.console.CheckResult;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.pki.CertificateChain;

/**
 * The output of {@code edge status}.
 *
 * @param check whether the command exits with an error code if any edge proxy is not fully connected
 */
record EdgeStatusView(AllEdgesStatus survey, List<Name> names, boolean check) {
    /** A published name and the certificate that is presented for it. */
    record Name(String name, String certificate, boolean selfSigned, Instant expires) {
        static Name of(String name, ServerIdentity identity) {
            return new Name(
                    name,
                    identity.certificateFile(),
                    CertificateChain.isRoot(identity.certificate()),
                    identity.certificate().getNotAfter().toInstant());
        }
    }

    private static final OutputFields<Name> NAME =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, Name::name)
                    .with("certificateFile", OutputSchema.TEXT, Name::certificate)
                    .with("selfSigned", OutputSchema.FLAG, Name::selfSigned)
                    .with("expires", OutputSchema.TEXT, Name::expires));

    private static final OutputFields<Tunnel> TUNNEL = OutputFields.of(fields -> fields.with(
                    "node", OutputSchema.TEXT, Tunnel::node)
            .with("up", OutputSchema.FLAG, Tunnel::up)
            .with("accepting", OutputSchema.FLAG, Tunnel::accepting)
            .with("ageSeconds", OutputSchema.NUMBER, tunnel -> tunnel.age().toSeconds())
            .with(
                    "roundTripMicros",
                    OutputSchema.NUMBER,
                    tunnel -> TimeUnit.NANOSECONDS.toMicros(tunnel.roundTrip().toNanos()))
            .with("clients", OutputSchema.NUMBER, Tunnel::clients)
            .optional("lastError", OutputSchema.TEXT, tunnel -> tunnel.failure() == null ? null : tunnel.problem()));

    private static final OutputFields<Activity> ACTIVITY =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, Activity::label)
                    .with("lastAddress", OutputSchema.TEXT, Activity::address)
                    .with("count", OutputSchema.NUMBER, Activity::count)
                    .with(
                            "ageSeconds",
                            OutputSchema.NUMBER,
                            activity -> TimeUnit.MILLISECONDS.toSeconds(activity.ageMillis())));

    private static final OutputFields<AdvertisedEdgeConfig> PORTS =
            OutputFields.of(fields -> fields.with("https", OutputSchema.NUMBER, AdvertisedEdgeConfig::httpsPort)
                    .with("client", OutputSchema.NUMBER, AdvertisedEdgeConfig::clientPort)
                    .with("http", OutputSchema.NUMBER, AdvertisedEdgeConfig::httpPort)
                    .with("turn", OutputSchema.NUMBER, AdvertisedEdgeConfig::turnPort)
                    .with("turnTls", OutputSchema.NUMBER, AdvertisedEdgeConfig::turnTlsPort)
                    .with("firstRelay", OutputSchema.NUMBER, AdvertisedEdgeConfig::firstRelayPort)
                    .with("lastRelay", OutputSchema.NUMBER, AdvertisedEdgeConfig::lastRelayPort));

    private static final OutputFields<RelayState> RELAY =
            OutputFields.of(fields -> fields.with("running", OutputSchema.FLAG, RelayState::running)
                    .with("allocations", OutputSchema.NUMBER, RelayState::totalAllocations)
                    .with("allocationsByTransport", OutputSchema.map(OutputSchema.NUMBER), RelayState::allocations)
                    .with("packetsToPeers", OutputSchema.NUMBER, RelayState::packetsToPeers)
                    .with("packetsToClients", OutputSchema.NUMBER, RelayState::packetsToClients)
                    .with("outsideTraffic", OutputSchema.list(ACTIVITY), RelayState::sightings)
                    .with("keyEpochs", OutputSchema.list(OutputSchema.NUMBER), RelayState::keyEpochs)
                    .with(
                            "refusals",
                            OutputSchema.list(ACTIVITY),
                            relay -> relay.refusals().stream()
                                    .map(RelayRefusals::activity)
                                    .toList()));

    private static final OutputFields<EdgeStatusReport> REPORT =
            OutputFields.of(fields -> fields.with("ports", OutputSchema.list(ACTIVITY), EdgeStatusReport::arrivals)
                    .with("unpublishedNames", OutputSchema.list(ACTIVITY), EdgeStatusReport::unpublished)
                    .with("tunnelRefusals", OutputSchema.list(ACTIVITY), EdgeStatusReport::tunnelRefusals)
                    .with("counters", OutputSchema.map(OutputSchema.NUMBER), EdgeStatusReport::counters));

    private static final OutputFields<EdgeStatusSnapshot> EDGE = OutputFields.of(fields -> fields.with(
                    "name", OutputSchema.TEXT, edge -> edge.edge().name())
            .with("address", OutputSchema.TEXT, edge -> edge.edge().endpoint())
            .optional(
                    "site",
                    OutputSchema.TEXT,
                    edge -> edge.link().site().isEmpty() ? null : edge.link().site())
            .with("state", OutputSchema.TEXT, edge -> edge.state().label())
            .with("draining", OutputSchema.FLAG, edge -> edge.edge().draining())
            .with("clients", OutputSchema.NUMBER, EdgeStatusSnapshot::clients)
            .with("tunnels", OutputSchema.list(TUNNEL), EdgeStatusSnapshot::tunnels)
            .optional("publicAddress", OutputSchema.TEXT, edge -> ofProfile(edge, AdvertisedEdgeConfig::publicHost))
            .optional(
                    "turnName",
                    OutputSchema.TEXT,
                    edge -> ofProfile(edge, profile -> profile.turnName().isEmpty() ? null : profile.turnName()))
            .optional("ports", PORTS, edge -> edge.link().profile())
            .optional(
                    "relay",
                    RELAY,
                    edge -> edge.report() == null ? null : edge.report().relay())
            .optional("activity", REPORT, EdgeStatusSnapshot::report));

    static final OutputFields<EdgeStatusView> FIELDS = OutputFields.of(fields -> fields.with(
                    "edges", OutputSchema.list(EDGE), view -> view.survey().edges())
            .with("published", OutputSchema.list(NAME), EdgeStatusView::names)
            .with(
                    "unresponsiveNodes",
                    OutputSchema.list(OutputSchema.TEXT),
                    view -> view.survey().unresponsive())
            .withText(EdgeStatusView::text)
            .exit(view -> view.check() && !view.allUp() ? CheckResult.EXIT_NOT_SERVING : 0));

    private static @Nullable String ofProfile(
            EdgeStatusSnapshot edge, OutputFields.Getter<AdvertisedEdgeConfig, String> getter) {
        AdvertisedEdgeConfig profile = edge.link().profile();
        return profile == null ? null : getter.of(profile);
    }

    private boolean allUp() {
        return !survey.edges().isEmpty()
                && survey.edges().stream()
                        .allMatch(edge -> edge.state() == EdgeStatusSnapshot.State.UP && edge.isServing());
    }

    private String text() {
        List<String> lines = new ArrayList<>();
        if (survey.edges().isEmpty()) {
            lines.add("No edge is enrolled. On a host in the DMZ, trestle edge init prints the command that adds one.");
        }
        survey.edges().forEach(edge -> describe(edge, lines));
        for (Name name : names) {
            lines.add(line(
                    "Published",
                    name.name() + ", "
                            + (name.selfSigned() ? "self-signed certificate" : "certificate " + name.certificate())
                            + ", valid until "
                            + name.expires().atOffset(ZoneOffset.UTC).toLocalDate()));
        }
        if (!survey.edges().isEmpty()) {
            if (names.isEmpty()) {
                lines.add(line("Published", "no name yet (\"trestle edge publish <name>\")"));
            }
            lines.add(
                    line(
                            "Paths",
                            "/join, /api/join, /api/probe/report, /xmpp-websocket, /http-bind, /.well-known/host-meta, ACME challenges"));
        }
        if (!survey.unresponsive().isEmpty()) {
            lines.add(line("No answer", String.join(", ", survey.unresponsive())));
        }
        return lines.stream().map(line -> TerminalEscaper.of(line) + "\n").collect(Collectors.joining());
    }

    private static void describe(EdgeStatusSnapshot edge, List<String> lines) {
        lines.add(line("Edge", edge.edge().name() + " at " + edge.edge().endpoint()));
        if (!edge.link().site().isEmpty()) {
            lines.add(line("Site", edge.link().site()));
        }
        lines.add(line("State", edge.state().label() + ", " + Plurals.count(edge.clients(), "client")));
        for (Tunnel tunnel : edge.tunnels()) {
            lines.add(line("Tunnel", tunnel.node() + ": " + describe(tunnel)));
        }
        AdvertisedEdgeConfig profile = edge.link().profile();
        EdgeStatusReport report = edge.report();
        if (profile != null) {
            lines.add(line(
                    "Public",
                    profile.publicHost() + (profile.turnName().isEmpty() ? "" : ", TURN name " + profile.turnName())));
        }
        if (profile != null && report != null) {
            for (PublicPort port : PublicPort.values()) {
                if (profile.port(port) != 0) {
                    lines.add(line(
                            "Port",
                            profile.port(port) + " (" + port.label() + "): "
                                    + report.arrivals().stream()
                                            .filter(arrival -> arrival.label().equals(port.label()))
                                            .findFirst()
                                            .map(arrival -> Plurals.count(arrival.count(), "connection") + ", "
                                                    + latest(arrival))
                                            .orElse("no client yet")));
                }
            }
            lines.add(line("Relay", describe(profile, report.relay())));
            report.relay()
                    .sightings()
                    .forEach(
                            traffic -> lines.add(line("Relay", "outside " + traffic.label() + ": " + latest(traffic))));
            report.unpublished()
                    .forEach(name ->
                            lines.add(line("Refused", "the unpublished name " + name.label() + ", " + latest(name))));
            report.tunnelRefusals()
                    .forEach(refusal -> lines.add(
                            line("Refused", "on the tunnel port, " + latest(refusal) + ": " + refusal.label())));
            report.relay()
                    .refusals()
                    .forEach(refusal -> lines.add(line(
                            "Refused",
                            "by the relay, " + latest(refusal.activity()) + ": "
                                    + refusal.activity().label() + ": " + refusal.detail())));
        }
        lines.add("");
    }

    private static String describe(Tunnel tunnel) {
        String age = DurationText.format(tunnel.age());
        if (!tunnel.up()) {
            return "down for " + age + "; it " + tunnel.problem();
        }
        return String.format(
                        Locale.ROOT,
                        "up for %s, round trip %.1f ms, %s",
                        age,
                        tunnel.roundTrip().toNanos() / 1e6,
                        Plurals.count(tunnel.clients(), "client"))
                + (tunnel.accepting() ? "" : "; the node accepts no clients")
                + (tunnel.failure() == null ? "" : "; last error: it " + tunnel.problem());
    }

    private static String describe(AdvertisedEdgeConfig profile, RelayState relay) {
        if (!relay.running()) {
            return "disabled";
        }
        String transports = relay.allocations().entrySet().stream()
                .filter(transport -> transport.getValue() > 0)
                .map(transport -> transport.getKey() + " " + transport.getValue())
                .collect(Collectors.joining(", "));
        return "port " + profile.turnPort() + (profile.httpsPort() == 0 ? "" : " and " + profile.httpsPort())
                + ", relay ports "
                + profile.firstRelayPort() + "-" + profile.lastRelayPort() + ", "
                + Plurals.count(relay.totalAllocations(), "allocation")
                + (transports.isEmpty() ? "" : " (" + transports + ")") + ", key epochs " + relay.keyEpochs();
    }

    static String latest(Activity activity) {
        return "last from " + activity.address() + " " + DurationText.format(Duration.ofMillis(activity.ageMillis()))
                + " ago";
    }

    private static String line(String label, String text) {
        return String.format(Locale.ROOT, "%-9s : %s", label, text);
    }
}
