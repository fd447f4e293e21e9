package org.trestle.xmpp.stream.component;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.trestle.turn.policy.IpNetwork;
import org.trestle.xmpp.stream.StreamLimits;

/**
 * The settings for component streams.
 *
 * @param plainFrom the networks, in addition to loopback, from which a component may connect without TLS
 */
public record ComponentSettings(List<IpNetwork> plainFrom, StreamLimits limits) {
    public static final ComponentSettings DEFAULT = new ComponentSettings(List.of(), StreamLimits.DEFAULT);

    public ComponentSettings {
        plainFrom = List.copyOf(plainFrom);
    }

    /** Whether this peer may connect without TLS. */
    boolean allowsPlainFrom(InetSocketAddress peer) {
        InetAddress address = peer.getAddress();
        return address != null
                && (address.isLoopbackAddress() || plainFrom.stream().anyMatch(network -> network.contains(address)));
    }
}
