package org.trestle.operations.xmpp;

import io.netty.handler.ssl.SslContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.net.PortTlsContextSupplier;
import org.trestle.net.SniKeyManager;
import org.trestle.net.TlsTicketKeys;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.protocol.xml.XmlLimits;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.shell.BuildInfo;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.server.XmppSettings;
import org.trestle.xmpp.endpoint.FederationService;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.policy.SessionCapacity;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.StreamLimits;
import org.trestle.xmpp.stream.c2s.ClientSettings;
import org.trestle.xmpp.stream.component.ComponentSettings;
import org.trestle.xmpp.stream.transport.tcp.XmppTls;

/** Converts the node's configuration to the settings of the XMPP server. */
public final class XmppSettingsFactory {
    private static final Logger log = LoggerFactory.getLogger(XmppSettingsFactory.class);

    private final NodeConfig node;
    private final XmppConfig config;
    private final ExtDiscoServiceProvider services;
    private final LoginListener logins;
    private final ConnectionResourceBudgets buffers;
    private final boolean acceptsClientCertificates;
    private final PortTlsContextSupplier clients;
    private final PortTlsContextSupplier components;
    private volatile Function<ListenAddresses, ? extends FederationService.@Nullable Factory> federation =
            listening -> null;

    /**
     * Creates the TLS contexts. The keys may be replaced later, because each handshake looks them up.
     *
     * @param authorities the CAs that are trusted for client certificates
     * @param logins the listener for logins
     */
    public XmppSettingsFactory(
            NodeConfig node,
            XmppConfig config,
            SniKeyManager keys,
            List<X509Certificate> authorities,
            ExtDiscoServiceProvider services,
            LoginListener logins,
            ConnectionResourceBudgets buffers)
            throws ConsoleException {
        this.node = node;
        this.config = config;
        this.services = services;
        this.logins = logins;
        this.buffers = buffers;
        this.acceptsClientCertificates = !authorities.isEmpty();
        try {
            this.clients = new PortTlsContextSupplier(
                    keys, node.tlsProvider(), provider -> XmppTls.forClients(keys, authorities, provider));
            this.components = new PortTlsContextSupplier(
                    keys, node.tlsProvider(), provider -> XmppTls.forComponents(keys, provider));
            log.info("TLS provider: {}", node.tlsProvider().description());
        } catch (SSLException unusable) {
            throw new ConsoleException(
                    "cannot initialize TLS: " + unusable.getMessage() + " (trestle.tls.provider)", unusable);
        }
    }

    /**
     * Lets clients resume their TLS sessions on the nodes that present the same certificates. On a resumed connection, a client
     * computes the channel binding {@code tls-server-end-point} from the certificate of its first connection. Tickets stay on this
     * node if clients may authenticate with certificates, because a ticket then stands for the client's private key.
     *
     * @param certificates identifies the certificates that this node presents for its domains
     */
    public void shareTickets(TlsTicketKeys tickets, Supplier<String> certificates) {
        String audience = acceptsClientCertificates ? UUID.randomUUID().toString() : XmppTls.ALPN_CLIENT;
        tickets.install(clients.preferred(), () -> audience + " " + certificates.get());
    }

    /** Returns the memory limits for network buffers, which XMPP shares with the node's other ports. */
    public ConnectionResourceBudgets buffers() {
        return buffers;
    }

    /** Returns the TLS context for clients. */
    public SslContext clientTls() {
        return clients.get();
    }

    /** Lets the XMPP servers that start from now on federate, with settings that depend on their listen addresses. */
    public void federateWith(Function<ListenAddresses, ? extends FederationService.@Nullable Factory> settings) {
        federation = settings;
    }

    public XmppSettings settings(ListenAddresses listening) {
        XmppConfig.Limits limits = config.limits();
        boolean loopbackOnly = listening.addresses().stream().allMatch(InetAddress::isLoopbackAddress);
        return new XmppSettings(
                at(listening, node.listen().client()),
                at(listening, node.listen().component()),
                new ClientSettings(
                        !(config.clients().plainOnLoopback() && loopbackOnly),
                        ClientSettings.DEFAULT.saslAttempts(),
                        streams(limits.clients()),
                        ConcurrentHandshakeLimiter.unlimited(),
                        config.clientProxies().rules()),
                new ComponentSettings(
                        config.plainNetworks(),
                        streams(limits.components()),
                        config.componentProxies().rules(),
                        node.listen().client()),
                clients,
                components,
                List::of,
                sessions().withCapacity(SessionCapacity.ofThisNode(limits.anonymousSessionsPerAddress())),
                services,
                logins,
                BuildInfo.CURRENT.version(),
                federation.apply(listening));
    }

    private static List<InetSocketAddress> at(ListenAddresses listening, int port) {
        return listening.addresses().stream()
                .map(address -> new InetSocketAddress(address, port))
                .toList();
    }

    private StreamLimits streams(int connections) {
        XmppConfig.Limits limits = config.limits();
        XmlLimits before = XmlLimits.BEFORE_AUTHENTICATION;
        XmlLimits after = XmlLimits.AFTER_AUTHENTICATION;
        StreamLimits defaults = StreamLimits.DEFAULT;
        return new StreamLimits(
                before.withMaxBytes(limits.unauthenticated()),
                new XmlLimits(
                        limits.stanza(),
                        limits.depth(),
                        limits.attributes(),
                        after.maxNameBytes(),
                        limits.namespaces(),
                        limits.names()),
                connections,
                limits.unauthenticatedPerAddress(),
                defaults.tlsHandshake(),
                limits.authentication(),
                defaults.closing(),
                defaults.writeLowWater(),
                defaults.writeHighWater(),
                defaults.maxWaiting(),
                buffers);
    }

    private SessionLimits sessions() {
        SessionLimits defaults = SessionLimits.DEFAULT;
        return new SessionLimits(
                config.limits().sessionsPerUser(),
                defaults.maxDirected(),
                defaults.maxExcessBytes(),
                defaults.maxTrackedPresences(),
                defaults.maxPause(),
                defaults.slowReaderTimeout(),
                defaults.idleTimeout(),
                defaults.pingTimeout(),
                StreamManagementLimits.DEFAULT,
                MemoryLimits.DEFAULT,
                SessionCapacity.DEFAULT);
    }
}
