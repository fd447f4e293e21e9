package org.trestle.server;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeParts;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.sasl.SaslConnectionProperties;
import org.trestle.auth.sasl.SaslExchange;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.sasl.SaslOffer;
import org.trestle.auth.sasl.SaslStep;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.deploy.simulation.loader.CallPatches;
import org.trestle.feature.chat.ChatCapability;
import org.trestle.feature.connector.ProgramReportFeature;
import org.trestle.feature.federation.Federation;
import org.trestle.feature.federation.FederationSettings;
import org.trestle.feature.federation.connect.RemoteServerDialer;
import org.trestle.feature.federation.stream.FederationTls;
import org.trestle.feature.groups.GroupSections;
import org.trestle.feature.groups.GroupsCapability;
import org.trestle.feature.mam.ArchiveCapability;
import org.trestle.feature.muc.admin.RoomsCapability;
import org.trestle.feature.pubsub.admin.PubSubCapability;
import org.trestle.feature.roster.RosterCapability;
import org.trestle.feature.standard.XmppFeatureCatalog;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.admission.HandshakeLimits;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.store.Store;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.endpoint.admission.CommitAdmission;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.route.presence.PresenceBroadcaster;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.StreamLimits;
import org.trestle.xmpp.stream.c2s.ClientSettings;
import org.trestle.xmpp.stream.component.ComponentPortListener;
import org.trestle.xmpp.stream.component.ComponentSettings;
import org.trestle.xmpp.stream.transport.tcp.TcpXmppStreamAcceptor;

/** The real XMPP server without listening sockets. This is the simulation's only dependency on the server's assembly. */
public final class SimulatedServer {
    private final XmppServer server;
    private final Cluster cluster;
    private final ComponentSettings componentSettings;
    private @Nullable TcpXmppStreamAcceptor components;

    /** Starts the server. Must be called on one of {@code loops}. */
    public SimulatedServer(
            String domain,
            Cluster cluster,
            Store store,
            Accounts accounts,
            CallBridges callBridges,
            RemoteServerDialer dialer,
            EventLoopGroup loops,
            Timers timers,
            MeterRegistry registry) {
        this.cluster = cluster;
        ConnectionResourceBudgets buffers = ConnectionResourceBudgets.ofNode(registry);
        StreamLimits defaults = StreamLimits.DEFAULT;
        StreamLimits limits = new StreamLimits(
                defaults.beforeAuthentication(),
                defaults.afterAuthentication(),
                defaults.maxConnections(),
                defaults.maxUnauthenticatedPerPeer(),
                defaults.tlsHandshake(),
                defaults.authentication(),
                defaults.closing(),
                defaults.writeLowWater(),
                defaults.writeHighWater(),
                defaults.maxWaiting(),
                buffers);
        componentSettings = new ComponentSettings(List.of(), limits);
        ConcurrentHandshakeLimiter gate = new ConcurrentHandshakeLimiter(
                new HandshakeLimits(64, 8, 64, 64), any -> false, timers::nanos, registry);
        XmppSettings settings = new XmppSettings(
                List.of(),
                List.of(),
                new ClientSettings(false, 3, limits, gate, ProxyProtocol.none()),
                componentSettings,
                () -> null,
                () -> null,
                () -> List.of(domain),
                SessionLimits.DEFAULT,
                ExtDiscoServiceProvider.NONE,
                LoginListener.NONE,
                "simulated",
                new FederationSettings(
                        List.of(), new FederationTls(null, null), dialer, buffers, ProxyProtocol.none()));
        server = XmppServer.open(
                        settings,
                        Capability.featuresOf(
                                List.of(
                                        XmppFeatureCatalog.STANDARD,
                                        ChatCapability.DECLARATION,
                                        RosterCapability.DECLARATION,
                                        PubSubCapability.DECLARATION,
                                        ArchiveCapability.DECLARATION,
                                        RoomsCapability.declaration(GroupSections::ownAffiliations),
                                        GroupsCapability.DECLARATION,
                                        Capability.builder()
                                                .feature(ProgramReportFeature::new)
                                                .build()),
                                new NodeParts()),
                        cluster,
                        store,
                        new AnyPassword(),
                        accounts,
                        callBridges,
                        loops,
                        timers,
                        registry)
                .toCompletableFuture()
                .getNow(null);
    }

    /** Accepts the name of an account as the whole SASL response. */
    private static final class AnyPassword implements SaslMechanisms {
        @Override
        public SaslOffer offer(String domain, SaslConnectionProperties channel) {
            return new SaslOffer(domain, channel, List.of(), List.of("PLAIN"));
        }

        @Override
        public SaslExchange start(String mechanism, SaslOffer offer) {
            return name -> CompletableFuture.completedFuture(
                    new SaslStep.Success(new byte[0], new String(name, StandardCharsets.UTF_8)));
        }
    }

    public XmppServer server() {
        return server;
    }

    /** Returns the units of the commit window that are in flight or reserved, which no metric shows. */
    public long usedCommitWindow() {
        CommitAdmission commits = ((EndpointContext) CallPatches.field(server.core(), "context")).commits();
        return (long) (int) CallPatches.field(commits, "inFlight") + (int) CallPatches.field(commits, "reserved");
    }

    public void tickPresence(long times) {
        for (long i = 0; i < times; i++) {
            ((PresenceBroadcaster) server.core().router().broadcasts()).tick();
        }
    }

    public void acceptClient(Channel channel) {
        if (!server.adopt(channel, ConnectionPeer.of(channel))) {
            channel.close();
        }
    }

    public void acceptComponent(Channel channel) {
        if (!cluster.serving() || !server.core().drainer().acceptsComponents()) {
            channel.close();
            return;
        }
        if (components == null) {
            components = TcpXmppStreamAcceptor.withoutPort(
                    componentSettings.limits(),
                    () -> null,
                    ComponentPortListener.connections(
                            componentSettings, server.core().components()));
        }
        components.adopt(channel, ConnectionPeer.of(channel));
    }

    public void acceptServer(Channel channel) {
        channel.config().setAutoRead(false);
        ((Federation) server.federation())
                .adopt(channel, ConnectionPeer.of(channel))
                .thenRun(() -> channel.config().setAutoRead(true));
    }
}
