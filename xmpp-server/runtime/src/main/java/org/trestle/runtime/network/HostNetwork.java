package org.trestle.runtime.network;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.net.peer.AddressScope;

/**
 * The addresses and default routes of a host at one moment, and the order in which nodes, edges, bridges and relays
 * prefer those addresses. This class does no I/O; {@link HostNetworkReader} creates it.
 *
 * @param addresses all addresses except link-local ones; those of one interface are in the order of their assignment
 */
public record HostNetwork(List<HostAddress> addresses, List<DefaultRoute> routes) {
    public static final HostNetwork EMPTY = new HostNetwork(List.of(), List.of());

    /** The names that Docker, Podman, Kubernetes, LXC and hypervisors give to networks that end at this host. */
    private static final Pattern GUEST_NETWORK = Pattern.compile(
            "br-[0-9a-f]{12}|(docker|podman|cni|flannel|cali|cilium|kube-|nodelocaldns|lxcbr|lxdbr|incusbr|virbr|vboxnet|vmnet).*");

    /** The names of VPN interfaces that imitate Ethernet. Other tunnels are point-to-point interfaces. */
    private static final Pattern ETHERNET_TUNNEL = Pattern.compile("(tap|zt).*");

    /**
     * A route for all destinations of one IP version.
     *
     * @param gateway the next hop, or the wildcard address if the route has none
     */
    public record DefaultRoute(String link, InetAddress gateway, long metric) {}

    /** The purposes of addresses, from the most to the least preferred. */
    private enum Kind {
        UPLINK("its interface has the default route", "another default route is preferred"),
        LOCAL_NETWORK("no network interface has a default route", "no default route"),
        TUNNEL("the host has only VPN or tunnel interfaces", "a VPN or tunnel"),
        FLOATING("", "a floating address"),
        GUESTS("", "a network of containers or virtual machines"),
        NO_CARRIER("", "the interface is down or has no carrier"),
        TENTATIVE("", "tentative, so it cannot be bound"),
        LOOPBACK("", "loopback");

        private final String whyChosen;
        private final String whyNot;

        Kind(String whyChosen, String whyNot) {
            this.whyChosen = whyChosen;
            this.whyNot = whyNot;
        }
    }

    public HostNetwork {
        addresses = List.copyOf(addresses);
        routes = List.copyOf(routes);
    }

    /** Returns whether other hosts may reach this one at the address now, which may also be a floating one. */
    public boolean isReachableAt(InetAddress address) {
        return find(address)
                .filter(each -> kind(each).compareTo(Kind.FLOATING) <= 0)
                .isPresent();
    }

    /** Returns the host's own addresses at which other hosts may reach it, the best first. */
    public List<HostAddress> reachable() {
        return ranked().filter(each -> kind(each).compareTo(Kind.TUNNEL) <= 0).toList();
    }

    /** Returns the addresses to which a socket can be bound, the best first. */
    public List<HostAddress> bindable() {
        return ranked().filter(HostAddress::isBindable).toList();
    }

    /** Returns the {@linkplain HostAddress#isFloating floating} addresses, as text. */
    public List<String> floating() {
        return addresses.stream()
                .filter(HostAddress::isFloating)
                .map(HostAddress::text)
                .toList();
    }

    /** Returns the entry of an address if a socket can be bound to it. */
    public Optional<HostAddress> find(InetAddress address) {
        return addresses.stream()
                .filter(each -> each.isBindable() && each.address().equals(address))
                .findFirst();
    }

    /** Returns whether a socket can be bound to the address, which may also be a wildcard or any loopback address. */
    public boolean canBind(InetAddress address) {
        return address.isAnyLocalAddress()
                || (address instanceof Inet4Address && address.isLoopbackAddress())
                || find(address).isPresent();
    }

    /** Returns whether the address belongs to an interface with a default route that is not a tunnel. */
    public boolean isUplink(HostAddress address) {
        return kind(address) == Kind.UPLINK;
    }

    /** Returns whether only their age distinguishes two addresses. */
    public boolean areEquallyGood(HostAddress first, HostAddress second) {
        return suitability().compare(first, second) == 0;
    }

    private Stream<HostAddress> ranked() {
        return addresses.stream().sorted(suitability());
    }

