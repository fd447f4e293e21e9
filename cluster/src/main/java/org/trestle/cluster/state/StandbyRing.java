package org.trestle.cluster.state;

import java.util.Comparator;
import java.util.List;
import java.util.function.BiPredicate;
import org.trestle.cluster.api.NodeId;

/** Assigns each node a standby in another site if there is one, so that the nodes hold equally many replicas as far as the sites allow. */
final class StandbyRing {
    private StandbyRing() {}

    /**
     * The nodes form a ring, site by site, and a node's standby is as many places ahead as the largest site has nodes. If that
     * site has more than half of the nodes, its nodes share the others.
     *
     * @param nodes at least two nodes, including {@code node}, in the order of their IDs
     */
    static NodeId standbyOf(NodeId node, List<NodeId> nodes, BiPredicate<NodeId, NodeId> shareSite) {
        List<List<NodeId>> sites = nodes.stream()
                .map(one -> nodes.stream()
                        .filter(other -> one.equals(other) || shareSite.test(one, other))
                        .toList())
                .distinct()
                .sorted(Comparator.comparingInt(site -> -site.size()))
                .toList();
        List<NodeId> ring = sites.stream().flatMap(List::stream).toList();
        int place = ring.indexOf(node);
        int step = sites.size() == 1 ? 1 : sites.get(0).size();
        int others = ring.size() - step;
        if (step <= others) {
            return ring.get((place + step) % ring.size());
        }
        return ring.get(place < step ? step + place % others : place - step);
    }
}
