package org.trestle.operations.dns;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.runtime.ports.NodePublicHostnameStore;

/**
 * A cluster that only its own host can reach, such as a quickstart. It needs no DNS records, so no check asks the host's
 * resolvers for its domain.
 */
public final class LoopbackCluster {
    public static final String NEEDS_NO_RECORDS =
            "the nodes listen only on loopback addresses, so they need no DNS records";

    private LoopbackCluster() {}

    /**
     * Returns the nodes' addresses, or an empty list if the records matter. They also do if a node has a public name, as behind a
     * proxy on its host, or if the operator has given this node a forward zone or a record.
     */
    public static List<InetAddress> addresses(Cluster cluster, DnsResolver resolver) {
        NodePublicHostnameStore publicNames = new NodePublicHostnameStore(cluster);
        List<InetAddress> addresses = new ArrayList<>();
        for (Peer peer : cluster.status().servers()) {
            String host = peer.client().host();
            if (!isLoopback(host) || !isLoopback(Objects.requireNonNullElse(publicNames.of(peer.id()), host))) {
                return List.of();
            }
            addresses.add(NetUtil.createInetAddressFromIpAddressString(host));
        }
        return resolver.hasLocalSettings() ? List.of() : addresses;
    }

    private static boolean isLoopback(String host) {
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
        return address != null && address.isLoopbackAddress();
    }
}
