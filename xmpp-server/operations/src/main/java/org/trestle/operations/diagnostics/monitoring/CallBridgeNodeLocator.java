package org.trestle.operations.diagnostics.monitoring;

import java.util.ArrayList;
import java.util.List;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;
import org.trestle.runtime.console.ReportedConnections;

/** Uses the replicated session directory to find the nodes to which each call bridge is connected. */
public record CallBridgeNodeLocator(Cluster cluster, CallBridges callBridges, ClusterWideSettingsStore settings) {

    /**
     * A call bridge in one domain.
     *
     * @param nodes the names of the nodes to which it is connected; the first has the active connection, except in a pool
     */
    record Location(String callBridge, String jid, List<String> nodes, boolean isPool) {}

    /**
     * Returns the nodes to which each call bridge is connected, with one entry per XMPP domain that it uses. Every call
     * bridge has an entry for the primary domain, even if it is not connected.
     */
    List<Location> locations() {
        List<Location> locations = new ArrayList<>();
        List<String> domains = settings.domainNames();
        for (CallBridge bridge : callBridges.list()) {
            List<String> addresses = ComponentAddresses.all(bridge.name(), domains);
            for (String jid : addresses) {
                List<String> nodes = new ReportedConnections(cluster)
                        .attachments(jid).stream()
                                .map(ComponentConnectionEntry::node)
                                .map(this::name)
                                .toList();
                if (!nodes.isEmpty() || jid.equals(addresses.get(0))) {
                    boolean isPool = callBridges.isPool(bridge.name());
                    locations.add(new Location(
                            bridge.name(),
                            jid,
                            isPool ? nodes.stream().distinct().toList() : nodes,
                            isPool));
                }
            }
        }
        return locations;
    }

    /** Returns the name by which operators know a node. */
    public String name(NodeId node) {
        return cluster.status().peers().stream()
                .filter(peer -> peer.id().equals(node))
                .map(Peer::name)
                .findFirst()
                .orElse(node.value());
    }
}
