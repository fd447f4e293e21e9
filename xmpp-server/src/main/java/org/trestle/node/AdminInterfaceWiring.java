package org.trestle.node;

import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.ssh.SshCommands;
import org.trestle.admin.ssh.SshListenerStatus;
import org.trestle.admin.ssh.SshService;
import org.trestle.admin.ssh.TabCompletionValueProvider;
import org.trestle.admin.web.api.AdminApi;
import org.trestle.admin.web.login.AdminAccounts;
import org.trestle.admin.web.login.AdminAuthenticator;
import org.trestle.admin.web.login.SingleSignOn;
import org.trestle.auth.accounts.SshAccessStore;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.feature.apiv1.ApiV1OpenApiWriter;
import org.trestle.feature.apiv1.ApiV1Route;
import org.trestle.feature.calls.admin.CallsCapability;
import org.trestle.feature.calls.live.ParticipantControl;
import org.trestle.feature.edge.admin.EdgeService;
import org.trestle.feature.edge.serve.EdgeTunnelSubsystem;
import org.trestle.feature.edge.serve.TunnelledClientDispatcher;
import org.trestle.feature.federation.admin.FederationSharedPortProtocol;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPortProtocol;
import org.trestle.operations.certificates.acme.HttpChallengeRoute;
import org.trestle.operations.certificates.acme.TlsAlpnChallengeService;
import org.trestle.operations.sharedport.SharedPortSubsystem;
import org.trestle.operations.web.InterfaceCapability;
import org.trestle.operations.web.PublicHttpServers;
import org.trestle.operations.web.WebServerSubsystem;
import org.trestle.operations.web.WebService;
import org.trestle.operations.xmpp.XmppSharedPortProtocol;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.CommandCatalog;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.ports.NodePublicHostnameStore;
import org.trestle.runtime.shell.ConsoleException;

/** Builds the interfaces through which other hosts reach a node's commands and routes: HTTPS, the edge tunnels, the shared port and SSH. */
final class AdminInterfaceWiring {
    private final NodeOptions options;
    private final NodeConfig config;
    private final NodeRuntime runtime;
    private final ClusterNode cluster;
    private final NodeAuthentication access;
    private final XmppAndTurnWiring services;
    private final NodeMonitoring monitoring;
    private final NodeContext node;
    private final SshAccessStore sshAccess;
    private final SshListenerStatus sshEndpoint;
    private List<HttpRoute> routes = List.of();

    AdminInterfaceWiring(
            NodeOptions options,
            NodeRuntime runtime,
            NodeAuthentication access,
            XmppAndTurnWiring services,
            NodeMonitoring monitoring,
            NodeContext node) {
        this.options = options;
        this.config = options.node();
        this.runtime = runtime;
        this.cluster = runtime.cluster;
        this.access = access;
        this.services = services;
        this.monitoring = monitoring;
        this.node = node;
        this.sshAccess = new SshAccessStore(cluster.tables());
        this.sshEndpoint = new SshListenerStatus(options.ssh(), config.data());
    }

    SshCommands.Dependencies forSsh() {
        return new SshCommands.Dependencies(cluster, access.operators, sshAccess, sshEndpoint);
    }

    /** Builds the interfaces. They serve the commands, routes and protocols that have been added before. */
    InterfaceCapability.Parts interfaces() throws ConsoleException {
        CommandCatalog commands = node.hooks().commands();
        new NodePublicHostnameStore(cluster).publish(config.node().publicName(), runtime.timers);
        WebService.Dependencies webDependencies = webDependencies(commands);
        WebService web = new WebService(webDependencies);
        routes = web.server().routes();
        monitoring.reachability.observe(web.server());

        return new InterfaceCapability.Parts(List.of(
                new WebServerSubsystem(web),
                edgeTunnels(webDependencies),
                sharedPort(web),
                ssh(new CommandDispatcher(commands))));
    }

    /** Returns the routes of the HTTPS server, once it is installed. */
    List<HttpRoute> routes() {
        return routes;
    }

