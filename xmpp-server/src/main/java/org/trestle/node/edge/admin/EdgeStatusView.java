package org.trestle.node.edge.admin;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.edge.protocol.EdgeProfile;
import org.trestle.edge.protocol.EdgeReport;
import org.trestle.edge.protocol.EdgeReport.Activity;
import org.trestle.edge.protocol.EdgeReport.RelayRefusals;
import org.trestle.edge.protocol.EdgeReport.RelayState;
import org.trestle.edge.protocol.PublicPort;
import org.trestle.net.ServerIdentity;
import org.trestle.node.console.CheckResult;
import org.trestle.node.console.DurationText;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.node.edge.admin.EdgeOverview.Tunnel;
import org.trestle.node.pki.CertificateChain;
import org.trestle.turn.journal.TerminalEscaper;

/**
 * The output of {@code edge status}.
 *
 * @param check whether the exit code reports an edge that is not fully connected
 */
record EdgeStatusView(EdgeSurvey survey, List<Name> names, boolean check) {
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

    private static final Fields<Name> NAME = Fields.<Name>of()
            .with("name", Schema.TEXT, Name::name)
            .with("certificateFile", Schema.TEXT, Name::certificate)
            .with("selfSigned", Schema.FLAG, Name::selfSigned)
            .with("expires", Schema.TEXT, Name::expires);

    private static final Fields<Tunnel> TUNNEL = Fields.<Tunnel>of()
            .with("node", Schema.TEXT, Tunnel::node)
            .with("up", Schema.FLAG, Tunnel::up)
            .with("accepting", Schema.FLAG, Tunnel::accepting)
            .with("ageSeconds", Schema.NUMBER, tunnel -> tunnel.age().toSeconds())
            .with(
                    "roundTripMicros",
                    Schema.NUMBER,
                    tunnel -> TimeUnit.NANOSECONDS.toMicros(tunnel.roundTrip().toNanos()))
            .with("clients", Schema.NUMBER, Tunnel::clients)
            .optional("lastError", Schema.TEXT, tunnel -> tunnel.failure() == null ? null : tunnel.problem());

    private static final Fields<Activity> ACTIVITY = Fields.<Activity>of()
            .with("name", Schema.TEXT, Activity::label)
            .with("lastAddress", Schema.TEXT, Activity::address)
            .with("count", Schema.NUMBER, Activity::count)
            .with("ageSeconds", Schema.NUMBER, activity -> TimeUnit.MILLISECONDS.toSeconds(activity.ageMillis()));

    private static final Fields<EdgeProfile> PORTS = Fields.<EdgeProfile>of()
            .with("https", Schema.NUMBER, EdgeProfile::httpsPort)
            .with("client", Schema.NUMBER, EdgeProfile::clientPort)
            .with("http", Schema.NUMBER, EdgeProfile::httpPort)
            .with("turn", Schema.NUMBER, EdgeProfile::turnPort)
            .with("turnTls", Schema.NUMBER, EdgeProfile::turnTlsPort)
            .with("firstRelay", Schema.NUMBER, EdgeProfile::firstRelayPort)
            .with("lastRelay", Schema.NUMBER, EdgeProfile::lastRelayPort);

    private static final Fields<RelayState> RELAY = Fields.<RelayState>of()
            .with("running", Schema.FLAG, RelayState::running)
            .with("allocations", Schema.NUMBER, RelayState::totalAllocations)
            .with("allocationsByTransport", Schema.map(Schema.NUMBER), RelayState::allocations)
            .with("packetsToPeers", Schema.NUMBER, RelayState::packetsToPeers)
            .with("packetsToClients", Schema.NUMBER, RelayState::packetsToClients)
            .with("outsideTraffic", Schema.list(ACTIVITY), RelayState::sightings)
            .with("keyEpochs", Schema.list(Schema.NUMBER), RelayState::keyEpochs)
            .with(
                    "refusals",
                    Schema.list(ACTIVITY),
                    relay -> relay.refusals().stream()
                            .map(RelayRefusals::activity)
                            .toList());

