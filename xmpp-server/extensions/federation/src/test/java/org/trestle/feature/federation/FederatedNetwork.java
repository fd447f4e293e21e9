package org.trestle.feature.federation;

import static org.trestle.server.TestCluster.await;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability;
import org.trestle.base.address.IpNetwork;
import org.trestle.base.time.SystemTimers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.pki.PemText;
import org.trestle.feature.federation.connect.RemoteServerDialer;
import org.trestle.feature.federation.link.LinkConnector;
import org.trestle.feature.federation.policy.FederationMode;
import org.trestle.feature.federation.policy.FederationStore;
import org.trestle.feature.federation.stream.FederationTls;
import org.trestle.feature.federation.stream.ServerStreamElements;
import org.trestle.feature.support.TestCapabilities;
import org.trestle.net.Dialer;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.ServerIdentity;
import org.trestle.net.ServerTls;
import org.trestle.net.SniKeyManager;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.runtime.pki.TestCa;
import org.trestle.runtime.pki.TestCa.CertificateSpec;
import org.trestle.server.RealServers;
import org.trestle.server.ServerInternals;
import org.trestle.server.TestCluster;
import org.trestle.server.TestNodeBus;
import org.trestle.server.Wire;
import org.trestle.server.XmppServer;
import org.trestle.server.XmppSettings;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.StreamLimits;
import org.trestle.xmpp.stream.c2s.ClientSettings;
import org.trestle.xmpp.stream.component.ComponentSettings;

/**
 * Several complete clusters in one process that federate over loopback sockets, with a private CA. This object is their DNS.
 * Clients connect with {@link Site#client}.
 */
public final class FederatedNetwork implements RemoteServerDialer, AutoCloseable {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    final TestCa ca = TestCa.root("Federation Test CA");

    /** The addresses to which a server has tried to connect. */
    final List<InetSocketAddress> attempts = new CopyOnWriteArrayList<>();

    /** The addresses of hosts that are not sites. Nothing ever connects to them. */
    final Map<String, List<InetAddress>> hosts = new ConcurrentHashMap<>();

    /** Further domains whose DNS records point to a site. */
    public final Map<String, Site> aliases = new ConcurrentHashMap<>();

    /** The connections that servers have opened, oldest first. */
    final List<Channel> connections = new CopyOnWriteArrayList<>();

    /** The number of further attempts to connect to a site that are refused. */
    final AtomicInteger refusals = new AtomicInteger();

    volatile boolean directTls;

    /** Connects the links of the sites that are started from now on. */
    LinkConnector connector = LinkConnector.NETWORK;

    private final EventLoopGroup loops = NettyTransportSelector.group(2, "federation-test");
    private final Map<String, Site> sites = new ConcurrentHashMap<>();

    private final List<Capability<?>> capabilities;

    public FederatedNetwork() throws Exception {
        this(TestCapabilities.ALL);
    }

    public FederatedNetwork(List<Capability<?>> capabilities) throws Exception {
        this.capabilities = capabilities;
    }

    /** Returns the specification of a valid certificate for a domain and its room service. */
    static CertificateSpec certificateFor(String domain) {
        return new CertificateSpec("CN=" + domain, domain, "conference." + domain);
    }

    ServerIdentity identity(CertificateSpec spec) throws Exception {
        TestCa.Issued issued = ca.issue(spec);
        PrivateKey key = KeyFactory.getInstance("EC")
                .generatePrivate(
                        new PKCS8EncodedKeySpec(issued.key().getPrivate().getEncoded()));
        return new ServerIdentity(key, List.of(issued.certificate()), "test.key", "test.crt", null);
    }

    /** Starts a cluster in open mode with a valid certificate. */
    public Site site(String domain, int nodes) throws Exception {
        return site(domain, nodes, certificateFor(domain));
    }

    public Site site(String domain, int nodes, CertificateSpec certificate) throws Exception {
        Site site = new Site(domain, nodes, identity(certificate));
        sites.put(domain, site);
        return site;
    }

