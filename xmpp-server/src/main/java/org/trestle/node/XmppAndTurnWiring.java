package org.trestle.node;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.certificates.DomainCertificateRenewer;
import org.trestle.admin.certificates.NodeCertificates;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.web.pages.BrowserFailoverHosts;
import org.trestle.base.address.IpNetwork;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.cluster.transport.TlsCredential;
import org.trestle.feature.edge.admin.EdgeService;
import org.trestle.feature.reachability.ExternalTrafficTracker;
import org.trestle.feature.turn.ClusterRelayRegistry;
import org.trestle.feature.turn.ReplicatedTurnCredentialStore;
import org.trestle.feature.turn.TurnMeters;
import org.trestle.feature.turn.TurnSecrets;
import org.trestle.feature.turn.TurnService;
import org.trestle.feature.turn.external.ExternalTurnServerStore;
import org.trestle.net.ServerIdentity;
import org.trestle.net.TlsTicketKeys;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.admission.HandshakeLimits;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.operations.certificates.acme.AcmeChallengeStore;
import org.trestle.operations.certificates.acme.AcmeDnsNameSelector;
import org.trestle.operations.certificates.acme.AcmeIssuer;
import org.trestle.operations.certificates.acme.AcmeRenewer;
import org.trestle.operations.certificates.acme.AcmeStore;
import org.trestle.operations.sessions.LoginJournal;
import org.trestle.operations.sessions.SessionQuery;
import org.trestle.operations.sessions.UnresponsiveNodeSessionLister;
import org.trestle.operations.sessions.UserLog;
import org.trestle.operations.xmpp.ClientReadiness;
import org.trestle.operations.xmpp.LoginMechanisms;
import org.trestle.operations.xmpp.TlsTicketKeyExchange;
import org.trestle.operations.xmpp.XmppServerReconfigurer;
import org.trestle.operations.xmpp.XmppService;
import org.trestle.operations.xmpp.XmppSettingsFactory;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.MemberCertificateSelector;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.process.ReverseOrderCloser;
import org.trestle.runtime.settings.LocalNodeSettingsManager;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.server.XmppServer;
import org.trestle.xmpp.policy.ServiceAccountIpAddressStore;

/** Builds a node's services, XMPP and the TURN relay, and their certificates. */
final class XmppAndTurnWiring {
    final LocalNodeSettingsManager changes;
    final DnsResolver resolver;
    final AcmeChallengeStore challenges;
    final NodeCertificates keys;
    final ClusterRelayRegistry relays;
    final TurnService turn;
    final ExecutorService queryExecutor;
    final UserLog userLog;
    final LoginJournal journal;
    final ExternalTrafficTracker outsideTraffic;
    final ExternalTurnServerStore externalRelays;
    final XmppSettingsFactory xmppSettings;
    final TlsTicketKeys tickets;
    final ConcurrentHandshakeLimiter gate;

    final XmppService service;
    final ClientReadiness readiness;
    final XmppServerReconfigurer xmpp;
    final SessionQuery sessions;
    final DomainCertificateRenewer domainFiles;
    final AcmeRenewer acme;
    final EdgeService edges;
    final BrowserFailoverHosts failoverHosts;

