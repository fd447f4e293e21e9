package org.trestle.operations.floating;

import io.netty.util.NetUtil;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.trestle.cluster.api.NodeId;

/**
 * The floating addresses of a cluster at one moment.
 *
 * @param held the addresses that each node's host has
 */
public record FloatingAddresses(Map<NodeId, List<String>> held) {
    public static final FloatingAddresses NONE = new FloatingAddresses(Map.of());

    public FloatingAddresses {
        held = Map.copyOf(held);
    }

    public List<String> of(NodeId node) {
        return held.getOrDefault(node, List.of());
    }

    /** Returns all addresses but these. */
    public List<String> except(Collection<String> excluded) {
        return held.values().stream()
                .flatMap(List::stream)
                .filter(address -> !excluded.contains(address))
                .distinct()
                .toList();
    }

    /**
     * Returns one address for each node, preferably of IPv4, or nothing unless there are as many addresses as nodes. A node that has
     * exactly one gets it. The other nodes get the remaining ones in ascending order, because any address leads to a node.
     */
    public Map<NodeId, String> oneForEach(List<NodeId> nodes) {
        Map<NodeId, String> ipv4 = oneForEach(nodes, true);
        return ipv4.isEmpty() ? oneForEach(nodes, false) : ipv4;
    }

    private Map<NodeId, String> oneForEach(List<NodeId> nodes, boolean ipv4) {
        List<String> remaining = new ArrayList<>(nodes.stream()
                .flatMap(node -> of(node, ipv4).stream())
                .distinct()
                .sorted(Comparator.comparing(NetUtil::createByteArrayFromIpAddressString, Arrays::compareUnsigned))
                .toList());
        if (remaining.size() != nodes.size()) {
            return Map.of();
        }
        Map<NodeId, String> assigned = new HashMap<>();
        for (NodeId node : nodes) {
            List<String> own = of(node, ipv4);
            if (own.size() == 1 && remaining.remove(own.get(0))) {
                assigned.put(node, own.get(0));
            }
        }
        nodes.forEach(node -> assigned.computeIfAbsent(node, without -> remaining.remove(0)));
        return assigned;
    }

    private List<String> of(NodeId node, boolean ipv4) {
        return of(node).stream()
                .filter(address -> NetUtil.isValidIpV4Address(address) == ipv4)
                .toList();
    }
}