    @Override
    public CompletionStage<List<Target>> targets(String domain) {
        Site site = aliases.getOrDefault(domain, sites.get(domain.replaceFirst("^(conference|pubsub|sms)\\.", "")));
        return CompletableFuture.completedFuture(
                site == null
                        ? List.of(new Target(domain, 5269, false))
                        : site.ports.stream()
                                .map(port -> new Target("localhost", port, directTls))
                                .toList());
    }

    @Override
    public CompletionStage<List<InetAddress>> addresses(String host) {
        return CompletableFuture.completedFuture(
                host.equals("localhost") ? List.of(LOOPBACK) : hosts.getOrDefault(host, List.of()));
    }

    @Override
    public CompletionStage<Channel> connect(InetSocketAddress address, boolean throughEdge, EventLoop loop) {
        attempts.add(address);
        boolean isSite = address.getAddress().equals(LOOPBACK)
                && sites.values().stream().anyMatch(site -> site.ports.contains(address.getPort()));
        return isSite && refusals.getAndUpdate(left -> Math.max(0, left - 1)) == 0
                ? Dialer.connect(address, loop, Duration.ofSeconds(30)).thenApply(channel -> {
                    connections.add(channel);
                    return channel;
                })
                : CompletableFuture.failedFuture(new IOException("Connection refused"));
    }

