package org.trestle.operations.sites;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.trestle.admin.capability.SiteService;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;
import org.trestle.operations.sites.SiteFailure.Spread;

/**
 * Computes each {@link SiteFailure} from what this node knows.
 *
 * @param relays returns the nodes that have a TURN relay; must not block
 * @param services returns the edges and call bridges; must not block
 * @param filesInOneSite counts, by site, the uploaded files that have no copy elsewhere; scans all file records
 */
public record SiteAnalyzer(
        Cluster cluster,
        Supplier<List<NodeId>> relays,
        Supplier<List<SiteService>> services,
        Supplier<Map<String, Long>> filesInOneSite) {

    /** Returns the complete answers. May take a moment. */
    List<SiteFailure> failures(ClusterStatus status) {
        return Site.of(status).isEmpty() ? List.of() : failures(status, filesInOneSite.get());
    }

    /** Returns the answers without the uploaded files, and does not block. */
    List<SiteFailure> failuresIgnoringFiles(ClusterStatus status) {
        return failures(status, Map.of());
    }

    private List<SiteFailure> failures(ClusterStatus status, Map<String, Long> files) {
        return Site.of(status).stream()
                .map(site -> new SiteFailure(
                        site,
                        withoutRemoteStandby(site),
                        files.getOrDefault(site.label(), 0L),
                        Spread.of("relays", site.label(), relayInstances(status)),
                        Spread.of("edges", site.label(), instances(SiteService.Kind.EDGE)),
                        Spread.of("call bridges", site.label(), instances(SiteService.Kind.CALL_BRIDGE))))
                .toList();
    }

    private List<String> withoutRemoteStandby(Site site) {
        return site.members().stream()
                .filter(member -> member.up() && !member.placement().witness())
                .filter(member -> {
                    NodeId standby = cluster.standbys().standbyOf(member.id());
                    return site.others().stream()
                            .noneMatch(other -> other.up() && other.id().equals(standby));
                })
                .map(Peer::name)
                .toList();
    }

    private List<Spread.Instance> relayInstances(ClusterStatus status) {
        List<NodeId> nodes = relays.get();
        return status.servers().stream()
                .filter(peer -> nodes.contains(peer.id()))
                .map(peer -> new Spread.Instance(peer.placement().site(), peer.up()))
                .toList();
    }

    private List<Spread.Instance> instances(SiteService.Kind kind) {
        return services.get().stream()
                .filter(service -> service.kind() == kind)
                .map(service -> new Spread.Instance(service.site(), service.up()))
                .toList();
    }
}
