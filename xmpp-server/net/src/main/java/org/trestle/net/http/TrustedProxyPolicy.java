package org.trestle.net.http;

import com.google.common.net.HostAndPort;
import io.netty.handler.codec.http.HttpHeaders;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.PeerLogLimiter;

/**
 * Decides which peers are trusted proxies, and uses their {@link ForwardingHeaders} to determine the real client and
 * URL of a request. Thread-safe.
 */
public final class TrustedProxyPolicy {
    private static final Logger LOG = LoggerFactory.getLogger(TrustedProxyPolicy.class);
    private static final List<ClientHeader> PRECEDENCE =
            List.of(ClientHeader.X_FORWARDED_FOR, ClientHeader.FORWARDED, ClientHeader.X_REAL_IP);

    private final Predicate<InetAddress> configured;
    private final ClientHeader clientHeader;
    private final PeerLogLimiter proxyWarnings = new PeerLogLimiter();
    private final PeerLogLimiter untrustedWarnings = new PeerLogLimiter();

    /** The header in which the proxies name the client. */
    public enum ClientHeader {
        /**
         * Uses the first of {@code X-Forwarded-For}, {@code Forwarded} and {@code X-Real-IP} that the request contains.
         */
        AUTO,
        X_FORWARDED_FOR,
        FORWARDED,
        X_REAL_IP;

        String headerName() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * @param configured the addresses of the trusted proxies. Forwarding headers on a direct loopback connection are
     *     trusted even if loopback is not listed.
     */
    public TrustedProxyPolicy(Predicate<InetAddress> configured, ClientHeader clientHeader) {
        this.configured = configured;
        this.clientHeader = clientHeader;
    }

    /**
     * Returns whether the peer of a connection, {@code author}, is a configured HTTP proxy. Behind a TCP load balancer,
     * the peer is the address in the PROXY protocol header. A loopback address in that header never counts as a proxy.
     */
    boolean isProxy(ConnectionPeer author) {
        return switch (author.path()) {
            case DIRECT -> author.isIn(configured);
            case PROXY -> true;
            case BALANCER, TLS_BALANCER -> author.isIn(configured.and(address -> !address.isLoopbackAddress()));
            case EDGE -> false;
        };
    }

    /**
     * Determines the client of a request and the URL that it used.
     *
     * @param author the peer of the connection, which is either the client or a proxy
     * @param encrypted whether that peer uses TLS
     * @param host the validated Host header
     */
    RequestOrigin origin(ConnectionPeer author, boolean encrypted, String host, HttpHeaders headers) {
        boolean forwarded = ForwardingHeaders.anyIn(headers);
        if (isProxy(author) || (author.isLocal() && forwarded)) {
            return reportedOrigin(author, encrypted, host, new ForwardingHeaders(headers));
        }
        if (forwarded && author.path() != ConnectionPeer.Path.EDGE && untrustedWarnings.allows(author)) {
            LOG.info(
                    "ignoring the forwarding headers from {}; if this is your proxy, add it to trestle.web.proxies",
                    author);
        }
        return new RequestOrigin(author, encrypted, encrypted || author.isLocal(), host);
    }

    private RequestOrigin reportedOrigin(
            ConnectionPeer proxy, boolean encrypted, String host, ForwardingHeaders headers) {
        ClientHeader source = clientHeader == ClientHeader.AUTO ? select(proxy, headers) : clientHeader;
        ConnectionPeer peer = proxy.asProxy();
        int hop = -1;
        for (String entry : headers.clients(source)) {
            InetSocketAddress reported =
                    Objects.requireNonNullElse(ForwardingHeaders.address(entry), ConnectionPeer.UNKNOWN);
            peer = peer.reporting(reported, proxy.server(), ConnectionPeer.Path.PROXY);
            hop++;
            // Stop at the first forwarded address that is not a configured proxy. Each proxy adds the address of its
            // own client to the header, so all further entries were supplied by an untrusted host.
            if (!peer.client().equals(reported) || !peer.isIn(configured)) {
                break;
            }
        }
        hop = Math.max(hop, 0);
        boolean standard = source == ClientHeader.FORWARDED;
        Boolean reportedTls = headers.secure(hop, standard);
        boolean secure = reportedTls == null ? encrypted : reportedTls;
        String reportedHost = headers.host(hop, standard);
        String requested = reportedHost != null && RequestOrigin.isHost(reportedHost) ? reportedHost : host;
        return new RequestOrigin(
                peer, secure, secure || reportedTls == null, withPort(requested, headers.port(hop), secure));
    }

    private static String withPort(String host, int port, boolean secure) {
        boolean hasPort = HostAndPort.fromString(host).hasPort();
        return hasPort || port == 0 || port == (secure ? 443 : 80) ? host : host + ":" + port;
    }

    /**
     * Selects the forwarding header from which to take the client's address, and logs a warning if the headers
     * disagree. A proxy passes on the headers that it does not write itself, so a disagreement may mean that the client
     * has forged one.
     */
    private ClientHeader select(ConnectionPeer proxy, ForwardingHeaders headers) {
        List<ClientHeader> present = PRECEDENCE.stream()
                .filter(header -> !headers.clients(header).isEmpty())
                .toList();
        if (present.isEmpty()) {
            return ClientHeader.X_FORWARDED_FOR;
        }
        ClientHeader selected = present.get(0);
        List<String> chain = headers.clients(selected);
        for (ClientHeader other : present.subList(1, present.size())) {
            InetSocketAddress named =
                    ForwardingHeaders.address(headers.clients(other).get(0));
            boolean agrees = chain.stream().anyMatch(entry -> Objects.equals(ForwardingHeaders.address(entry), named));
            if (!agrees && proxyWarnings.allows(proxy)) {
                LOG.warn(
                        "a request from the proxy {} names different clients in {} and {}; using the former; set"
                                + " trestle.web.client-header to the header that the proxy writes",
                        proxy,
                        selected.headerName(),
                        other.headerName());
            }
        }
        return selected;
    }
}
