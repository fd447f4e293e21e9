package org.trestle.feature.edge.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.feature.edge.admin.EdgeStatusSnapshot.State;
import org.trestle.feature.edge.admin.EdgeStatusSnapshot.Tunnel;
import org.trestle.feature.edge.link.LinkFailure;
import org.trestle.feature.edge.link.LinkState;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.HealthCheckCategory;

/** The doctor's findings about the tunnels between the nodes and the edges. */
final class EdgeTunnelDiagnostics {
    /** The server functions that outside users lose when no edge proxy accepts clients. */
    private static final Set<HealthCheckCategory> OUTSIDE =
            Set.of(HealthCheckCategory.LOGINS, HealthCheckCategory.MEDIA);

    private static final Duration MAX_CLOCK_OFFSET = Duration.ofSeconds(5);

    private EdgeTunnelDiagnostics() {}

    /**
     * Returns the findings about the tunnels to the edge proxies. A tunnel that is down counts as an outage only if no
     * edge can accept clients.
     */
    static List<DiagnosticFinding> of(List<EdgeStatusSnapshot> edges) {
        boolean served = edges.stream().anyMatch(EdgeStatusSnapshot::isServing);
        Set<HealthCheckCategory> stops = served ? Set.of() : OUTSIDE;
        String effect = served ? "" : "outside clients cannot connect: ";
        List<DiagnosticFinding> found = new ArrayList<>();
        for (EdgeStatusSnapshot edge : edges) {
            String name = edge.edge().name();
            List<Tunnel> down =
                    edge.tunnels().stream().filter(tunnel -> !tunnel.up()).toList();
            if (edge.edge().draining()) {
                found.add(new DiagnosticFinding(
                        Layer.SERVICE,
                        stops,
                        effect + "the edge " + name + " is draining",
                        "run \"edge undrain " + name + "\" when its maintenance is over"));
            } else if (!down.isEmpty()) {
                found.add(broken(
                        edge,
                        down,
                        edge.state() == State.DOWN ? stops : Set.of(),
                        edge.state() == State.DOWN ? effect : ""));
            }
            if (edge.state() != State.DOWN && !edge.edge().draining() && !edge.isServing()) {
                found.add(
                        new DiagnosticFinding(
                                Layer.CLUSTER,
                                stops,
                                effect + "the edge " + name
                                        + " has no serving node: every node that is connected to it is draining, has no quorum or has XMPP disabled",
                                "\"node status\" and \"xmpp cluster status\" show the reason; \"node undrain\" or \"xmpp enable\" makes a node serve"));
            }
            clock(edge).ifPresent(found::add);
            EdgeStatusReport report = edge.report();
            if (report != null && !report.reloadWarning().isEmpty()) {
                found.add(new DiagnosticFinding(
                        Layer.SERVICE,
                        Set.of(),
                        "the edge " + name + " reports: " + report.reloadWarning(),
                        "read its log with \"edge log " + name + "\"; before a restart, run \"edge drain " + name
                                + "\""));
            }
            if (edge.link().up() && edge.report() == null) {
                found.add(DiagnosticFinding.notVerified(
                        Layer.SERVICE,
                        OUTSIDE,
                        "the edge " + name + " did not send its report in time",
                        "run \"xmpp doctor\" again"));
            }
        }
        return found;
    }

    private static DiagnosticFinding broken(
            EdgeStatusSnapshot edge, List<Tunnel> down, Set<HealthCheckCategory> stops, String effect) {
        Tunnel first = down.get(0);
        String nodes = down.stream()
                .filter(tunnel -> tunnel.problem().equals(first.problem()))
                .map(Tunnel::node)
                .collect(Collectors.joining(", "));
        LinkFailure failure = first.failure();
        return new DiagnosticFinding(
                Layer.SERVICE,
                stops,
                effect + "the tunnel from " + nodes + " to edge " + edge.edge().name() + " ("
                        + edge.edge().endpoint() + ") " + first.problem(),
                failure == null
                        ? "run \"edge status\" in a few seconds"
                        : failure.kind().remedy());
    }

    private static Optional<DiagnosticFinding> clock(EdgeStatusSnapshot edge) {
        LinkState link = edge.link();
        Duration offset = link.clockOffset();
        if (!link.up() || offset.abs().minus(link.roundTrip()).compareTo(MAX_CLOCK_OFFSET) < 0) {
            return Optional.empty();
        }
        return Optional.of(new DiagnosticFinding(
                Layer.MACHINE,
                Set.of(),
                "the clock of edge " + edge.edge().name() + " is " + DurationText.format(offset.abs())
                        + (offset.isNegative() ? " behind" : " ahead of")
                        + " the clock of this node: TURN credentials expire at the wrong time there",
                "synchronize the edge's host with the same time servers as the nodes, and allow NTP from the DMZ",
                offset.isNegative() ? Set.of() : Set.of(HealthCheckCategory.MEDIA)));
    }
}
