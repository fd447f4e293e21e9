package org.trestle.feature.edge.admin;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SiteDrainStep;
import org.trestle.admin.capability.SiteService;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.feature.edge.link.LinkState;
import org.trestle.runtime.shell.ConsoleException;

/** Registers the administration of the edges with the node. {@link EdgeService} runs the links to them. */
public final class EdgeCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands("edge", EdgeCommands::definitions, (node, parts) -> new EdgeCommands(parts.commands()))
            .install(EdgeCapability::install)
            .settings(EdgeCommands::settings)
            // A rollback must not restore an edge that was removed because it was stolen.
            .table("edges", DURABLE_STATE)
            .table("edge-names", CONFIGURATION)
            .secret(StoredSecret.of(
                    "edge-keys",
                    "for one edge at a time, run \"edge remove <name>\", reset the edge on its host, and add it again",
                    "edges"))
            .secret(StoredSecret.of(
                    "edge-certificates",
                    "publish each name with a new key (\"edge publish\"), and revoke the old certificate",
                    "edge-names"))
            .metric("edge.clients", "Client connections that edges have forwarded to this node.")
            .metric("edge.tunnels", "This node's control links to the enrolled edges, by `state`.")
            .alarm(
                    EdgeAlarms.EDGE_UNREACHABLE,
                    "A node has had no tunnel to an edge for ten seconds. `about` is the edge.")
            .alarm(
                    EdgeAlarms.EDGE_DRAINING,
                    "An operator has drained an edge, and it does not accept new clients. `about` is the edge.")
            .contacts((node, parts) -> parts.commands().store().edges().stream()
                    .map(edge -> "the edge " + edge.name() + " (" + edge.endpoint()
                            + "), which stays with the original cluster if that still accepts clients"))
            .build();

    private EdgeCapability() {}

    /** @param links supplies the states of this node's links to the edges */
    public record Parts(EdgeCommands.Parts commands, EdgeDiagnostics diagnostics, Supplier<List<LinkState>> links) {}

    private static void install(NodeContext node, Parts parts) {
        node.hooks().add(new EdgeProxySubsystem(parts.diagnostics()));
        node.hooks().addAlarms(new EdgeAlarms(node.config().node().name(), parts.links()));
        node.hooks()
                .addSiteServices(() -> parts.links().get().stream()
                        .map(link -> new SiteService(
                                SiteService.Kind.EDGE,
                                link.edge().name(),
                                link.site(),
                                link.up(),
                                link.edge().draining()))
                        .toList());
        node.hooks().addSiteDrainStep(site -> remainingIn(site, parts));
    }

    private static SiteDrainStep.Remaining remainingIn(String site, Parts parts) throws ConsoleException {
        boolean hasEdges =
                parts.links().get().stream().anyMatch(link -> link.site().equals(site));
        List<EdgeStatusSnapshot> edges = hasEdges
                ? parts.commands().control().survey().edges().stream()
                        .filter(edge -> edge.link().site().equals(site))
                        .toList()
                : List.of();
        int clients = 0;
        long allocations = 0;
        List<String> pending = new ArrayList<>();
        for (EdgeStatusSnapshot edge : edges) {
            EdgeStatusReport report = edge.report();
            clients += edge.clients();
            allocations += report == null ? 0 : report.relay().totalAllocations();
            if (edge.state() != EdgeStatusSnapshot.State.DOWN
                    && (report == null || !edge.edge().draining())) {
                pending.add(edge.edge().name());
            }
        }
        return new SiteDrainStep.Remaining(clients, 0, allocations, pending);
    }
}