    /**
     * The last criteria avoid unmarked floating addresses, which often have an alias, a subnet of their own or none. Among
     * equal addresses the oldest wins, because the sort is stable.
     */
    private Comparator<HostAddress> suitability() {
        return Comparator.comparing(this::kind)
                .thenComparing(each -> !each.isIpv4())
                .thenComparingLong(each -> route(each).map(DefaultRoute::metric).orElse(Long.MAX_VALUE))
                .thenComparing(HostAddress::state)
                .thenComparing(each -> route(each)
                        .filter(route -> each.isInSubnet(route.gateway()))
                        .isEmpty())
                .thenComparing(each -> !each.isIpv4() && AddressScope.isInternal(each.text()))
                .thenComparing(each -> each.prefixLength() == each.address().getAddress().length * Byte.SIZE)
                .thenComparing(each -> !each.label().equals(each.link().name()))
                .thenComparingInt(each -> each.link().index());
    }

    private Kind kind(HostAddress address) {
        HostAddress.Link link = address.link();
        if (address.address().isLoopbackAddress()) {
            return Kind.LOOPBACK;
        }
        if (!link.running()) {
            return Kind.NO_CARRIER;
        }
        if (!address.isBindable()) {
            return Kind.TENTATIVE;
        }
        if (address.isFloating()) {
            return Kind.FLOATING;
        }
        // PPP is point-to-point too, but it connects a host to its provider.
        if ((link.pointToPoint() && !link.name().startsWith("ppp"))
                || ETHERNET_TUNNEL.matcher(link.name()).matches()) {
            return Kind.TUNNEL;
        }
        if (route(address).isPresent()) {
            return Kind.UPLINK;
        }
        return GUEST_NETWORK.matcher(link.name()).matches() ? Kind.GUESTS : Kind.LOCAL_NETWORK;
    }

    private Optional<DefaultRoute> route(HostAddress address) {
        return routes.stream()
                .filter(route -> route.link().equals(address.link().name())
                        && (route.gateway() instanceof Inet4Address) == address.isIpv4())
                .min(Comparator.comparingLong(DefaultRoute::metric));
    }

    /** Returns why the first of the {@link #reachable} addresses is the best. */
    public String whyBest() {
        return reachable().stream()
                .findFirst()
                .map(best -> kind(best).whyChosen)
                .orElse("the host has no address that other hosts can reach");
    }

    /** Lists the addresses other than {@code chosen} and loopback, each with its disadvantage if it has one. */
    public List<String> alternativesTo(@Nullable InetAddress chosen) {
        HostAddress best = ranked().findFirst().orElse(null);
        return ranked().filter(
                        each -> kind(each) != Kind.LOOPBACK && !each.address().equals(chosen))
                .map(each -> best == null ? each.toString() : each + disadvantage(each, best))
                .toList();
    }

    private String disadvantage(HostAddress address, HostAddress best) {
        if (kind(address) != kind(best) || !reachable().contains(address)) {
            return " (" + kind(address).whyNot + ")";
        }
        if (address.equals(best)) {
            return "";
        }
        if (address.isIpv4() != best.isIpv4()) {
            return " (IPv4 is preferred)";
        }
        if (address.link().equals(best.link())) {
            return " (an additional address of the interface)";
        }
        return " (" + kind(address).whyNot + ")";
    }

    /** Lists the addresses for an error message. */
    public String describe() {
        return bindable().stream().map(HostAddress::toString).collect(Collectors.joining(", "));
    }

    /**
     * Resolves a letter to an interface name, for compatibility with old scripts: {@code a} is the first interface that
     * has an address, {@code b} the second, and loopback is the last. An interface keeps its letter without a carrier,
     * except an idle network of containers. The name of an existing interface, and any word that is not such a letter, is
     * returned unchanged.
     *
     * @throws IllegalArgumentException with a message for the operator if the host has too few interfaces
     */
    public String interfaceName(String word) {
        List<String> names = addresses.stream()
                .filter(each -> each.link().running()
                        || !GUEST_NETWORK.matcher(each.link().name()).matches())
                .sorted(Comparator.comparing(
                                (HostAddress each) -> each.address().isLoopbackAddress())
                        .thenComparingInt(each -> each.link().index()))
                .map(each -> each.link().name())
                .distinct()
                .toList();
        if (!InterfaceLetters.isLetter(word) || names.contains(word)) {
            return word;
        }
        int index = word.toLowerCase(Locale.ROOT).charAt(0) - 'a';
        if (index < names.size()) {
            return names.get(index);
        }
        throw new IllegalArgumentException("\"" + word + "\" means interface number " + (index + 1)
                + ", but this host has only " + names.size() + ": " + String.join(", ", names));
    }
}
