package org.trestle.feature.reachability;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.base.address.IpNetwork;

/** The networks behind the firewall. Traffic from them proves nothing about reachability from outside. */
public record InternalNetworkRanges(List<IpNetwork> networks) {
    /** The private ranges of RFC 1918, RFC 6598 and RFC 4193. */
    public static final InternalNetworkRanges PRIVATE = new InternalNetworkRanges(
            Stream.of("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7")
                    .map(IpNetwork::of)
                    .toList());

    public InternalNetworkRanges {
        networks = List.copyOf(networks);
    }

    /** Returns whether the address is in one of the networks, or is local to a host or a link. */
    public boolean contains(InetAddress address) {
        if (address.isLoopbackAddress() || address.isLinkLocalAddress() || address.isAnyLocalAddress()) {
            return true;
        }
        for (IpNetwork network : networks) {
            if (network.contains(address)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether the text is an IP address literal in one of the internal networks. A host name is not resolved
     * and yields false.
     */
    public boolean contains(String host) {
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
        return address != null && contains(address);
    }
}
