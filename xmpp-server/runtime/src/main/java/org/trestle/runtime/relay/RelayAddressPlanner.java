package org.trestle.runtime.relay;

import io.netty.util.NetUtil;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;

/** Determines which addresses of this host a relay uses. */
public final class RelayAddressPlanner {
    private RelayAddressPlanner() {}

    /** Resolves a list of addresses and interface names. */
    @FunctionalInterface
    public interface Resolver {
        List<InetAddress> addresses(List<String> specs) throws ConsoleException;
    }

    /**
     * Plans the addresses of a relay.
     *
     * @param defaultAddress the node's listen address, which applies if none is set for the relay
     * @param preferred the address at which others reach the node; used for relayed ports if the relay listens on all
     *     addresses
     */
    public static RelayAddressPlan plan(
            TurnConfig config, LocalTurnSettings state, String defaultAddress, String preferred, Resolver resolver)
            throws ConsoleException {
        List<String> specs = state.listen() != null ? state.listen() : config.listen();
        if (specs.isEmpty()) {
            specs = List.of(defaultAddress);
        }
        List<InetAddress> named = resolver.addresses(specs);
        List<InetAddress> listen = expandWildcards(named);
        boolean every = named.stream().anyMatch(InetAddress::isAnyLocalAddress);
        List<InetAddress> candidates = relayCandidates(config, listen, every ? preferred : null);
        Integer tlsPort = state.tlsPort();
        String publicAddress = state.publicAddress() == null ? config.publicAddress() : state.publicAddress();
        InetAddress ipv4 = first(candidates, Inet4Address.class);
        InetAddress ipv6 = first(candidates, Inet6Address.class);
        InetAddress outer = publicAddress == null || publicAddress.isEmpty()
                ? null
                : NetUtil.createInetAddressFromIpAddressString(publicAddress);
        if (outer != null && (outer instanceof Inet4Address ? ipv4 : ipv6) == null) {
            String family = outer instanceof Inet4Address ? "IPv4" : "IPv6";
            throw new ConsoleException("the relay has no " + family + " address that " + publicAddress
                    + " could map to; \"turn listen\" sets its addresses");
        }
        return new RelayAddressPlan(
                specs,
                listen,
                config.port(),
                tlsPort == null ? config.tlsPort() : tlsPort,
                0,
                ipv4,
                ipv6,
                outer,
                config);
    }

    /**
     * Expands a wildcard address to all addresses of this host. A response must come from the address that received the
     * request, which a wildcard socket cannot guarantee.
     */
    private static List<InetAddress> expandWildcards(List<InetAddress> named) throws ConsoleException {
        Set<InetAddress> all = new LinkedHashSet<>();
        for (InetAddress address : named) {
            if (address.isAnyLocalAddress()) {
                all.addAll(hostAddresses());
            } else {
                all.add(address);
            }
        }
        return List.copyOf(all);
    }

    /** Returns the addresses of this host, with loopback addresses last. */
    public static List<InetAddress> hostAddresses() throws ConsoleException {
        try {
            List<InetAddress> outside = new ArrayList<>();
            List<InetAddress> inside = new ArrayList<>();
            NetworkInterface.networkInterfaces()
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(address -> !address.isLinkLocalAddress())
                    .forEach(address -> (address.isLoopbackAddress() ? inside : outside).add(address));
            outside.addAll(inside);
            return outside;
        } catch (SocketException unusable) {
            throw new ConsoleException(
                    "the addresses of this host cannot be listed: " + unusable.getMessage(), unusable);
        }
    }

    private static List<InetAddress> relayCandidates(
            TurnConfig config, List<InetAddress> listen, @Nullable String preferred) throws ConsoleException {
        List<InetAddress> candidates = new ArrayList<>();
        for (String text : new String[] {config.relayAddress(), preferred}) {
            InetAddress address = text == null ? null : NetUtil.createInetAddressFromIpAddressString(text);
            if (address != null
                    && (address.isLoopbackAddress() || hostAddresses().contains(address))) {
                candidates.add(address);
            } else if (address != null && text != null && text.equals(config.relayAddress())) {
                throw new ConsoleException("this host has no address " + text + " (trestle.turn.relay-address); it has "
                        + String.join(
                                ", ",
                                hostAddresses().stream()
                                        .map(NetUtil::toAddressString)
                                        .toList()));
            }
        }
        boolean outside = listen.stream().anyMatch(address -> !address.isLoopbackAddress());
        listen.stream()
                .filter(address -> !outside || !address.isLoopbackAddress())
                .forEach(candidates::add);
        return candidates;
    }

    private static @Nullable InetAddress first(List<InetAddress> addresses, Class<? extends InetAddress> family) {
        return addresses.stream().filter(family::isInstance).findFirst().orElse(null);
    }
}
