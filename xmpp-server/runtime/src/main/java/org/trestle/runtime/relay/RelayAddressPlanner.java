package org.trestle.runtime.relay;

import io.netty.util.NetUtil;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.net.peer.AddressScope;
import org.trestle.runtime.network.HostAddress;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;

/** Determines which addresses of this host a relay uses. */
public final class RelayAddressPlanner {
    private RelayAddressPlanner() {}

    /**
     * What the operator wants of a relay's addresses.
     *
     * @param defaultAddress the node's listen address, which applies if none is set for the relay
     * @param preferred the address at which others reach the node; used for relayed ports if the relay listens on all
     *     addresses, unless it is private and outside clients arrive at another one
     */
    public record Request(TurnConfig config, LocalTurnSettings state, String defaultAddress, String preferred) {
        public List<String> listenSpecs() {
            List<String> specs = state.listen() != null ? state.listen() : config.listen();
            return specs.isEmpty() ? List.of(defaultAddress) : specs;
        }

        /** Returns the public address or its DNS name, or null if the relay has none. */
        public @Nullable String publicHost() {
            String host = state.publicAddress() == null ? config.publicAddress() : state.publicAddress();
            return host == null || host.isEmpty() ? null : host;
        }

        /** Returns the DNS name of the public address, or null if there is no such name. */
        public @Nullable String publicName() {
            String host = publicHost();
            return host == null || NetUtil.createInetAddressFromIpAddressString(host) != null ? null : host;
        }
    }

    /**
     * Plans the addresses of a relay.
     *
     * @param records returns the addresses of the public name. If none fits, the plan has no public address.
     */
    public static RelayAddressPlan plan(
            Request request, HostNetwork network, Function<String, List<InetAddress>> records) throws ConsoleException {
        TurnConfig config = request.config();
        List<InetAddress> named =
                ListenAddresses.available(request.listenSpecs(), network).addresses();
        List<InetAddress> candidates = relayCandidates(request, named, publicAddresses(request, records), network);
        InetAddress ipv4 = first(candidates, Inet4Address.class);
        InetAddress ipv6 = first(candidates, Inet6Address.class);
        Integer tlsPort = request.state().tlsPort();
        return new RelayAddressPlan(
                request.listenSpecs(),
                expandWildcards(named, network),
                config.port(),
                tlsPort == null ? config.tlsPort() : tlsPort,
                0,
                0,
                ipv4,
                ipv6,
                publicAddress(request, ipv4 != null, ipv6 != null, records),
                config);
    }

    /** Fails if the public address belongs to this host, so that no NAT translates it, and the relay uses another one. */
    public static void checkPublicAddress(RelayAddressPlan plan, HostNetwork network) throws ConsoleException {
        InetAddress address = plan.publicAddress();
        if (address == null
                || address.isLoopbackAddress()
                || address.equals(plan.relayIpv4())
                || address.equals(plan.relayIpv6())) {
            return;
        }
        HostAddress own = network.find(address).orElse(null);
        if (own != null) {
            throw new ConsoleException("no media can arrive at the public address " + own
                    + ", because the relay's ports are on another address of this host; "
                    + (plan.config().relayAddress() == null
                            ? "run \"turn listen " + own.link().name() + "\""
                            : "correct trestle.turn.relay-address"));
        }
    }

    private static List<InetAddress> publicAddresses(Request request, Function<String, List<InetAddress>> records) {
        String host = request.publicHost();
        if (host == null) {
            return List.of();
        }
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
        return address == null ? records.apply(host) : List.of(address);
    }

    private static @Nullable InetAddress publicAddress(
            Request request, boolean hasIpv4, boolean hasIpv6, Function<String, List<InetAddress>> records)
            throws ConsoleException {
        String host = request.publicHost();
        if (host == null) {
            return null;
        }
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
        if (address == null) {
            List<InetAddress> found = records.apply(host);
            InetAddress ipv4 = hasIpv4 ? first(found, Inet4Address.class) : null;
            return ipv4 == null && hasIpv6 ? first(found, Inet6Address.class) : ipv4;
        }
        if (!(address instanceof Inet4Address ? hasIpv4 : hasIpv6)) {
            throw new ConsoleException("the relay has no " + (address instanceof Inet4Address ? "IPv4" : "IPv6")
                    + " address that " + host + " could map to; \"turn listen\" sets its addresses");
        }
        return address;
    }

