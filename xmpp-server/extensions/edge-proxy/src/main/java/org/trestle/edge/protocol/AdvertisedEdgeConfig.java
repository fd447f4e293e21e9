package org.trestle.edge.protocol;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Duration;
import org.trestle.cluster.api.Placement;
import org.trestle.runtime.config.HostName;

/**
 * The parts of an edge's configuration that the nodes need to know. A port is 0 if it is disabled.
 *
 * @param publicAddress the address at which outside clients reach the edge
 * @param turnName the host name for TURN over TLS; empty if there is none
 * @param timeoutMillis the time after which both the edge and the node consider a silent control connection lost
 * @param serverPort the server-to-server port; if it is disabled, the edge also opens no connections to other XMPP
 *     servers
 * @param site the edge's site label; empty if it has none
 * @param ipv6Host the IPv6 address of its relay if {@code publicAddress} is an IPv4 address; empty if there is none
 */
public record AdvertisedEdgeConfig(
        InetAddress publicAddress,
        int httpsPort,
        int clientPort,
        int httpPort,
        int turnPort,
        int turnTlsPort,
        String turnName,
        int firstRelayPort,
        int lastRelayPort,
        int timeoutMillis,
        int serverPort,
        String site,
        String ipv6Host) {
    /**
     * The allowed range of the timeout after which a silent control connection between node and edge is considered
     * lost.
     */
    public static final Duration MIN_TIMEOUT = Duration.ofMillis(300);

    public static final Duration MAX_TIMEOUT = Duration.ofMinutes(5);

    public AdvertisedEdgeConfig {
        if (!site.isEmpty() && !Placement.isSiteLabel(site)) {
            throw new IllegalArgumentException("the site label is invalid");
        }
        if (!ipv6Host.isEmpty() && (!ipv6Host.matches("[0-9a-f:]+") || !NetUtil.isValidIpV6Address(ipv6Host))) {
            throw new IllegalArgumentException("the IPv6 address is invalid");
        }
        if (!turnName.isEmpty() && HostName.problem(turnName) != null) {
            throw new IllegalArgumentException("the TURN name is not a host name");
        }
        if (timeoutMillis < MIN_TIMEOUT.toMillis() || timeoutMillis > MAX_TIMEOUT.toMillis()) {
            throw new IllegalArgumentException("the timeout of " + timeoutMillis + " ms is out of range");
        }
    }

    public int port(PublicPort port) {
        return switch (port) {
            case HTTPS -> httpsPort;
            case CLIENT -> clientPort;
            case HTTP -> httpPort;
            case SERVER -> serverPort;
        };
    }

    public String publicHost() {
        return NetUtil.toAddressString(publicAddress);
    }
}
