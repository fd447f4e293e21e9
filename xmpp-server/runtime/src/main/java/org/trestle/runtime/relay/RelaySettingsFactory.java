package org.trestle.runtime.relay;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.net.NetSettings;
import org.trestle.turn.net.NetSettings.Kind;
import org.trestle.turn.net.NetSettings.Listener;
import org.trestle.turn.net.RelayServer;
import org.trestle.turn.policy.PeerRules;
import org.trestle.turn.relay.PortPool;
import org.trestle.turn.relay.RelaySettings;

/** Converts a {@link RelayAddressPlan}, which holds a relay's addresses and ports, into the settings of the TURN server. */
final class RelaySettingsFactory {
    private static final int DEFAULT_LIFETIME = 600;
    private static final int MAX_LIFETIME = 3600;
    private static final int NONCE_LIFETIME = 600;
    private static final int MAX_CONNECTIONS_PER_ALLOCATION = 64;

    private RelaySettingsFactory() {}

    static List<Listener> listeners(RelayAddressPlan plan) {
        List<Listener> listeners = new ArrayList<>();
        for (InetAddress address : plan.listen()) {
            InetSocketAddress usual = new InetSocketAddress(address, plan.port());
            listeners.add(new Listener(Kind.UDP, usual));
            listeners.add(new Listener(Kind.TCP, usual));
            if (plan.tlsPort() != 0 && plan.tlsPort() != plan.port()) {
                InetSocketAddress secured = new InetSocketAddress(address, plan.tlsPort());
                listeners.add(new Listener(Kind.TCP, secured));
                if (plan.config().dtls()) {
                    listeners.add(new Listener(Kind.UDP, secured));
                }
            }
        }
        return listeners;
    }

    static NetSettings net(RelayAddressPlan plan, RelayCapacity capacity) {
        return new NetSettings(
                listeners(plan),
                plan.relayIpv4(),
                plan.relayIpv6(),
                Runtime.getRuntime().availableProcessors(),
                NetSettings.DEFAULT_SOCKET_BUFFER,
                plan.config().icmp(),
                capacity.limits(),
                from -> plan.config().proxies().stream().anyMatch(network -> network.contains(from)));
    }

    static RelaySettings settings(RelayAddressPlan plan, String realm) {
        TurnConfig.Quotas limits = plan.config().quotas();
        return new RelaySettings(
                realm,
                advertisedAddress(plan, plan.relayIpv4()),
                advertisedAddress(plan, plan.relayIpv6()),
                DEFAULT_LIFETIME,
                MAX_LIFETIME,
                NONCE_LIFETIME,
                limits.permissions(),
                limits.channels(),
                MAX_CONNECTIONS_PER_ALLOCATION,
                limits.bytesPerAllocation(),
                true,
                true,
                limits.challenges());
    }

    static RelayServer.Addresses addresses(RelayAddressPlan plan) {
        return new RelayServer.Addresses(
                plan.relayIpv4(),
                plan.relayIpv6(),
                advertisedAddress(plan, plan.relayIpv4()),
                advertisedAddress(plan, plan.relayIpv6()));
    }

    /**
     * Returns the address advertised for relayed ports: the public address if it has the same family, otherwise the
     * relay's local address.
     */
    private static @Nullable TransportAddress advertisedAddress(RelayAddressPlan plan, @Nullable InetAddress relay) {
        if (relay == null) {
            return null;
        }
        InetAddress outer = plan.publicAddress();
        if (outer != null && outer.getAddress().length == relay.getAddress().length) {
            return TransportAddress.of(outer, 0);
        }
        return TransportAddress.of(relay, 0);
    }

    static PeerRules peers(
            RelayAddressPlan plan, EmbeddedTurnRelay.Dependencies dependencies, PortPool ports, Set<InetAddress> own) {
        TurnConfig config = plan.config();
        return new PeerRules(
                new PeerRules.Settings(
                        config.allow(),
                        config.deny(),
                        config.loopbackPeers(),
                        own,
                        plan.relayed(),
                        listening(plan, dependencies),
                        ports),
                dependencies.relays());
    }

    /** Returns the ports of this host that clients must never reach through the relay. */
    static Set<Integer> listening(RelayAddressPlan plan, EmbeddedTurnRelay.Dependencies dependencies) {
        Set<Integer> listening = new HashSet<>(dependencies.services());
        listening.add(plan.port());
        listening.add(plan.tlsPort());
        listening.add(plan.sharedPort());
        return listening;
    }
}