    /**
     * Expands a wildcard address to all addresses of this host. A response must come from the address that received the
     * request, which a wildcard socket cannot guarantee.
     */
    private static List<InetAddress> expandWildcards(List<InetAddress> named, HostNetwork network)
            throws ConsoleException {
        Set<InetAddress> all = new LinkedHashSet<>();
        for (InetAddress address : named) {
            if (address.isAnyLocalAddress()) {
                network.bindable().forEach(each -> all.add(each.address()));
            } else {
                all.add(address);
            }
        }
        if (all.isEmpty()) {
            throw new ConsoleException("this host has no address yet");
        }
        return List.copyOf(all);
    }

    /** Returns the addresses for relayed ports. The first of each IP version is used. */
    private static List<InetAddress> relayCandidates(
            Request request, List<InetAddress> named, List<InetAddress> publicAddresses, HostNetwork network)
            throws ConsoleException {
        List<InetAddress> candidates = new ArrayList<>();
        String configured = request.config().relayAddress();
        if (configured != null) {
            InetAddress address = NetUtil.createInetAddressFromIpAddressString(configured);
            if (address == null || address.isAnyLocalAddress() || !network.canBind(address)) {
                throw new ConsoleException("this host has no address " + configured
                        + " (trestle.turn.relay-address); it has " + network.describe());
            }
            candidates.add(address);
        }
        boolean everywhere = named.stream().anyMatch(InetAddress::isAnyLocalAddress);
        publicAddresses.stream()
                .filter(address -> !address.isLoopbackAddress()
                        && network.find(address).isPresent()
                        && (everywhere || named.contains(address)))
                .forEach(candidates::add);
        InetAddress preferred = NetUtil.createInetAddressFromIpAddressString(request.preferred());
        if (everywhere && preferred != null && !preferred.isAnyLocalAddress() && network.canBind(preferred)) {
            // An address that the operator has chosen for the clients' connections is also right for their media.
            if (!request.preferred().equals(request.defaultAddress())) {
                outsideAddress(preferred, publicAddresses, network).ifPresent(candidates::add);
            }
            candidates.add(preferred);
        }
        named.stream()
                .filter(address -> !address.isAnyLocalAddress() && !address.isLoopbackAddress())
                .filter(address -> !isFloating(address, network) || isListed(address, request))
                .forEach(candidates::add);
        if (everywhere) {
            // The other IP version must not come from a VPN or a private network, which clients cannot reach.
            List<HostAddress> reachable = network.reachable();
            reachable.stream()
                    .filter(each -> network.isUplink(each)
                            || each.link().equals(reachable.get(0).link()))
                    .forEach(each -> candidates.add(each.address()));
        }
        if (candidates.stream().allMatch(InetAddress::isLoopbackAddress)) {
            expandWildcards(named, network).stream()
                    .filter(InetAddress::isLoopbackAddress)
                    .forEach(candidates::add);
        }
        return candidates;
    }

    /** Relayed ports use a floating address only if the operator has given the address itself, and not just its interface. */
    private static boolean isFloating(InetAddress address, HostNetwork network) {
        return network.find(address).filter(HostAddress::isFloating).isPresent();
    }

    private static boolean isListed(InetAddress address, Request request) {
        return request.listenSpecs().stream()
                .anyMatch(spec -> address.equals(NetUtil.createInetAddressFromIpAddressString(spec)));
    }

    /**
     * Returns the address at which outside clients arrive, if the node's own is on a private network for the cluster. A
     * private uplink counts only with a public address, because that of a virtual machine may be reachable by nobody.
     */
    private static Optional<InetAddress> outsideAddress(
            InetAddress preferred, List<InetAddress> publicAddresses, HostNetwork network) {
        HostAddress own = network.find(preferred).orElse(null);
        if (own == null || preferred.isLoopbackAddress() || !AddressScope.isInternal(own.text())) {
            return Optional.empty();
        }
        boolean hasNat = publicAddresses.stream()
                .anyMatch(address -> !AddressScope.isInternal(NetUtil.toAddressString(address)));
        return network.reachable().stream()
                .filter(each -> network.isUplink(each) && each.isIpv4() == own.isIpv4())
                .filter(each -> publicAddresses.isEmpty()
                        ? !AddressScope.isInternal(each.text())
                        : hasNat && !network.isUplink(own))
                .map(HostAddress::address)
                .findFirst();
    }

    private static @Nullable InetAddress first(List<InetAddress> addresses, Class<? extends InetAddress> family) {
        return addresses.stream().filter(family::isInstance).findFirst().orElse(null);
    }
}
