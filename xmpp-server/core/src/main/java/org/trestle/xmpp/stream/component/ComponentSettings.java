package org.trestle.xmpp.stream.component;

import java.util.List;
import org.trestle.base.address.IpNetwork;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.xmpp.stream.StreamLimits;

/**
 * The settings for component streams.
 *
 * @param plainFrom the networks, in addition to loopback, from which a component may connect without TLS
 * @param proxies the load balancers that send a PROXY protocol header to the component port
 * @param clientPort the port that is named to a client which connects to the component port
 */
public record ComponentSettings(List<IpNetwork> plainFrom, StreamLimits limits, ProxyProtocol proxies, int clientPort) {
    private static final int DEFAULT_CLIENT_PORT = 5222;

    public static final ComponentSettings DEFAULT = new ComponentSettings(List.of(), StreamLimits.DEFAULT);

    public ComponentSettings {
        plainFrom = List.copyOf(plainFrom);
    }

    /** Creates settings that accept no PROXY protocol header. */
    public ComponentSettings(List<IpNetwork> plainFrom, StreamLimits limits) {
        this(plainFrom, limits, ProxyProtocol.none(), DEFAULT_CLIENT_PORT);
    }

    /** Whether this peer may connect without TLS. */
    boolean allowsPlainFrom(ConnectionPeer peer) {
        return peer.isLocal()
                || peer.isIn(address -> plainFrom.stream().anyMatch(network -> network.contains(address)));
    }
}