    @Override
    public void close() throws Exception {
        List<CompletionStage<Void>> closing = new ArrayList<>();
        for (Site site : sites.values()) {
            site.cluster.nodes.forEach(node -> node.serve(false)); // There is then nothing to hand over.
            site.servers.forEach(server -> closing.add(server.close()));
        }
        for (CompletionStage<Void> each : closing) {
            await(each);
        }
        for (Site site : sites.values()) {
            site.cluster.close();
            site.cluster.nodes.forEach(TestNodeBus::releaseUnacknowledged);
        }
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** One cluster. Other servers connect to its first node that is running. */
    public final class Site {
        public final String domain;
        public final TestCluster cluster;
        public final List<XmppServer> servers = new ArrayList<>();
        final List<Integer> ports = new CopyOnWriteArrayList<>();
        final FederationStore settings;

        /** What {@code xmpp refusals} would show, as the sender and the description. */
        public final List<String> refusals = new CopyOnWriteArrayList<>();

        private final LoginListener journal = new LoginListener() {
            @Override
            public void refused(InetSocketAddress peer, @Nullable String address, String cause, String description) {
                refusals.add(address + " " + description);
            }

            @Override
            public void stanzaRefused(InetSocketAddress peer, @Nullable String sender, String description) {
                refusals.add(sender + " " + description);
            }

            @Override
            public void admitted(InetSocketAddress peer, String address, boolean secured) {}
        };

        private Site(String domain, int nodes, ServerIdentity identity) throws Exception {
            this.domain = domain;
            this.cluster = new TestCluster(nodes, SessionLimits.DEFAULT, new TestCapabilities(capabilities));
            cluster.serverLoops.add(loops);
            cluster.withReplication();
            this.settings = new FederationStore(cluster.node(nodes - 1).tables);
            await(cluster.node(0)
                    .tables
                    .commit(Change.of()
                            .put(LocalDomains.TABLE, domain, new byte[0])
                            .build()));
            await(settings.setAuthority(
                    "test", new String(PemText.write(ca.certificate()), StandardCharsets.US_ASCII)));
            await(settings.setNetworks(List.of(IpNetwork.of("127.0.0.1/32"))));
            await(settings.setMode(FederationMode.OPEN));
            for (TestCluster.Node node : cluster.nodes) {
                // A second core would take the server's sessions for ended ones, and deliver their messages again.
                node.internals().close("a complete server replaces this core", false);
                node.internals().closeRouter(false);
                servers.add(open(node, identity));
                ports.add(status(servers.size() - 1).listening().get(0).getPort());
            }
        }

        private XmppServer open(TestCluster.Node node, ServerIdentity identity) throws Exception {
            List<InetSocketAddress> anyPort = List.of(new InetSocketAddress(LOOPBACK, 0));
            FederationTls tls = new FederationTls(new SniKeyManager(identity), ServerTls.Provider.AUTO);
            XmppSettings xmpp = new XmppSettings(
                    anyPort,
                    anyPort,
                    new ClientSettings(
                            false,
                            3,
                            StreamLimits.DEFAULT,
                            ConcurrentHandshakeLimiter.unlimited(),
                            ProxyProtocol.none()),
                    ComponentSettings.DEFAULT,
                    tls::serverContext,
                    tls::serverContext,
                    Set::of,
                    SessionLimits.DEFAULT,
                    ExtDiscoServiceProvider.NONE,
                    journal,
                    "test",
                    new FederationSettings(
                            anyPort,
                            tls,
                            FederatedNetwork.this,
                            ConnectionResourceBudgets.standalone(),
                            ProxyProtocol.none(),
                            connector,
                            new SecureRandom()));
            return await(XmppServer.open(
                    xmpp,
                    new TestCapabilities(capabilities).create(),
                    node,
                    node.store,
                    new RealServers.AcceptAllMechanisms(),
                    node.accounts,
                    node.callBridges,
                    loops,
                    new SystemTimers(loops.next()),
                    node.registry));
        }

        Federation federation(int node) {
            return (Federation) Objects.requireNonNull(servers.get(node).federation());
        }

        FederationStatus status(int node) throws Exception {
            return await(federation(node).status());
        }

        /** Binds the resource {@code r} of a user, who needs no account for that. */
        public Wire client(int node, String user) throws IOException {
            Wire wire = Wire.authenticated(ServerInternals.clientAddress(servers.get(node)), domain, user, "");
            wire.send(
                            "<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>r</resource></bind></iq>")
                    .until("/r</jid>.*</iq>");
            return wire;
        }

        /** Like {@link #client}, and sends initial presence. */
        public Wire available(int node, String user) throws IOException {
            Wire wire = client(node, user);
            wire.send("<presence/>").until("<presence[^>]*>");
            return wire;
        }

        /** Connects with direct TLS, and presents a valid certificate for the remote domain. */
        Wire encryptedServer(int node, String remote) throws Exception {
            ServerIdentity identity = identity(certificateFor(remote));
            KeyStore store = KeyStore.getInstance("JKS");
            store.load(null, null);
            store.setKeyEntry(
                    "own", identity.key(), new char[0], identity.chain().toArray(X509Certificate[]::new));
            store.setCertificateEntry("ca", ca.certificate());
            KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
            keys.init(store, new char[0]);
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
            return new Wire(context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), ports.get(node)));
        }

        Wire authenticatedServer(int node, String remote, String beforeAuthentication) throws Exception {
            Wire wire = encryptedServer(node, remote);
            wire.send(ServerStreamElements.header(remote, domain, null)).until("EXTERNAL.*</stream:features>");
            wire.send(beforeAuthentication
                            + "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='EXTERNAL'>=</auth>")
                    .until("<success[^>]*>");
            wire.send(ServerStreamElements.header(remote, domain, null)).until("</stream:features>");
            return wire;
        }

        /** Crashes a node and declares it lost. */
        void lose(int node) throws Exception {
            crash(node);
            cluster.declareLost(cluster.node(node));
        }

        /** Crashes a node, but does not declare it lost. */
        void crash(int node) throws Exception {
            cluster.nodes.forEach(each -> each.returnsOnRequest = true);
            cluster.node(node).serve(false);
            status(node); // The node has closed its connections when it answers.
            cluster.kill(cluster.node(node));
        }

        double counted(String event) {
            return cluster.nodes.stream()
                    .mapToDouble(node -> node.counted("federation.events", "event", event))
                    .sum();
        }
    }
}
