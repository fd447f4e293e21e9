package org.trestle.edge;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IpNetwork;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.relay.TurnOptions;

/**
 * The configuration options under {@code trestle.edge}. A port is 0 if it is disabled.
 *
 * @param inner the address to which the cluster's nodes and TURN clients of the internal network connect
 * @param outer the address to which outside clients connect
 * @param publicAddress the public address that a static NAT maps to {@code outer}, its DNS name, or null
 * @param proxies the load balancers, whose connections begin with a PROXY protocol header
 * @param timeout the time after which a silent control connection to a node is considered lost
 * @param site the site label; empty if the edge has none
 */
public record EdgeConfig(
        Path data,
        InetAddress inner,
        InetAddress outer,
        @Nullable String publicAddress,
        int tunnelPort,
        int httpsPort,
        int clientPort,
        int httpPort,
        int serverPort,
        List<IpNetwork> proxies,
        Duration timeout,
        int maxConnections,
        int maxPendingPerAddress,
        String site) {
    private static final String EDGE = "trestle.edge.";
    private static final int MAX_COUNT = 1_000_000;

    public static EdgeConfig read(Options options) throws ConfigurationException {
        EdgeConfig config = new EdgeConfig(
                options.path(EDGE + "data"),
                address(options, "inner"),
                address(options, "outer"),
                TurnOptions.publicHost(options, EDGE + "public-address"),
                options.listenPort(EDGE + "tunnel"),
                options.optionalListenPort(EDGE + "https"),
                options.optionalListenPort(EDGE + "client"),
                options.optionalListenPort(EDGE + "http"),
                options.optionalListenPort(EDGE + "server"),
                options.list(EDGE + "proxies", "a list of networks, such as [\"10.1.0.0/16\"]", IpNetwork::of),
                options.duration(EDGE + "timeout", AdvertisedEdgeConfig.MIN_TIMEOUT, AdvertisedEdgeConfig.MAX_TIMEOUT),
                options.count(EDGE + "limits.connections", 1, MAX_COUNT),
                options.count(EDGE + "limits.pending-per-address", 1, MAX_COUNT),
                options.site());

        Set<Integer> used = new HashSet<>();
        for (String name : List.of("tunnel", "https", "client", "http", "server")) {
            int port = options.optionalListenPort(EDGE + name);
            if (port != 0 && !used.add(port)) {
                throw options.invalid(EDGE + name, "a port that no other option of the edge uses");
            }
        }
        return config;
    }

    private static InetAddress address(Options options, String name) throws ConfigurationException {
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(options.text(EDGE + name));
        if (address == null) {
            throw options.invalid(EDGE + name, "an IPv4 or IPv6 address");
        }
        return address;
    }
}
