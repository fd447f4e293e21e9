package org.trestle.net.peer;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import org.trestle.base.address.IpNetwork;

/**
 * Distinguishes the addresses and names that work only inside a private network from public ones, so that a client is
 * never redirected to a host that it cannot reach.
 */
public final class AddressScope {
    /** Loopback, private (RFC 1918, RFC 4193), shared (RFC 6598) and link-local addresses. */
    private static final List<IpNetwork> INTERNAL_NETWORKS = List.of(
            IpNetwork.of("127.0.0.0/8"),
            IpNetwork.of("10.0.0.0/8"),
            IpNetwork.of("172.16.0.0/12"),
            IpNetwork.of("192.168.0.0/16"),
            IpNetwork.of("100.64.0.0/10"),
            IpNetwork.of("169.254.0.0/16"),
            IpNetwork.of("::1/128"),
            IpNetwork.of("fc00::/7"),
            IpNetwork.of("fe80::/10"));

    private static final List<String> INTERNAL_SUFFIXES =
            List.of(".local", ".localhost", ".localdomain", ".internal", ".lan", ".home.arpa");

    private AddressScope() {}

    /** Whether a host, with or without a port, cannot be reached from the Internet. Names are judged without DNS. */
    public static boolean isInternal(String host) {
        String name = name(host);
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(name);
        if (address != null) {
            return isInternal(address);
        }
        return !name.contains(".")
                || isKubernetesService(name)
                || INTERNAL_SUFFIXES.stream().anyMatch(name::endsWith);
    }

    /** Whether a host, with or without a port, is a name that resolves only inside a Kubernetes cluster. */
    public static boolean isKubernetesService(String host) {
        return (name(host) + ".").contains(".svc.");
    }

    /**
     * Returns whether the client has a private or otherwise internal address. The result can also be true for an
     * outside client whose source address was rewritten by a NAT.
     */
    public static boolean isInside(ConnectionPeer peer) {
        return peer.isIn(AddressScope::isInternal);
    }

    /**
     * Returns whether this client can be expected to reach this host, for example in a redirect: either the host is
     * public, or the client is inside the private network.
     */
    public static boolean isUsable(String host, ConnectionPeer peer) {
        return !isInternal(host) || isInside(peer);
    }

    private static boolean isInternal(InetAddress address) {
        return INTERNAL_NETWORKS.stream().anyMatch(network -> network.contains(address));
    }

    private static String name(String host) {
        String name = NetUtil.isValidIpV6Address(host) ? host : host.replaceFirst(":\\d+$", "");
        return name.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
    }
}
