package org.trestle.runtime.relay;

import io.netty.util.NetUtil;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The local addresses and ports that a relay should use.
 *
 * @param listenSpecs the listen addresses and interfaces as the operator specified them
 * @param listen the same, resolved to addresses
 * @param tlsPort 0 if there is none
 * @param sharedPort a port that the node shares between XMPP and TURN and that is reachable at the relay's address; 0
 *     if there is none
 * @param advertisedSharedPort the port at which clients reach the shared port; 0 if there is none
 * @param relayIpv4 the address on which IPv4 relayed ports are bound, or null
 * @param relayIpv6 the same for IPv6
 * @param publicAddress the address advertised to clients behind a 1:1 NAT, or null
 * @param config the remaining settings
 */
public record RelayAddressPlan(
        List<String> listenSpecs,
        List<InetAddress> listen,
        int port,
        int tlsPort,
        int sharedPort,
        int advertisedSharedPort,
        @Nullable InetAddress relayIpv4,
        @Nullable InetAddress relayIpv6,
        @Nullable InetAddress publicAddress,
        TurnConfig config) {
    public RelayAddressPlan {
        listenSpecs = List.copyOf(listenSpecs);
        listen = List.copyOf(listen);
    }

    /** Returns whether both plans have the same addresses and ports, regardless of how the operator specified them. */
    boolean hasSameAddresses(RelayAddressPlan other) {
        return equals(new RelayAddressPlan(
                listenSpecs,
                other.listen,
                other.port,
                other.tlsPort,
                other.sharedPort,
                other.advertisedSharedPort,
                other.relayIpv4,
                other.relayIpv6,
                other.publicAddress,
                other.config));
    }

    /**
     * Returns a copy of this plan in which TURN shares {@code port} with XMPP. The port is used only if it is reachable
     * at the relay's local address; otherwise the copy has no shared port.
     *
     * @param addresses the addresses on which the shared port listens; a wildcard address counts as reachable
     */
    public RelayAddressPlan withShared(int port, int advertised, Collection<InetAddress> addresses) {
        boolean isReachable =
                addresses.stream().anyMatch(InetAddress::isAnyLocalAddress) || addresses.contains(localAddress());
        return new RelayAddressPlan(
                listenSpecs,
                listen,
                this.port,
                tlsPort,
                isReachable ? port : 0,
                isReachable ? advertised : 0,
                relayIpv4,
                relayIpv6,
                publicAddress,
                config);
    }

    RelayAddressPlan withListen(List<InetAddress> addresses) {
        return new RelayAddressPlan(
                listenSpecs,
                addresses,
                port,
                tlsPort,
                sharedPort,
                advertisedSharedPort,
                relayIpv4,
                relayIpv6,
                publicAddress,
                config);
    }

    /** Returns the local and public addresses of the relayed ports. */
    Set<InetAddress> relayed() {
        return Stream.of(relayIpv4, relayIpv6, publicAddress)
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
    }

    /** Returns the address that is advertised to clients. */
    public InetAddress advertisedAddress() {
        return publicAddress == null ? localAddress() : publicAddress;
    }

    public int advertisedPort() {
        return config.publicPort() == 0 ? port : config.publicPort();
    }

    /** Returns the port at which clients reach the TLS port, or 0 if there is none. */
    public int advertisedTlsPort() {
        return tlsPort == 0 || config.publicTlsPort() == 0 ? tlsPort : config.publicTlsPort();
    }

    /** Returns the IPv6 address of a relay that is advertised at an IPv4 address, or an empty string if it has none. */
    public String ipv6Host() {
        return relayIpv6 == null
                        || relayIpv6.isLoopbackAddress()
                        || !listen.contains(relayIpv6)
                        || advertisedAddress() instanceof Inet6Address
                ? ""
                : NetUtil.toAddressString(relayIpv6);
    }

    /** Returns the main address, at which clients reach the relay directly or through the NAT. */
    public InetAddress localAddress() {
        InetAddress relay = relayIpv4 == null || publicAddress instanceof Inet6Address ? relayIpv6 : relayIpv4;
        return relay == null || listen.contains(relay) ? first(relay) : listen.get(0);
    }

    private InetAddress first(@Nullable InetAddress relay) {
        return relay == null ? listen.get(0) : relay;
    }
}
