package org.trestle.runtime.relay;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IpNetwork;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.turn.credentials.StaticUser;
import org.trestle.turn.credentials.TurnRestSharedSecret;
import org.trestle.turn.policy.AllowedPeers;

/**
 * The node-local configuration of the TURN relay. In a cluster, users, keys and the realm are replicated and set on the
 * console; the lists here are for a stand-alone relay.
 *
 * @param realm the realm of a stand-alone relay, and of a cluster until one is set; null means {@code trestle}
 * @param listen addresses or interfaces; empty means those of {@code trestle.listen.address}
 * @param publicPort the port that is advertised in place of {@code port}, or 0
 * @param publicTlsPort the port that is advertised in place of the TLS port, or 0
 * @param icmp whether ICMP errors from peers are forwarded to clients
 * @param relayAddress the address on which relayed ports are bound; null means the first listen address
 * @param publicAddress the address, or its DNS name, advertised instead of {@code relayAddress} behind a 1:1 NAT, or null
 * @param name the name advertised to TLS clients; null means a name in the certificate that resolves to this relay
 * @param proxies the networks whose connections begin with a PROXY protocol header
 * @param users the users of a stand-alone relay
 * @param keys the shared keys of a stand-alone relay, newest last
 * @param drain how long the node waits for allocations to end when it stops; zero disables waiting
 */
public record TurnConfig(
        boolean enabled,
        @Nullable String realm,
        List<String> listen,
        int port,
        int tlsPort,
        int publicPort,
        int publicTlsPort,
        boolean dtls,
        boolean icmp,
        @Nullable String relayAddress,
        @Nullable String publicAddress,
        @Nullable String name,
        PortRange relayPorts,
        NodeConfig.Tls tls,
        List<IpNetwork> proxies,
        List<AllowedPeers> allow,
        List<IpNetwork> deny,
        boolean loopbackPeers,
        Quotas quotas,
        Limits limits,
        Duration drain,
        List<StaticUser> users,
        List<TurnRestSharedSecret> keys) {

    /** The realm that is used if neither the file nor the cluster sets one. */
    public static final String DEFAULT_REALM = "trestle";

    public String realmOrDefault() {
        return realm == null ? DEFAULT_REALM : realm;
    }

    /** The inclusive range of ports for allocations. */
    public record PortRange(int first, int last) {
        public int size() {
            return last - first + 1;
        }
    }

    /**
     * The quotas. Rates are in bytes per second, and 0 means no limit.
     *
     * @param allocationsPerAddress the allocations of one IPv4 address or IPv6 /64 network
     * @param bytesPerAllocation the rate in each direction
     * @param challenges the unauthenticated requests answered per second for each /24 or /48
     */
    public record Quotas(
            int allocations,
            int allocationsPerUser,
            int allocationsPerAddress,
            int permissions,
            int channels,
            long bytesPerAllocation,
            long bytesPerUser,
            long bytes,
            int challenges) {}

    /**
     * The limits on client connections over TCP, TLS and DTLS.
     *
     * @param connections the limit for this node
     * @param connectionsPerAddress the limit for one IPv4 address or IPv6 /64 network
     */
    public record Limits(int connections, int connectionsPerAddress) {}

    public TurnConfig {
        listen = List.copyOf(listen);
        proxies = List.copyOf(proxies);
        allow = List.copyOf(allow);
        deny = List.copyOf(deny);
        users = List.copyOf(users);
        keys = List.copyOf(keys);
    }
}