    private static final Fields<EdgeReport> REPORT = Fields.<EdgeReport>of()
            .with("ports", Schema.list(ACTIVITY), EdgeReport::arrivals)
            .with("unpublishedNames", Schema.list(ACTIVITY), EdgeReport::unpublished)
            .with("tunnelRefusals", Schema.list(ACTIVITY), EdgeReport::tunnelRefusals)
            .with("counters", Schema.map(Schema.NUMBER), EdgeReport::counters);

    private static final Fields<EdgeOverview> EDGE = Fields.<EdgeOverview>of()
            .with("name", Schema.TEXT, edge -> edge.edge().name())
            .with("address", Schema.TEXT, edge -> edge.edge().endpoint())
            .with("state", Schema.TEXT, edge -> edge.state().label())
            .with("draining", Schema.FLAG, edge -> edge.edge().draining())
            .with("clients", Schema.NUMBER, EdgeOverview::clients)
            .with("tunnels", Schema.list(TUNNEL), EdgeOverview::tunnels)
            .optional("publicAddress", Schema.TEXT, edge -> ofProfile(edge, EdgeProfile::publicHost))
            .optional(
                    "turnName",
                    Schema.TEXT,
                    edge -> ofProfile(edge, profile -> profile.turnName().isEmpty() ? null : profile.turnName()))
            .optional("ports", PORTS, edge -> edge.link().profile())
            .optional(
                    "relay",
                    RELAY,
                    edge -> edge.report() == null ? null : edge.report().relay())
            .optional("activity", REPORT, EdgeOverview::report);

    static final Fields<EdgeStatusView> FIELDS = Fields.<EdgeStatusView>of()
            .with("edges", Schema.list(EDGE), view -> view.survey().edges())
            .with("published", Schema.list(NAME), EdgeStatusView::names)
            .with(
                    "unresponsiveNodes",
                    Schema.list(Schema.TEXT),
                    view -> view.survey().unresponsive())
            .withText(EdgeStatusView::text)
            .exit(view -> view.check() && !view.allUp() ? CheckResult.EXIT_NOT_SERVING : 0);

    private static @Nullable String ofProfile(EdgeOverview edge, Fields.Getter<EdgeProfile, String> getter) {
        EdgeProfile profile = edge.link().profile();
        return profile == null ? null : getter.of(profile);
    }

    private boolean allUp() {
        return !survey.edges().isEmpty()
                && survey.edges().stream().allMatch(edge -> edge.state() == EdgeOverview.State.UP && edge.isServing());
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
            lines.add(line(
                    "Paths", "/join, /api/join, /xmpp-websocket, /http-bind, /.well-known/host-meta, ACME challenges"));
        }
        if (!survey.unresponsive().isEmpty()) {
            lines.add(line("No answer", String.join(", ", survey.unresponsive())));
        }
        return lines.stream().map(line -> TerminalEscaper.of(line) + "\n").collect(Collectors.joining());
    }

    private static void describe(EdgeOverview edge, List<String> lines) {
        lines.add(line("Edge", edge.edge().name() + " at " + edge.edge().endpoint()));
        lines.add(line("State", edge.state().label() + ", " + count(edge.clients(), "client")));
        for (Tunnel tunnel : edge.tunnels()) {
            lines.add(line("Tunnel", tunnel.node() + ": " + describe(tunnel)));
        }
        EdgeProfile profile = edge.link().profile();
        EdgeReport report = edge.report();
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
                                            .map(arrival ->
                                                    count(arrival.count(), "connection") + ", " + latest(arrival))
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
                        count(tunnel.clients(), "client"))
                + (tunnel.accepting() ? "" : "; the node accepts no clients")
                + (tunnel.failure() == null ? "" : "; last error: it " + tunnel.problem());
    }

    private static String describe(EdgeProfile profile, RelayState relay) {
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
                + count(relay.totalAllocations(), "allocation")
                + (transports.isEmpty() ? "" : " (" + transports + ")") + ", key epochs " + relay.keyEpochs();
    }

    static String latest(Activity activity) {
        return "last from " + activity.address() + " " + DurationText.format(Duration.ofMillis(activity.ageMillis()))
                + " ago";
    }

    static String count(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }

    private static String line(String label, String text) {
        return String.format(Locale.ROOT, "%-9s : %s", label, text);
    }
}
