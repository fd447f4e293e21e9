package org.trestle.server;

import io.netty.handler.ssl.SslContext;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.xmpp.endpoint.FederationService;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.c2s.ClientSettings;
import org.trestle.xmpp.stream.component.ComponentSettings;

/**
 * The settings of a node's XMPP server.
 *
 * @param clients the addresses to listen on for clients; port 0 selects a free port
 * @param components the addresses to listen on for components; port 0 selects a free port
 * @param clientTls called for each client connection, so that a new certificate needs no restart
 * @param componentTls the same for component connections
 * @param domains the configured domains, in addition to those in the replicated state
 * @param limits the limits of one session or component
 * @param services the external services, such as TURN relays (XEP-0215)
 * @param logins the listener for logins
 * @param version the software version that is reported to clients (XEP-0092)
 * @param federation null for a server that cannot federate
 */
public record XmppSettings(
        List<InetSocketAddress> clients,
        List<InetSocketAddress> components,
        ClientSettings client,
        ComponentSettings component,
        Supplier<SslContext> clientTls,
        Supplier<SslContext> componentTls,
        Supplier<? extends Collection<String>> domains,
        SessionLimits limits,
        ExtDiscoServiceProvider services,
        LoginListener logins,
        String version,
        FederationService.@Nullable Factory federation) {

    public XmppSettings {
        clients = List.copyOf(clients);
        components = List.copyOf(components);
    }

    /**
     * Returns a copy of these settings with the given {@link ConcurrentHandshakeLimiter}, which limits the handshakes on all ports
     * of the node.
     */
    public XmppSettings withGate(ConcurrentHandshakeLimiter gate) {
        ClientSettings gated = new ClientSettings(
                client.tlsRequired(), client.saslAttempts(), client.limits(), gate, client.proxies());
        return new XmppSettings(
                clients,
                components,
                gated,
                component,
                clientTls,
                componentTls,
                domains,
                limits,
                services,
                logins,
                version,
                federation);
    }
}
