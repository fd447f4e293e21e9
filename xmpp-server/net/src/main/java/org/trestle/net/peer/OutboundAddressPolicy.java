package org.trestle.net.peer;

import io.netty.util.NetUtil;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.base.address.IpNetwork;

/**
 * Decides whether this host may connect to an address that an untrusted party has chosen, for example through its DNS
 * records. Without this check, that party could make the host send data to services of the internal network.
 */
public final class OutboundAddressPolicy {
    /**
     * The IPv4 ranges that are not globally reachable (RFC 6890). The ranges reserved for documentation are omitted,
     * because they are not routed anywhere.
     */
    private static final List<IpNetwork> SPECIAL_IPV4 = Stream.of(
                    "0.0.0.0/8",
                    "10.0.0.0/8",
                    "100.64.0.0/10",
                    "127.0.0.0/8",
                    "169.254.0.0/16",
                    "172.16.0.0/12",
                    "192.0.0.0/24",
                    "192.168.0.0/16",
                    "198.18.0.0/15",
                    "224.0.0.0/3")
            .map(IpNetwork::of)
            .toList();

    private static final IpNetwork GLOBAL_IPV6 = IpNetwork.of("2000::/3");

    /** Teredo and 6to4, whose addresses contain an IPv4 address that may be private. */
    private static final List<IpNetwork> TUNNELS = List.of(IpNetwork.of("2001::/32"), IpNetwork.of("2002::/16"));

    /** The well-known prefix of NAT64 (RFC 6052), which is followed by an IPv4 address. */
    private static final IpNetwork NAT64 = IpNetwork.of("64:ff9b::/96");

    private OutboundAddressPolicy() {}

    /** Returns whether the address is public or belongs to one of the permitted networks. */
    public static boolean permits(InetAddress address, List<IpNetwork> permitted) {
        return isPublic(address) || permitted.stream().anyMatch(network -> network.contains(address));
    }

    private static boolean isPublic(InetAddress address) {
        if (address instanceof Inet4Address) {
            return SPECIAL_IPV4.stream().noneMatch(network -> network.contains(address));
        }
        if (NAT64.contains(address)) {
            byte[] embedded = Arrays.copyOfRange(address.getAddress(), 12, 16);
            return isPublic(NetUtil.createInetAddressFromIpAddressString(NetUtil.bytesToIpAddress(embedded)));
        }
        return GLOBAL_IPV6.contains(address) && TUNNELS.stream().noneMatch(network -> network.contains(address));
    }
}
