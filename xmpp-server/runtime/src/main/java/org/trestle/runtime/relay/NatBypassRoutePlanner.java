package org.trestle.runtime.relay;

import io.netty.util.NetUtil;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.TransportAddress;
import org.trestle.runtime.relay.TurnConfig.PortRange;
import org.trestle.turn.relay.NatBypassRoute;

/**
 * Decides which relays exchange media without crossing their NAT.
 *
 * <p>A relay always reaches its own ports directly. Private addresses of different sites may overlap or be unreachable, so
 * two relays use them only if both are bound to the address that their node uses for cluster traffic, which the other nodes
 * are known to reach.
 */
public final class NatBypassRoutePlanner {
    private static final Logger log = LoggerFactory.getLogger(NatBypassRoutePlanner.class);

    private NatBypassRoutePlanner() {}

    /** Resolves the host at which the other nodes reach this node. Blocking. */
    public static Set<InetAddress> resolve(String clusterHost) {
        try {
            return Set.copyOf(List.of(InetAddress.getAllByName(clusterHost)));
        } catch (UnknownHostException unresolved) {
            log.warn(
                    "the cluster address {} does not resolve, so other relays send media to this relay's public address;"
                            + " if that address is behind a NAT without hairpinning, fix the name and restart the node",
                    clusterHost);
            return Set.of();
        }
    }

    /**
     * Returns the local address at which the cluster's other relays reach this relay without crossing a NAT. Returns an
     * empty string unless the relay is bound to the address that its node uses for cluster traffic.
     */
    public static String directHost(RelayAddressPlan plan, Set<InetAddress> clusterAddresses) {
        InetAddress bound = bound(plan);
        return bound != null && clusterAddresses.contains(bound) ? NetUtil.toAddressString(bound) : "";
    }

    /**
     * Returns the route that lets a relay send to its own relayed ports without crossing the NAT. The list is empty if
     * the relay has no public address.
     */
    static List<NatBypassRoute> own(RelayAddressPlan plan) {
        InetAddress advertised = plan.publicAddress();
        return advertised == null
                ? List.of()
                : route(advertised, bound(plan), plan.config().relayPorts(), true);
    }

    /**
     * Returns the routes on which {@code self} reaches the other relays without crossing a NAT. Both relays must
     * announce their private address ({@code directHost}), because the receiver has to map the sender's private address
     * back to its public one.
     */
    public static List<NatBypassRoute> toOthers(AdvertisedRelayStatus self, List<AdvertisedRelayStatus> relays) {
        List<NatBypassRoute> routes = new ArrayList<>();
        if (!self.directHost().isEmpty()) {
            for (AdvertisedRelayStatus relay : relays) {
                if (!relay.node().equals(self.node())) {
                    routes.addAll(route(parse(relay.host()), parse(relay.directHost()), relay.relayPorts(), false));
                }
            }
        }
        return routes;
    }

    private static List<NatBypassRoute> route(
            @Nullable InetAddress advertised, @Nullable InetAddress bound, PortRange ports, boolean own) {
        if (advertised == null || bound == null || advertised.getClass() != bound.getClass()) {
            return List.of();
        }
        return List.of(new NatBypassRoute(
                TransportAddress.of(advertised, 0), TransportAddress.of(bound, 0), ports.first(), ports.last(), own));
    }

    /** Returns the local address to which the relayed ports are bound, for the IP version of the advertised address. */
    private static @Nullable InetAddress bound(RelayAddressPlan plan) {
        return plan.advertisedAddress() instanceof Inet4Address ? plan.relayIpv4() : plan.relayIpv6();
    }

    private static @Nullable InetAddress parse(String address) {
        return address.isEmpty() ? null : NetUtil.createInetAddressFromIpAddressString(address);
    }
}
