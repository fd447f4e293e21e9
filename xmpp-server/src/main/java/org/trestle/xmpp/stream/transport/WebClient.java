package org.trestle.xmpp.stream.transport;

import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.sasl.SaslChannel;
import org.trestle.auth.scram.ChannelBindings;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.xmpp.stream.TransportSecurity;
import org.trestle.xmpp.stream.WebQuery;

/**
 * A client that connects over HTTP. Channel binding is unavailable, because a proxy may terminate TLS and browsers do
 * not expose the binding data to scripts.
 *
 * @param peer the client, as reported by a trusted proxy if there is one
 * @param isSecured whether the client uses HTTPS
 * @param host the requested host and optional port, as in a URL
 * @param query the query parameters of the URL
 */
public record WebClient(ConnectionPeer peer, boolean isSecured, String host, WebQuery query)
        implements TransportSecurity {

    public WebClient(InetSocketAddress address, boolean isSecured, String host) {
        this(ConnectionPeer.direct(address), isSecured, host, WebQuery.NONE);
    }

    @Override
    public @Nullable String serverName() {
        return null;
    }

    @Override
    public SaslChannel sasl(boolean plainAllowed) {
        return new SaslChannel(
                isSecured,
                plainAllowed,
                ChannelBindings.NONE,
                List.of(),
                peer.client().getAddress(),
                query.token());
    }

    @Override
    public boolean canStartTls() {
        return false;
    }

    @Override
    public boolean startTls(@Nullable String domain) {
        throw new IllegalStateException("STARTTLS is not possible over HTTP");
    }

    /** Returns the URL of the same service on another host. A port in {@code other} is an XMPP port and is ignored. */
    public String redirectUrl(String scheme, String other, String path) {
        return scheme + (isSecured ? "s" : "") + "://" + other.substring(0, end(other)) + host.substring(end(host))
                + path;
    }

    /** Returns the index of the colon before the port, or the length if there is no port. */
    private static int end(String host) {
        int colon = host.lastIndexOf(':');
        return colon > host.lastIndexOf(']') ? colon : host.length();
    }
}
