package org.trestle.xmpp.stream.transport;

import com.google.common.net.HostAndPort;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.sasl.SaslConnectionProperties;
import org.trestle.auth.scram.ChannelBindings;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.xmpp.stream.ConferenceUrlParameters;
import org.trestle.xmpp.stream.TransportSecurity;

/**
 * A client that connects over HTTP. Channel binding is unavailable, because a proxy may terminate TLS and browsers do
 * not expose the binding data to scripts.
 *
 * @param peer the client, as reported by a trusted proxy if there is one
 * @param isSecured whether the client uses HTTPS
 * @param host the requested host and optional port, as in a URL
 * @param query the query parameters of the URL
 * @param target the requested path and query, for redirects; it may contain secrets
 */
public record HttpTransportSecurity(
        ConnectionPeer peer, boolean isSecured, String host, ConferenceUrlParameters query, String target)
        implements TransportSecurity {

    @Override
    public @Nullable String serverName() {
        return null;
    }

    @Override
    public SaslConnectionProperties sasl(boolean plainAllowed) {
        return new SaslConnectionProperties(
                isSecured,
                plainAllowed,
                ChannelBindings.NONE,
                List.of(),
                peer.client().getAddress(),
                query.token(),
                peer.edge());
    }

    @Override
    public boolean canStartTls() {
        return false;
    }

    @Override
    public boolean startTls(@Nullable String domain) {
        throw new IllegalStateException("STARTTLS is not possible over HTTP");
    }

    /**
     * Returns the URL of this request with the host name replaced by that of {@code other}. The request's port and
     * query are kept. Any port in {@code other} is ignored, because it is an XMPP port and not an HTTP port.
     */
    public String redirectUrl(String scheme, String other, String path) {
        int query = target.indexOf('?');
        HostAndPort requested = HostAndPort.fromString(host);
        HostAndPort name = HostAndPort.fromHost(HostAndPort.fromString(other).getHost());
        return scheme + (isSecured ? "s" : "") + "://"
                + (requested.hasPort() ? name.withDefaultPort(requested.getPort()) : name) + path
                + (query < 0 ? "" : target.substring(query));
    }

    /** Omits the target, which may contain a token. */
    @Override
    public String toString() {
        return peer + " " + query;
    }
}
