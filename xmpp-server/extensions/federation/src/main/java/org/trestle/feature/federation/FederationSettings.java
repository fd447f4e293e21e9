package org.trestle.feature.federation;

import io.netty.channel.EventLoopGroup;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.List;
import java.util.random.RandomGenerator;
import org.trestle.feature.federation.connect.RemoteServerDialer;
import org.trestle.feature.federation.link.LinkConnector;
import org.trestle.feature.federation.stream.FederationTls;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.xmpp.endpoint.FederationService;

/**
 * The node's own settings for federation. The cluster-wide ones are in {@link FederationStore}.
 *
 * @param addresses the addresses to listen on while federation is enabled; port 0 selects a free port
 * @param proxies the load balancers that send a PROXY protocol header to the port
 * @param random generates the IDs by which links detect duplicates
 */
public record FederationSettings(
        List<InetSocketAddress> addresses,
        FederationTls tls,
        RemoteServerDialer network,
        ConnectionResourceBudgets buffers,
        ProxyProtocol proxies,
        LinkConnector connector,
        RandomGenerator random)
        implements FederationService.Factory {
    public FederationSettings {
        addresses = List.copyOf(addresses);
    }

    /** Creates the settings of a node whose links connect over the network. */
    public FederationSettings(
            List<InetSocketAddress> addresses,
            FederationTls tls,
            RemoteServerDialer network,
            ConnectionResourceBudgets buffers,
            ProxyProtocol proxies) {
        this(addresses, tls, network, buffers, proxies, LinkConnector.NETWORK, new SecureRandom());
    }

    @Override
    public FederationService create(FederationService.Host host, EventLoopGroup loops) {
        return new Federation(host, this, loops);
    }
}
