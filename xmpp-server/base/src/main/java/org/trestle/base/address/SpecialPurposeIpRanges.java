package org.trestle.base.address;

import java.util.List;
import java.util.stream.Stream;

/**
 * The networks that a server on the public Internet has no reason to reach: the IANA special-purpose address registries
 * (RFC 6890 and its updates), multicast, and the IPv6 forms that embed an IPv4 address.
 */
public final class SpecialPurposeIpRanges {
    public static final List<IpNetwork> LOOPBACK = networks("127.0.0.0/8", "::1/128");

    /**
     * The networks that no setting can allow. They identify no single host, and some kernels treat the unspecified
     * addresses as the local host.
     */
    public static final List<IpNetwork> NEVER =
            networks("0.0.0.0/8", "224.0.0.0/4", "255.255.255.255/32", "::/128", "ff00::/8");

    /** The networks that are reserved for documentation, and are not routed anywhere. */
    public static final List<IpNetwork> DOCUMENTATION =
            networks("192.0.2.0/24", "198.51.100.0/24", "203.0.113.0/24", "2001:db8::/32", "3fff::/20");

    public static final List<IpNetwork> ALL = networks(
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
            "240.0.0.0/4",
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
            // Everything outside 2000::/3, which contains all global unicast addresses (RFC 4291 section 2.4 and the
            // IANA
            // registry).
            "::/3",
            "4000::/2",
            "8000::/1");

    private SpecialPurposeIpRanges() {}

    private static List<IpNetwork> networks(String... texts) {
        return Stream.of(texts).map(IpNetwork::of).toList();
    }
}
