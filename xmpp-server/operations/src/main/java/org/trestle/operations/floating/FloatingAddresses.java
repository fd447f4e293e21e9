package org.trestle.operations.floating;

import io.netty.util.NetUtil;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.trestle.cluster.api.NodeId;

/**
 * The floating addresses of a cluster at one moment.
 *
 * @param hosts the reports of the nodes that have answered
 * @param recorded the addresses that the cluster has had, even if no host has them now
 */
public record FloatingAddresses(Map<NodeId, HostReport> hosts, List<String> recorded) {
    public static final FloatingAddresses NONE = new FloatingAddresses(Map.of(), List.of());

    private static final Comparator<String> IPV4_FIRST = Comparator.comparing(
            NetUtil::createByteArrayFromIpAddressString,
            Comparator.<byte[]>comparingInt(bytes -> bytes.length).thenComparing(Arrays::compareUnsigned));

    public FloatingAddresses {
        hosts = Map.copyOf(hosts);
        recorded = List.copyOf(recorded);
    }

    /** Returns the floating addresses that a node's host has, or none if it has not answered. */
    public List<String> of(NodeId node) {
        HostReport host = hosts.get(node);
        return host == null ? List.of() : host.floating();
    }

    /** Returns the other addresses of a node's host, or none if they are unknown. */
    public List<String> fixedOf(NodeId node) {
        HostReport host = hosts.get(node);
        return host == null ? List.of() : host.fixed();
    }

    /** Returns all floating addresses, in ascending order. */
    public List<String> all() {
        return Stream.concat(recorded.stream(), hosts.values().stream().flatMap(host -> host.floating().stream()))
                .filter(address -> NetUtil.isValidIpV4Address(address) || NetUtil.isValidIpV6Address(address))
                .distinct()
                .sorted(IPV4_FIRST)
                .toList();
    }

    /**
     * Returns the addresses for each node's name: one of each IP version that has as many addresses as there are nodes. A node that has
     * exactly one gets it. The other nodes get the remaining ones in ascending order, because any address leads to a node.
     */
    public Map<NodeId, List<String>> oneForEach(List<NodeId> nodes) {
        Map<NodeId, List<String>> assigned = new HashMap<>();
        for (boolean ipv4 : List.of(true, false)) {
            oneForEach(nodes, ipv4)
                    .forEach((node, address) -> assigned.computeIfAbsent(node, first -> new ArrayList<>())
                            .add(address));
        }
        return assigned;
    }

    private Map<NodeId, String> oneForEach(List<NodeId> nodes, boolean ipv4) {
        List<String> remaining = new ArrayList<>(ofVersion(all(), ipv4));
        if (remaining.size() != nodes.size()) {
            return Map.of();
        }
        Map<NodeId, String> assigned = new HashMap<>();
        for (NodeId node : nodes) {
            List<String> own = ofVersion(of(node), ipv4);
            if (own.size() == 1 && remaining.remove(own.get(0))) {
                assigned.put(node, own.get(0));
            }
        }
        nodes.forEach(node -> assigned.computeIfAbsent(node, without -> remaining.remove(0)));
        return assigned;
    }

    private static List<String> ofVersion(List<String> addresses, boolean ipv4) {
        return addresses.stream()
                .filter(address -> NetUtil.isValidIpV4Address(address) == ipv4)
                .toList();
    }
}
