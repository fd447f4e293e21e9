package org.trestle.turn.policy;

import java.net.InetAddress;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.AddressFamily;
import org.trestle.base.address.IpNetwork;
import org.trestle.base.address.SpecialPurposeIpRanges;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.relay.PeerPolicy;
import org.trestle.turn.relay.RelayPortUsage;

/**
 * Decides which peer addresses TURN clients may reach. The first matching rule applies:
 *
 * <p>(1) Unspecified, multicast and broadcast addresses are denied. (2) Networks on the operator's deny list are
 * denied. (3) UDP ports that the operator's allow list names are allowed, except for service ports and on loopback. (4) On
 * this host, only the relay ports that are currently allocated are allowed, for traffic between two allocations. (5) The
 * relay port ranges of the cluster's relays are allowed, except for service ports. (6) Networks on the operator's allow
 * list are allowed. (7) Other ports on the hosts of those relays, and special-purpose networks, are denied. (8)
 * Everything else is allowed.
 *
 * <p>In a trial cluster whose relays all use loopback addresses, each address counts as a separate host. An IPv6
 * address that embeds an IPv4 address is allowed only if both addresses are allowed. Thread-safe.
 */
public final class PeerRules implements PeerPolicy {
    private final Settings settings;
    private final List<IpNetwork> allowedNetworks;
    private volatile List<IpNetwork> own;
    private volatile LocalEndpoints local;
    private final Supplier<? extends Collection<RelayAddressAndPortRange>> relays;

    /**
     * The configuration of the rules that decide which peers TURN clients may reach.
     *
     * @param loopback whether loopback peers are allowed, except on the {@code listening} ports
     * @param own this host's local and public addresses; {@link #setHostAddresses} can change them later
     * @param relayed the local and public IP addresses of this relay's relayed ports; {@link #setRelayEndpoints} can
     *     change them later
     * @param listening the ports of this host's own services; {@link #setRelayEndpoints} can change them later
     * @param held tells which ports of the relay port range the relay currently has open; any other port may belong to
     *     another process
     */
    public record Settings(
            List<AllowedPeers> allow,
            List<IpNetwork> deny,
            boolean loopback,
            Set<InetAddress> own,
            Set<InetAddress> relayed,
            Set<Integer> listening,
            RelayPortUsage held) {
        public Settings {
            allow = List.copyOf(allow);
            deny = List.copyOf(deny);
            own = Set.copyOf(own);
            relayed = Set.copyOf(relayed);
            listening = Set.copyOf(listening);
        }
    }

    /** The addresses of this relay's relayed ports, and the ports of this host's own services. */
    private record LocalEndpoints(List<IpNetwork> relayed, boolean onLoopback, Set<Integer> listening) {
        static LocalEndpoints of(Set<InetAddress> relayed, Set<Integer> listening) {
            boolean onLoopback = !relayed.isEmpty() && relayed.stream().allMatch(InetAddress::isLoopbackAddress);
            return new LocalEndpoints(hosts(relayed), onLoopback, Set.copyOf(listening));
        }
    }

    /** @param relays supplies the relay port ranges of the cluster's other relays; called for each permission */
    public PeerRules(Settings settings, Supplier<? extends Collection<RelayAddressAndPortRange>> relays) {
        this.settings = settings;
        this.allowedNetworks = settings.allow().stream()
                .filter(entry -> !entry.hasPorts())
                .map(AllowedPeers::network)
                .toList();
        this.relays = relays;
        this.own = hosts(settings.own());
        this.local = LocalEndpoints.of(settings.relayed(), settings.listening());
    }

    /** Sets this host's local and public addresses. */
    public void setHostAddresses(Set<InetAddress> addresses) {
        own = hosts(addresses);
    }

    /** Sets the addresses of the relayed ports and the ports of this host's own services. */
    public void setRelayEndpoints(Set<InetAddress> relayed, Set<Integer> listening) {
        local = LocalEndpoints.of(relayed, listening);
    }

    private static List<IpNetwork> hosts(Set<InetAddress> addresses) {
        return addresses.stream()
                .filter(address -> !address.isAnyLocalAddress())
                .map(PeerRules::host)
                .toList();
    }