    XmppAndTurnWiring(
            NodeOptions options,
            NodeRuntime runtime,
            NodeAuthentication access,
            NodeHooks hooks,
            ReverseOrderCloser started)
            throws IOException, PkiException, ConsoleException {
        NodeConfig config = options.node();
        ClusterNode cluster = runtime.cluster;
        Timers timers = runtime.timers;
        ClusterWideSettingsStore settings = runtime.settings;
        changes = new LocalNodeSettingsManager(config.data(), runtime.state, runtime.files::remove, runtime.metrics);
        resolver = options.isDevelopment()
                ? DnsResolver.withoutServers()
                : new DnsResolver(() -> changes.current().dns());
        AcmeStore issued = new AcmeStore(cluster.tables());
        challenges = new AcmeChallengeStore(cluster.tables(), timers::now);
        AcmeDnsNameSelector acmeNames = new AcmeDnsNameSelector(
                options.acme(), cluster, settings, Capability.serverDomainsOf(Capabilities.declarations()));
        keys = new NodeCertificates(
                config,
                runtime.files,
                settings,
                runtime.state,
                new AcmeIssuer(options.acme(), issued, acmeNames),
                timers::now,
                timers::confirmedNow);
        keys.keys().reserveNames(new MemberCertificateSelector(cluster::identity)::select);
        cluster.services(() -> {
            ServerIdentity own = keys.own();
            return new TlsCredential(own.key(), own.chain());
        });
        ReplicatedTurnCredentialStore turnTables = new ReplicatedTurnCredentialStore(cluster.tables(), runtime.random);
        relays = new ClusterRelayRegistry(cluster, turnTables, timers, runtime.metrics);
        turn = new TurnService(new TurnService.Dependencies(
                config,
                options.turn(),
                options.ssh().port(),
                cluster,
                turnTables,
                relays,
                runtime.files,
                keys::own,
                changes,
                resolver::addresses,
                runtime.network,
                timers));
        keys.onReload(turn::refresh);
        started.add("turn meters", new TurnMeters(turn, runtime.metrics));
        queryExecutor = LoginMechanisms.newQueryExecutor();
        started.add("session queries", queryExecutor::shutdownNow);
        userLog = new UserLog(config.data(), cluster, timers, runtime.metrics);
        started.add("user log", userLog);
        journal = new LoginJournal(queryExecutor, () -> timers.now().toEpochMilli(), userLog);
        outsideTraffic = new ExternalTrafficTracker(options.reachability(), timers::nanos);
        externalRelays = new ExternalTurnServerStore(cluster.tables(), resolver::addresses);
        hooks.addSecrets(new TurnSecrets(turnTables, options.turn(), externalRelays));
        edges = new EdgeService(new EdgeService.Dependencies(
                config.node().name(),
                options.cluster().placement().site(),
                cluster,
                settings,
                changes,
                keys,
                turnTables,
                runtime.loops,
                timers,
                runtime.metrics,
                runtime.random));
        // The links to the edges close after XMPP has stopped, so that clients that connect through an edge can be
        // handed
        // over to other nodes like direct clients.
        started.add("edge links", edges);
        failoverHosts = new BrowserFailoverHosts(relays::otherNodes, edges.store()::names);
        xmppSettings = new XmppSettingsFactory(
                config,
                options.xmpp(),
                keys.keys(),
                access.authorities,
                edges.relays(relays, externalRelays),
                outsideTraffic.observing(journal),
                ConnectionResourceBudgets.ofNode(runtime.metrics));
        tickets = new TlsTicketKeys(timers::nanos);
        xmppSettings.shareTickets(tickets, keys::presentedCertificates);
        keys.onReload(tickets::refresh);
        started.add("TLS ticket keys", new TlsTicketKeyExchange(cluster, tickets, timers));
        ServiceAccountIpAddressStore infrastructure = new ServiceAccountIpAddressStore(cluster.tables());
        started.add("reserved addresses", infrastructure);
        List<IpNetwork> reserved = options.xmpp().limits().reservedNetworks();
        gate = new ConcurrentHandshakeLimiter(
                HandshakeLimits.ofThisNode(),
                infrastructure.or(
                        peer -> !reserved.isEmpty() && reserved.stream().anyMatch(network -> network.contains(peer))),
                timers::nanos,
                runtime.metrics);
        started.add("slow start", cluster.onServing(serving -> {
            if (serving) {
                gate.startSlowly(() -> otherNodesAreUp(cluster.status()));
            }
        }));
        service = new XmppService(
                config,
                listening -> XmppServer.open(
                        xmppSettings.settings(listening).withGate(gate),
                        Capability.featuresOf(Capabilities.declarations(), hooks.parts()),
                        cluster,
                        runtime.store,
                        access.mechanisms.get(),
                        access.accounts,
                        access.callBridges,
                        runtime.loops,
                        timers,
                        runtime.metrics));
        xmpp = new XmppServerReconfigurer(
                new XmppServerReconfigurer.Dependencies(options.xmpp(), cluster, settings, keys, service, changes));
        readiness = new ClientReadiness(cluster, xmpp, settings);
        runtime.network.onPoll(xmpp::followAddresses);
        // A self-signed certificate must name an address that arrives late, before a call bridge pins it.
        AtomicBoolean awaitsAddress =
                new AtomicBoolean(!config.node().address().choice().usable());
        runtime.network.onPoll(network -> {
            if (config.node().address().choice().usable() && awaitsAddress.getAndSet(false)) {
                changes.submit(xmpp::renew);
            }
        });
        UnresponsiveNodeSessionLister entries =
                new UnresponsiveNodeSessionLister(cluster.directory(), access.accounts, access.callBridges, settings);
        sessions = new SessionQuery(cluster, entries, service::online, journal, queryExecutor);
        domainFiles =
                new DomainCertificateRenewer(settings, CertificateValidator.of(config), timers::now, runtime.metrics);
        acme = new AcmeRenewer(
                new AcmeRenewer.Dependencies(
                        options.acme(),
                        cluster,
                        acmeNames,
                        issued,
                        challenges,
                        CertificateValidator.of(config),
                        config.listen().shared() != 0,
                        () -> changes.current().certificate() == null
                                && config.tls().key() == null,
                        () -> changes.submit(xmpp::renew),
                        timers::now),
                runtime.metrics);
        acme.addNames(edges.store()::namesWithoutCertificate);
        started.add("ACME client", acme);
    }

    private static boolean otherNodesAreUp(ClusterStatus status) {
        return status.voters() > 1 && status.votersUp() == status.voters();
    }
}
