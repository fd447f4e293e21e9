package org.trestle.operations.cluster;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.trestle.cluster.api.BrokenLink;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;

/** Describes a broken link between two members for the status and the alarms. */
public final class BrokenLinkNotices {
    private BrokenLinkNotices() {}

    public static String nameOf(NodeId member, ClusterStatus status) {
        return status.peers().stream()
                .filter(peer -> peer.id().equals(member))
                .map(ClusterStatus.Peer::name)
                .findFirst()
                .orElse(member.value());
    }

    /** Returns the broken links, grouped by the member at their first end. */
    public static Collection<List<BrokenLink>> byNode(ClusterStatus status) {
        return status.brokenLinks().stream()
                .sorted(Comparator.comparing(BrokenLink::fault))
                .collect(Collectors.groupingBy(BrokenLink::node, TreeMap::new, Collectors.toList()))
                .values();
    }

    /** Describes one group of {@link #byNode} by its worst fault. */
    public static String describe(List<BrokenLink> links, ClusterStatus status) {
        String node = nameOf(links.get(0).node(), status);
        String fault = switch (links.get(0).fault()) {
            case NO_PACKETS -> " cannot reach ";
            case NO_LARGE_PACKETS -> " can exchange only small packets with ";
            case ONE_DIRECTION -> " has connections in only one direction with ";
            case UNSTABLE -> " has only just regained its link to ";
        };
        return "the node " + node + fault
                + links.stream().map(link -> nameOf(link.peer(), status)).collect(Collectors.joining(" and "))
                + (status.isOutForLink(links.get(0).node()) ? ", so " + node + " refuses connections" : "");
    }

    public static String remedy(List<BrokenLink> links) {
        return switch (links.get(0).fault()) {
            case NO_PACKETS, ONE_DIRECTION ->
                "check the firewalls and routes between their cluster ports; the nodes then recover by themselves";
            case NO_LARGE_PACKETS ->
                "lower the MTU of their interfaces to that of the path between them, or let ICMP pass there; the nodes then recover by themselves";
            case UNSTABLE ->
                "wait; the node returns after 5 s, or after up to 5 minutes if the link has failed repeatedly";
        };
    }
}
