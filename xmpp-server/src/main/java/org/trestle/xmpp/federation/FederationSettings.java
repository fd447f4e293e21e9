package org.trestle.xmpp.federation;

import java.net.InetSocketAddress;
import java.util.List;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.xmpp.federation.connect.RemoteServerDialer;
import org.trestle.xmpp.federation.stream.FederationTls;

/**
 * The node's own settings for federation. The cluster-wide ones are in {@link FederationStore}.
 *
 * @param addresses the addresses to listen on while federation is enabled; port 0 selects a free port
 * @param proxies the load balancers that send a PROXY protocol header to the port
 */
public record FederationSettings(
        List<InetSocketAddress> addresses,
        FederationTls tls,
        RemoteServerDialer network,
        ConnectionResourceBudgets buffers,
        ProxyProtocol proxies) {
    public FederationSettings {
        addresses = List.copyOf(addresses);
    }
}