    private WebService.Dependencies webDependencies(CommandCatalog commands) {
        AdminAuthenticator administrators = new AdminAuthenticator(
                new AdminAuthenticator.Dependencies(
                        cluster.tables(),
                        cluster::serving,
                        access.mechanisms.get(),
                        new AdminAccounts(access.accounts, access.operators, access.passwords),
                        node::primaryDomain,
                        services.journal,
                        runtime.timers::now),
                node.hooks().parts().findOr(SingleSignOn.class, SingleSignOn.NONE));
        return new WebService.Dependencies(
                config,
                options.web(),
                runtime.loops,
                services.xmppSettings.buffers(),
                services.keys.keys(),
                services.tickets,
                runtime.metrics,
                monitoring.scraper,
                cluster,
                services.readiness,
                services.service,
                options.xmpp().limits(),
                administrators,
                commands,
                List.of(apiV1(administrators)),
                services.relays,
                monitoring.reachability.route(administrators),
                services.failoverHosts,
                new HttpChallengeRoute(services.challenges),
                node.hooks().routes(),
                node.hooks().httpsProtocols(),
                runtime.pages,
                services.gate);
    }

    private AdminApi apiV1(AdminAuthenticator administrators) {
        ApiV1Route.Parts parts = new ApiV1Route.Parts(
                cluster,
                runtime.settings,
                access.callBridges,
                services.externalRelays,
                monitoring.allAlarms,
                CallsCapability.stores(node),
                new ParticipantControl(CallsCapability.stores(node).calls(), runtime.timers, services.service::sendIq),
                runtime.timers::now);
        return new AdminApi(
                executor -> new ApiV1Route(parts, administrators, executor), ApiV1OpenApiWriter::writePaths);
    }

    private Subsystem edgeTunnels(WebService.Dependencies web) throws ConsoleException {
        EdgeService edges = services.edges;
        PublicHttpServers http = new PublicHttpServers(web, edges.certificates().keys(), edges::httpsPort);
        TunnelledClientDispatcher ports = new TunnelledClientDispatcher(
                new TunnelledClientDispatcher.Services(
                        new XmppSharedPortProtocol(services.xmppSettings::clientTls, services.service::adopt),
                        http.secure(),
                        http.plain(),
                        acmeChallenges(),
                        node.hooks().httpsProtocols(),
                        Stream.<SharedPortProtocol>ofNullable(
                                        node.hooks().parts().find(FederationSharedPortProtocol.class))
                                .toList()),
                services.readiness::acceptsConnections,
                detectionLimits(),
                services.xmppSettings.buffers());
        return new EdgeTunnelSubsystem(edges.links(), edges.certificates(), ports, http::close);
    }

    private SharedPortProtocol acmeChallenges() throws ConsoleException {
        try {
            return new TlsAlpnChallengeService(services.challenges);
        } catch (SSLException unusable) {
            throw new ConsoleException("cannot initialize TLS for ACME challenges: " + unusable.getMessage(), unusable);
        }
    }

    private Subsystem sharedPort(WebService web) {
        return new SharedPortSubsystem(new SharedPortSubsystem.Dependencies(
                config.listen(),
                options.web()
                        .balancers()
                        .rules(options.turn().proxies(), options.web().proxies()),
                detectionLimits(),
                runtime.loops,
                services.service,
                services.turn,
                web.server(),
                node.hooks().httpsProtocols(),
                services.xmppSettings,
                services.keys,
                services.challenges,
                runtime.metrics));
    }

    private ProtocolDetectionLimits detectionLimits() {
        ProtocolDetectionLimits defaults = ProtocolDetectionLimits.DEFAULT;
        return new ProtocolDetectionLimits(
                defaults.undecided(),
                options.xmpp().limits().unauthenticatedPerAddress(),
                defaults.decision(),
                services.gate);
    }

    private Subsystem ssh(CommandDispatcher commands) {
        return new SshService(
                new SshService.Dependencies(
                        config,
                        cluster,
                        sshEndpoint,
                        access.mechanisms.get(),
                        access.operators,
                        sshAccess,
                        services.journal,
                        commands,
                        runtime.files,
                        new TabCompletionValueProvider(
                                cluster, access.operators, access.callBridges, runtime.settings, runtime.files)),
                runtime.metrics);
    }
}
