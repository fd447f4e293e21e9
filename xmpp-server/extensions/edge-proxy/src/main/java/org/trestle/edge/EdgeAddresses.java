package org.trestle.edge;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.runtime.network.HostAddress;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.network.HostNetworkReader;
import org.trestle.runtime.ports.PortCheck;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.RelayAddressPlanner;
import org.trestle.runtime.relay.RelayAddressTracker;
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
    static RelayAddressPlanner.Request relayRequest(EdgeConfig edge, TurnConfig turn, HostNetwork network) {
        List<String> listen = !turn.listen().isEmpty()
                ? turn.listen()
                : Stream.of(edge.outer(), edge.inner())
                        .distinct()
                        .map(NetUtil::toAddressString)
                        .toList();
        String preferred = NetUtil.toAddressString(outer(edge, network));
        LocalTurnSettings state =
                LocalTurnSettings.AS_CONFIGURED.withListen(listen).withPublicAddress(edge.publicAddress());
        return new RelayAddressPlanner.Request(turn, state, preferred, preferred);
    }

    /** Without a configured outer address, outside clients arrive where the default route leaves. */
    private static InetAddress outer(EdgeConfig edge, HostNetwork network) {
        if (!edge.outer().isAnyLocalAddress()) {
            return edge.outer();
        }
        boolean ipv6 = edge.publicAddress() != null && NetUtil.isValidIpV6Address(edge.publicAddress());
        return network.reachable().stream()
                .min(Comparator.comparing((HostAddress each) -> ipv6 && each.isIpv4())
                        .thenComparing(each -> !network.isUplink(each))
                        .thenComparing(each -> !each.isIpv4())
                        .thenComparing(each -> each.address().equals(edge.inner())))
                .map(HostAddress::address)
                .orElse(NetUtil.LOCALHOST4);
    }

    /** Returns the addresses that the relay would have now, and fails if the configuration does not fit this host. */
    static RelayAddressPlan verify(EdgeConfig edge, TurnConfig turn) throws ConsoleException {
        HostNetwork network = HostNetworkReader.readOrEmpty();
        requireOwn(edge, network);
        return new RelayAddressTracker(InetAddress::getAllByName, System::nanoTime)
                .verify(relayRequest(edge, turn, network), network);
    }

    static void requireOwn(EdgeConfig edge, HostNetwork network) throws ConsoleException {
        requireOwn(edge.inner(), "inner", network);
        requireOwn(edge.outer(), "outer", network);
    }

    private static void requireOwn(InetAddress address, String option, HostNetwork network) throws ConsoleException {
        if (!network.canBind(address)) {
            throw new ConsoleException("this host has no address " + NetUtil.toAddressString(address)
                    + " (trestle.edge." + option + "); it has "
                    + network.describe()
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
                turn.enabled() ? plan.advertisedPort() : 0,
                turn.enabled() ? plan.advertisedTlsPort() : 0,
                turn.name() == null ? "" : turn.name().toLowerCase(Locale.ROOT),
                turn.relayPorts().first(),
                turn.relayPorts().last(),
                (int) edge.timeout().toMillis(),
                edge.serverPort(),
                edge.site(),
                plan.ipv6Host());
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
