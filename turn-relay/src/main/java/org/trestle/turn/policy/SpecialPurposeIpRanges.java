package org.trestle.turn.policy;

import java.util.Arrays;
import java.util.List;
import org.trestle.base.address.IpNetwork;

/**
 * The networks that a relay on the public Internet has no reason to reach: the IANA special-purpose address registries
 * (RFC 6890 and its updates), multicast, and the IPv6 forms that embed an IPv4 address.
 */
final class SpecialPurposeIpRanges {
    /** The loopback networks. */
    static final List<IpNetwork> LOOPBACK = List.of(IpNetwork.of("127.0.0.0/8"), IpNetwork.of("::1/128"));

    /**
     * The networks that no setting can allow. They identify no single host, and some kernels treat the unspecified
     * addresses as the local host.
     */
    static final List<IpNetwork> NEVER = List.of(
            IpNetwork.of("0.0.0.0/8"),
            IpNetwork.of("224.0.0.0/4"),
            IpNetwork.of("255.255.255.255/32"),
            IpNetwork.of("::/128"),
            IpNetwork.of("ff00::/8"));

    private static final String[] IPV4 = {
        "0.0.0.0/8",
        "10.0.0.0/8",
        "100.64.0.0/10",
        "127.0.0.0/8",
        "169.254.0.0/16",
        "172.16.0.0/12",
        "192.0.0.0/24",
        "192.0.2.0/24",
        "192.31.196.0/24",
        "192.52.193.0/24",
        "192.88.99.0/24",
        "192.168.0.0/16",
        "192.175.48.0/24",
        "198.18.0.0/15",
        "198.51.100.0/24",
        "203.0.113.0/24",
        "224.0.0.0/4",
        "240.0.0.0/4"
    };

    private static final String[] IPV6 = {
        "::1/128",
        "64:ff9b::/96",
        "64:ff9b:1::/48",
        "100::/64",
        "100:0:0:1::/64",
        "2001::/23",
        "2001:db8::/32",
        "2002::/16",
        "2620:4f:8000::/48",
        "3fff::/20",
        "5f00::/16",
        "fc00::/7",
        "fe80::/10",
        "fec0::/10",
        "ff00::/8",
        // Everything outside 2000::/3, which contains all global unicast addresses (RFC 4291 section 2.4 and the IANA
        // registry).
        "::/3",
        "4000::/2",
        "8000::/1"
    };

    /**
     * The network of the IPv4-compatible IPv6 addresses, ::a.b.c.d (RFC 4291 2.5.5.1). It includes the unspecified
     * address.
     */
    private static final IpNetwork COMPATIBLE = new IpNetwork("::/96", 0, 0, 96);

    static final List<IpNetwork> ALL = all();

    private SpecialPurposeIpRanges() {}

    private static List<IpNetwork> all() {
        var ranges = new java.util.ArrayList<IpNetwork>();
        Arrays.stream(IPV4).map(IpNetwork::of).forEach(ranges::add);
        Arrays.stream(IPV6).map(IpNetwork::of).forEach(ranges::add);
        ranges.add(COMPATIBLE);
        return List.copyOf(ranges);
    }
}