    private static IpNetwork host(InetAddress address) {
        return IpNetwork.of(address, address.getAddress().length * 8);
    }

    @Override
    public @Nullable String denialReason(long high, long low, int port, boolean tcp) {
        String refusal = checkAddress(high, low, port, tcp);
        long embedded = EmbeddedIpv4.of(high, low);
        if (refusal != null || embedded == EmbeddedIpv4.NONE) {
            return refusal;
        }
        String inner = checkAddress(0, embedded, port, tcp);
        return inner == null ? null : inner + ", which is embedded in the IPv6 address";
    }

    private @Nullable String checkAddress(long high, long low, int port, boolean tcp) {
        IpNetwork never = first(SpecialPurposeIpRanges.NEVER, high, low);
        if (never != null) {
            return "not a unicast host address, in " + never;
        }
        IpNetwork denied = first(settings.deny(), high, low);
        if (denied != null) {
            return "denied by trestle.turn.peers.deny " + denied;
        }
        boolean loopback = first(SpecialPurposeIpRanges.LOOPBACK, high, low) != null;
        if (loopback
                && settings.loopback()
                && (port == ANY_PORT || !local.listening().contains(port))) {
            return null;
        }
        boolean mayBeNamed =
                !tcp && !loopback && (port == ANY_PORT || !local.listening().contains(port));
        if (mayBeNamed && isNamed(high, low, port)) {
            return null;
        }
        boolean isOwn = first(own, high, low) != null;
        if (isOwn ? isHeld(high, low, port, tcp) : (!loopback || local.onLoopback()) && isRelayed(high, low, port)) {
            return null;
        }
        if (isOwn || loopback) {
            String reason = port == ANY_PORT
                    ? "an address of this host that has no relayed ports"
                    : "port " + port + " of this host, which is not a relayed port";
            return mayBeNamed ? reason + " (ADDRESS:PORT in trestle.turn.peers.allow opens it)" : reason;
        }
        if (first(allowedNetworks, high, low) != null) {
            return null;
        }
        if (isRelay(high, low)) {
            return "port " + port + " of another relay's host, which is not a relayed port (trestle.turn.peers.allow "
                    + "opens networks)";
        }
        IpNetwork special = first(SpecialPurposeIpRanges.ALL, high, low);
        return special == null
                ? null
                : "special-purpose network " + special + " (trestle.turn.peers.allow opens networks)";
    }

    private boolean isNamed(long high, long low, int port) {
        for (AllowedPeers entry : settings.allow()) {
            if (entry.namesPort(high, low, port)) {
                return true;
            }
        }
        return false;
    }

    private boolean isHeld(long high, long low, int port, boolean tcp) {
        AddressFamily family = TransportAddress.isIpv4(high, low) ? AddressFamily.IPV4 : AddressFamily.IPV6;
        return first(local.relayed(), high, low) != null
                && (port == ANY_PORT || settings.held().holds(port, family, tcp));
    }

    /**
     * Returns whether the address and port lie in the relay port range of one of the cluster's relays. The ports of
     * this host's own services are excluded for every relay, because all nodes run their services on the same ports.
     */
    private boolean isRelayed(long high, long low, int port) {
        return relays.get().stream().anyMatch(relay -> relay.isAt(high, low) && relay.has(port))
                && !local.listening().contains(port);
    }

    private boolean isRelay(long high, long low) {
        return relays.get().stream().anyMatch(relay -> relay.isAt(high, low));
    }

    private static @Nullable IpNetwork first(List<IpNetwork> ranges, long high, long low) {
        for (IpNetwork range : ranges) {
            if (range.contains(high, low)) {
                return range;
            }
        }
        return null;
    }

    @Override
    public boolean dependsOnPort(long high, long low) {
        long embedded = EmbeddedIpv4.of(high, low);
        return addressDependsOnPort(high, low) || (embedded != EmbeddedIpv4.NONE && addressDependsOnPort(0, embedded));
    }

    @Override
    public long version() {
        return settings.held().releases();
    }

    private boolean addressDependsOnPort(long high, long low) {
        return first(own, high, low) != null
                || first(SpecialPurposeIpRanges.LOOPBACK, high, low) != null
                || isRelay(high, low)
                || isNamed(high, low, ANY_PORT);
    }
}
