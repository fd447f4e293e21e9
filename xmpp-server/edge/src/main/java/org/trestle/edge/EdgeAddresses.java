package org.trestle.edge;

import io.netty.util.NetUtil;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.ports.PortCheck;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.RelayAddressPlanner;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Derives the addresses of an edge (the DMZ proxy) and of its TURN relay from the configuration and from the addresses
 * of this host.
 */
public final class EdgeAddresses {
    private EdgeAddresses() {}

    /**
     * Determines the addresses of the edge's TURN relay. By default, the relay listens for clients on both the inner
     * (cluster-facing) and the outer (Internet-facing) address, and opens its relayed ports on the outer address.
     */
    public static RelayAddressPlan relayPlan(EdgeConfig edge, TurnConfig turn) throws ConsoleException {
        List<InetAddress> own = RelayAddressPlanner.hostAddresses();
        requireOwn(edge.inner(), "inner", own);
        requireOwn(edge.outer(), "outer", own);
        List<String> listen = !turn.listen().isEmpty()
                ? turn.listen()
                : Stream.of(edge.outer(), edge.inner())
                        .distinct()
                        .map(NetUtil::toAddressString)
                        .toList();
        InetAddress outside = edge.publicAddress();
        InetAddress outer = edge.outer();
        if (outer.isAnyLocalAddress()) {
            outer = own.stream()
                    .min(Comparator.comparing(InetAddress::isLoopbackAddress)
                            .thenComparing(address -> (address instanceof Inet4Address)
                                    != (outside == null || outside instanceof Inet4Address))
                            .thenComparing(address -> address.equals(edge.inner())))
                    .orElse(InetAddress.getLoopbackAddress());
        }
        LocalTurnSettings state = LocalTurnSettings.AS_CONFIGURED
                .withListen(listen)
                .withPublicAddress(outside == null ? null : NetUtil.toAddressString(outside));
        String preferred = NetUtil.toAddressString(outer);
        return RelayAddressPlanner.plan(
                turn,
                state,
                preferred,
                preferred,
                specs -> ListenAddresses.of(specs).addresses());
    }

    private static void requireOwn(InetAddress address, String option, List<InetAddress> own) throws ConsoleException {
        if (!address.isAnyLocalAddress() && !address.isLoopbackAddress() && !own.contains(address)) {
            throw new ConsoleException("this host has no address " + NetUtil.toAddressString(address)
                    + " (trestle.edge." + option + "); it has "
                    + own.stream().map(NetUtil::toAddressString).collect(Collectors.joining(", "))
                    + ". An address that a NAT maps to this host belongs in trestle.edge.public-address");
        }
    }

    static AdvertisedEdgeConfig profile(EdgeConfig edge, RelayAddressPlan plan) {
        TurnConfig turn = plan.config();
        return new AdvertisedEdgeConfig(
                plan.advertisedAddress(),
                edge.httpsPort(),
                edge.clientPort(),
                edge.httpPort(),
                turn.enabled() ? plan.port() : 0,
                turn.enabled() ? plan.tlsPort() : 0,
                turn.name() == null ? "" : turn.name().toLowerCase(Locale.ROOT),
                turn.relayPorts().first(),
                turn.relayPorts().last(),
                (int) edge.timeout().toMillis(),
                edge.serverPort(),
                edge.site());
    }

    static List<PortCheck.Port> ports(EdgeConfig edge) {
        return Stream.of(
                        new PortCheck.Port(
                                "the nodes' tunnels", edge.inner(), edge.tunnelPort(), "trestle.edge.tunnel"),
                        new PortCheck.Port(
                                "HTTPS, XMPP and TURN", edge.outer(), edge.httpsPort(), "trestle.edge.https"),
                        new PortCheck.Port("clients", edge.outer(), edge.clientPort(), "trestle.edge.client"),
                        new PortCheck.Port("HTTP", edge.outer(), edge.httpPort(), "trestle.edge.http"),
                        new PortCheck.Port("other servers", edge.outer(), edge.serverPort(), "trestle.edge.server"))
                .filter(port -> port.number() != 0)
                .toList();
    }
}
