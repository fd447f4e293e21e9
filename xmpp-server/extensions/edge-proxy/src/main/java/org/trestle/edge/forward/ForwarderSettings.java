package org.trestle.edge.forward;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Supplier;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.TunnelIdentity;
import org.trestle.net.peer.ProxyProtocol;

/**
 * The settings of the forwarder.
 *
 * @param tunnel the address on which nodes connect
 * @param outer the address on which clients connect, on the ports in {@link #profile}
 * @param currentProfile supplies what the edge advertises, of which only the public address changes
 * @param proxies the load balancers, whose connections must begin with a PROXY protocol header
 * @param maxConnections the maximum number of forwarded and pending clients
 * @param maxPendingPerAddress the maximum number of clients from one address that are not forwarded yet
 * @param maxQueuedBytes the maximum memory for data that its receivers have not read yet
 * @param logLines supplies the latest lines of the log
 */
public record ForwarderSettings(
        InetSocketAddress tunnel,
        InetAddress outer,
        Supplier<AdvertisedEdgeConfig> currentProfile,
        TunnelIdentity identity,
        ProxyProtocol proxies,
        int maxConnections,
        int maxPendingPerAddress,
        long maxQueuedBytes,
        Supplier<List<String>> logLines) {

    public AdvertisedEdgeConfig profile() {
        return currentProfile.get();
    }
}
