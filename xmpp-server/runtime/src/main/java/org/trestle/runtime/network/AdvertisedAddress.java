package org.trestle.runtime.network;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The address that a node advertises to other nodes, call bridges and clients. Unless an option sets it, a node that is
 * alone follows the best address of its host. A member of a cluster keeps the address under which the others know it,
 * and uses another one only while the host lacks that address. This class does no I/O. Any thread may read it, and one
 * thread at a time may update it.
 */
public final class AdvertisedAddress {
    private static final InetAddress LOOPBACK = NetUtil.LOCALHOST4;

    private final boolean automatic;
    private volatile Choice choice;

    /** The address that a member keeps and returns to. For a node that is alone, it is the latest choice. */
    private InetAddress home = LOOPBACK;

    private final AtomicReference<@Nullable InetAddress> nextHome = new AtomicReference<>();

    private boolean homeMissing;
    private long missingSinceNanos;

    /**
     * An address and the reason for it.
     *
     * @param usable false if the address was chosen automatically and other hosts cannot reach it
     */
    public record Choice(String host, String reason, boolean usable) {
        /** Returns the address, or null if the host is a name. */
        public @Nullable InetAddress address() {
            return NetUtil.createInetAddressFromIpAddressString(host);
        }
    }

    private AdvertisedAddress(boolean automatic, Choice choice) {
        this.automatic = automatic;
        this.choice = choice;
    }

    /** Returns an address or name that {@code option} sets, and that never changes. */
    public static AdvertisedAddress configured(String host, String option) {
        return new AdvertisedAddress(false, new Choice(host, option + " sets it", true));
    }

    /** Returns an address that starts as the best one of {@code network}. */
    public static AdvertisedAddress automatic(HostNetwork network) {
        AdvertisedAddress address = new AdvertisedAddress(true, new Choice("", "", false));
        address.update(network, false, 0);
        return address;
    }

    public String host() {
        return choice.host();
    }

    public boolean isAutomatic() {
        return automatic;
    }

    public Choice choice() {
        return choice;
    }

    /**
     * Continues from the address that the node had before it was restarted.
     *
     * @param member whether the node's cluster has other members
     */
    public void restore(String recorded, HostNetwork network, boolean member, long nowNanos) {
        // Earlier releases recorded IPv6 addresses with the name of their interface.
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(recorded.replaceFirst("%.*", ""));
        if (automatic && address != null) {
            // A host that starts with another address in the same subnet has got a new lease, so waiting is useless.
            home = network.canBind(address)
                    ? address
                    : inSubnetOf(address, network).map(HostAddress::address).orElse(address);
            update(network, member, nowNanos);
        }
    }

    /** Makes the next {@link #update} give up the present address for this one. Thread-safe. */
    public void moveTo(InetAddress address) {
        nextHome.set(address);
    }

    /**
     * Chooses again, and returns whether the address has changed.
     *
     * @param member whether the node's cluster has other members
     */
    public boolean update(HostNetwork network, boolean member, long nowNanos) {
        if (!automatic) {
            return false;
        }
        String before = choice.host();
        home = Objects.requireNonNullElse(nextHome.getAndSet(null), home);
        if (!homeMissing) {
            missingSinceNanos = nowNanos;
        }
        choice = member ? forMember(network, nowNanos) : forSingleNode(network);
        homeMissing = !network.canBind(home);
        return !choice.host().equals(before);
    }

    private Choice forSingleNode(HostNetwork network) {
        List<HostAddress> reachable = network.reachable();
        if (reachable.isEmpty()) {
            // The previous address is the likeliest to return, and the self-signed certificate names it.
            return choose(home, network.whyBest(), false);
        }
        HostAddress best = reachable.get(0);
        home = network.find(home)
                .filter(previous -> network.areEquallyGood(previous, best))
                .orElse(best)
                .address();
        return choose(home, network.whyBest(), true);
    }

    private Choice forMember(HostNetwork network, long nowNanos) {
        if (network.canBind(home)) {
            return choose(home, "the other members of the cluster know this node by it", true);
        }
        List<HostAddress> reachable = network.reachable();
        if (reachable.isEmpty() || nowNanos - missingSinceNanos < HostNetworkMonitor.GRACE_PERIOD.toNanos()) {
            return choose(home, "the other members of the cluster know this node by it, but the host lacks it", false);
        }
        HostAddress replacement = inSubnetOf(home, network).orElse(reachable.get(0));
        return choose(replacement.address(), "the host no longer has " + NetUtil.toAddressString(home), true);
    }

    private static Optional<HostAddress> inSubnetOf(InetAddress address, HostNetwork network) {
        return network.reachable().stream()
                .filter(each -> each.isInSubnet(address))
                .findFirst();
    }

    private static Choice choose(InetAddress address, String reason, boolean usable) {
        return new Choice(NetUtil.toAddressString(address), reason, usable);
    }
}
