package org.trestle.operations.drain;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.trestle.admin.capability.SiteService;
import org.trestle.admin.capability.SiteService.Kind;
import org.trestle.base.text.Plurals;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;

/**
 * Decides whether the rest of the cluster can serve while a site is drained and then switched off.
 *
 * @param loads the reports of the nodes that have answered
 * @param draining the nodes that are being drained already
 * @param files the number of uploaded files that have no copy outside the site
 */
record SiteDrainCheck(
        String site,
        ClusterStatus status,
        Map<NodeId, SiteMemberLoad> loads,
        Set<NodeId> draining,
        List<SiteService> services,
        long files) {

    /** Returns the reasons to refuse the drain, each with its remedy. The drain is safe if there is none. */
    List<String> objections() {
        List<String> objections = new ArrayList<>();
        List<Peer> remaining = status.peers().stream()
                .filter(peer -> peer.up() && !isInSite(peer) && !draining.contains(peer.id()))
                .toList();
        long voters = remaining.stream().filter(Peer::voting).count();
        long quorum = status.voters() / 2 + 1;
        if (voters < quorum) {
            objections.add("without it only " + voters + " of " + status.voters()
                    + " voters are up and not draining, and a quorum needs " + quorum
                    + " (start the members that are down, or add a witness at a third site)");
        }
        List<SiteMemberLoad> serving =
                loadsOf(remaining).filter(SiteMemberLoad::accepts).toList();
        long sessions =
                loads.values().stream().mapToLong(SiteMemberLoad::sessions).sum();
        long capacity = serving.stream().mapToLong(SiteMemberLoad::maxSessions).sum();
        if (serving.isEmpty()) {
            objections.add("no node outside it accepts clients (\"node status\" on those nodes shows why)");
        } else if (sessions > capacity) {
            objections.add("the other nodes can hold " + capacity + " of the " + sessions
                    + " sessions (add a node or memory there)");
        }
        if (loadsOf(status.peers().stream().filter(this::isInSite).toList()).anyMatch(SiteMemberLoad::relays)
                && loadsOf(remaining).noneMatch(SiteMemberLoad::relays)
                && !remains(Kind.EDGE)) {
            objections.add("no TURN relay runs outside it (run \"turn enable\" on a node there)");
        }
        if (has(Kind.EDGE) && !remains(Kind.EDGE)) {
            objections.add("no edge outside it accepts clients (\"edge status\" shows the edges)");
        }
        if (has(Kind.CALL_BRIDGE) && !remains(Kind.CALL_BRIDGE)) {
            objections.add("no call bridge outside it can host the calls (\"bridge status\" shows the bridges)");
        }
        if (files > 0) {
            objections.add(Plurals.count(files, "uploaded file has", "uploaded files have")
                    + " no copy outside it (wait until the other nodes have copied them)");
        }
        return objections;
    }

    private boolean isInSite(Peer peer) {
        return peer.placement().site().equals(site);
    }

    private Stream<SiteMemberLoad> loadsOf(List<Peer> peers) {
        return peers.stream().flatMap(peer -> Stream.ofNullable(loads.get(peer.id())));
    }

    private Stream<SiteService> working(Kind kind) {
        return services.stream().filter(service -> service.kind() == kind && service.up() && !service.draining());
    }

    private boolean has(Kind kind) {
        return working(kind).anyMatch(service -> service.site().equals(site));
    }

    private boolean remains(Kind kind) {
        return working(kind).anyMatch(service -> !service.site().equals(site));
    }
}
