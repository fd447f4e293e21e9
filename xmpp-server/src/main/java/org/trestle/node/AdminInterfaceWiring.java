package org.trestle.node;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.SshAccessStore;
import org.trestle.auth.ldap.LdapSettingsStore;
import org.trestle.cluster.api.NodeAddress;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.cluster.time.Timers;
import org.trestle.net.http.HttpRoute;
import org.trestle.node.acme.HttpChallengeRoute;
import org.trestle.node.backup.BackupCommands;
import org.trestle.node.backup.BackupCreator;
import org.trestle.node.backup.NodeSettingsAndKeyFiles;
import org.trestle.node.backup.schedule.BackupScheduleCommands;
import org.trestle.node.backup.schedule.BackupScheduleStore;
import org.trestle.node.backup.schedule.BackupScheduler;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.console.CommandDispatcher;
import org.trestle.node.console.Subsystem;
import org.trestle.node.diagnostics.alarms.notify.AlarmNotifier;
import org.trestle.node.diagnostics.doctor.HostResources;
import org.trestle.node.diagnostics.support.KnownSecrets;
import org.trestle.node.diagnostics.support.NodeInfoCollector;
import org.trestle.node.diagnostics.support.SupportCommands;
import org.trestle.node.drain.NodeDrain;
import org.trestle.node.federation.FederationSubsystem;
import org.trestle.node.migration.MigrationDependencies;
import org.trestle.node.pki.CertificateValidator;
import org.trestle.node.pki.PkiFileResolver;
import org.trestle.node.pki.TlsIdentityArgumentLoader;
import org.trestle.node.pki.usage.CertificateUsageCommands;
import org.trestle.node.pki.usage.LocalCertificateUses;
import org.trestle.node.ports.NodePublicHostnameStore;
import org.trestle.node.pubsub.PubSubCommands;
import org.trestle.node.sessions.ClusterQuery;
import org.trestle.node.settings.ClusterWideSettingsStore;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.socks.SocksCommands;
import org.trestle.node.spaces.BridgeConfigWriter;
import org.trestle.node.spaces.BridgeSetupCommands;
import org.trestle.node.spaces.GuestJoinLinkBuilder;
import org.trestle.node.spaces.MeetingSpaceAndCallStores;
import org.trestle.node.ssh.SshCommands;
import org.trestle.node.ssh.SshListenerStatus;
import org.trestle.node.ssh.SshService;
import org.trestle.node.store.MemberRemovalGuard;
import org.trestle.node.store.PostgresCommands;
import org.trestle.node.store.StoreBackup;
import org.trestle.node.store.StoreCommands;
import org.trestle.node.syslog.SyslogCommands;
import org.trestle.node.turn.RelayRefusalCollector;
import org.trestle.node.upload.UploadBackup;
import org.trestle.node.upload.UploadCommands;
import org.trestle.node.upload.catalog.UploadSettingsStore;
import org.trestle.node.upload.storage.BlockingAsyncAdapter;
import org.trestle.node.upload.storage.S3BucketProvider;
import org.trestle.node.web.WebServerSubsystem;
import org.trestle.node.web.WebService;
import org.trestle.node.web.join.BrowserFailoverHosts;
import org.trestle.node.web.join.CallLocator;
import org.trestle.node.web.join.JoinPageSettings;
import org.trestle.node.web.join.JoinRoute;
import org.trestle.node.web.login.AdminAccounts;
import org.trestle.node.web.login.AdminAuthenticator;
import org.trestle.node.web.v1.ApiV1Route;
import org.trestle.store.postgres.PostgresAdministration;
import org.trestle.store.postgres.PostgresSettings;
import org.trestle.xmpp.feature.calls.live.CallAdmission;
import org.trestle.xmpp.feature.pubsub.StoreBackedPubSubAdministration;
import org.trestle.xmpp.policy.DrainingNodes;

/** Builds a node's commands and the remote interfaces that serve them: HTTPS and SSH. */
final class AdminInterfaceWiring {
    /** The node's subsystems that provide console commands, in start order. */
    final List<Subsystem> subsystems;

    final CommandDispatcher commands;

    final List<HttpRoute> routes;

    private final NodeOptions options;
    private final NodeConfig config;
    private final NodeRuntime runtime;
    private final ClusterNode cluster;
    private final Timers timers;
    private final ClusterWideSettingsStore settings;
    private final NodeAuthentication access;
    private final XmppAndTurnWiring services;
    private final NodeMonitoring monitoring;
    private final MeetingSpaceAndCallStores spaces;

    AdminInterfaceWiring(
            NodeOptions options,
            NodeRuntime runtime,
            NodeAuthentication access,
            XmppAndTurnWiring services,
            NodeMonitoring monitoring)
            throws ConsoleException {
        this.options = options;
        this.config = options.node();
        this.runtime = runtime;
        this.cluster = runtime.cluster;
        this.timers = runtime.timers;
        this.settings = runtime.settings;
        this.access = access;
        this.services = services;
        this.monitoring = monitoring;
        this.spaces = MeetingSpaceAndCallStores.of(
                cluster,
                timers::now,
                runtime.random,
                () -> services.edges.joinOrigin(GuestJoinLinkBuilder.originOf(options.node())));
        SshAccessStore sshAccess = new SshAccessStore(cluster.tables());
        SshListenerStatus sshEndpoint = new SshListenerStatus(options.ssh(), config.data());
        subsystems = new ArrayList<>(withCommands(sshAccess, sshEndpoint));
        commands = NodeSubsystems.commands(subsystems);
        new NodePublicHostnameStore(cluster).publish(config.node().publicName(), timers);
        WebService.Dependencies webDependencies = webDependencies();
        WebService web = new WebService(webDependencies);
        this.routes = web.server().routes();
        monitoring.reachability.observe(web.server());
        // Add the remote administration interfaces last, so that they start after the subsystems whose commands they
        // expose.
        subsystems.add(new WebServerSubsystem(web));
        subsystems.add(services.edges.tunnels(options, services, webDependencies));
        subsystems.add(new SharedPortSubsystem(new SharedPortSubsystem.Dependencies(
                options,
                runtime.loops,
                services.service,
                services.turn,
                web.server(),
                services.files.proxy,
                services.xmppSettings,
                services.keys,
                services.challenges,
                services.gate,
                runtime.metrics)));
        subsystems.add(new SshService(
                new SshService.Dependencies(
                        config,
                        cluster,
                        sshEndpoint,
                        access.mechanisms,
                        access.operators,
                        sshAccess,
                        services.journal,
                        commands,
                        runtime.files,
                        new TabCompletionValueProvider(
                                cluster, access.operators, access.callBridges, settings, runtime.files)),
                runtime.metrics));
    }

    private List<Subsystem> withCommands(SshAccessStore sshAccess, SshListenerStatus sshEndpoint) {
        BackupCommands.Dependencies backup = backup();
        return NodeSubsystems.of(new NodeSubsystems.Dependencies(
                cluster,
                new MemberRemovalGuard(cluster, cluster, runtime.store, services.files.uploads::soleCopies),
                settings,
                access.accounts,
                access.ldap,
                access.operators,
                access.callBridges,
                runtime.random,
                new PkiFileResolver(runtime.files, services.changes::current),
                CertificateValidator.of(config),
                services.xmpp,
                services.sessions,
                monitoring.watch,
                monitoring.timeline,
                services.turn,
                new RelayRefusalCollector(services.turn.journal(), cluster),
                monitoring.allAlarms,
                new AlarmNotifier(
                        options.alarms(), config.node().name(), cluster, monitoring.alarms, timers, runtime.metrics),
                monitoring.diagnosis.dns(),
                monitoring.diagnosis.probe(),
                monitoring.diagnosis.portProbe(),
                new BridgeSetupCommands.Parts(spaces, access.callBridges, config.data(), bridgeConfigWriter()),
                new SshCommands.Dependencies(cluster, access.operators, sshAccess, sshEndpoint),
                backup,
                backupSchedule(backup.snapshots()),
                new StoreCommands(cluster, runtime.store, services.files.uploads::countDamagedCopies),
                new PostgresCommands(cluster, new PostgresAdministration(runtime.store, cluster)),
                new MigrationDependencies(cluster, access.accounts, settings, runtime.store, timers, runtime.random),
                new PubSubCommands(
                        cluster,
                        new StoreBackedPubSubAdministration(cluster, runtime.store, timers, services.queryExecutor)),
                new NodeDrain(new NodeDrain.Dependencies(
                        cluster,
                        services.xmpp,
                        services.turn,
                        config.listen().component(),
                        config.listen().shared(),
                        timers)),
                support(),
                services.edges.commands(
                        new TlsIdentityArgumentLoader(
                                new PkiFileResolver(runtime.files, services.changes::current),
                                CertificateValidator.of(config)),
                        services.resolver),
                new UploadCommands(services.files.uploads, services.files.diagnostics),
                new SocksCommands(services.files.proxy),
                new FederationSubsystem(cluster, cluster::level, settings, services.service::federation),
                new SyslogCommands(monitoring.syslog, services.changes),
                new CertificateUsageCommands(
                        new ClusterQuery(cluster),
                        new LocalCertificateUses(services.keys, services.turn),
                        services.queryExecutor),
                services.acme,
                monitoring.reachability.subsystems(),
                monitoring.diagnosis.hostChecks()));
    }

    private BridgeConfigWriter bridgeConfigWriter() {
        return new BridgeConfigWriter(
                cluster,
                new NodeAddress(config.listen().address(), config.listen().component()),
                () -> CompletableFuture.supplyAsync(
                        () -> CertificateFingerprint.of(services.keys.own().certificate()), services.changes::submit));
    }

    private BackupCommands.Dependencies backup() {
        NodeSettingsAndKeyFiles ownFiles =
                new NodeSettingsAndKeyFiles(config, options.turn().tls(), runtime.files);
        BackupCreator snapshots = new BackupCreator(
                cluster,
                new ClusterQuery(cluster),
                ownFiles,
                services.changes::current,
                services.queryExecutor,
                timers::now);
        snapshots.add(new StoreBackup(cluster, runtime.store));
        snapshots.add(new UploadBackup(services.files.uploads));
        return new BackupCommands.Dependencies(
                cluster,
                cluster,
                snapshots,
                ownFiles,
                services.xmpp,
                services.turn,
                services.changes,
                access.accounts,
                access.deletedNames);
    }

    private BackupScheduleCommands backupSchedule(BackupCreator creator) {
        return new BackupScheduleCommands(
                new BackupScheduler(new BackupScheduler.Dependencies(
                        cluster,
                        config.node().name(),
                        config.data(),
                        creator,
                        S3BucketProvider::connectToS3,
                        timers,
                        BlockingAsyncAdapter.newExecutor("scheduled-backup", 1),
                        runtime.metrics)),
                services.queryExecutor);
    }

    private SupportCommands.Dependencies support() {
        return new SupportCommands.Dependencies(
                new ClusterQuery(cluster),
                monitoring.watch,
                new NodeInfoCollector(new NodeInfoCollector.Dependencies(
                        options.given(),
                        services.changes::current,
                        () -> Map.of(
                                "XMPP and HTTPS",
                                services.keys.own(),
                                "TURN",
                                services.turn.identity().now()),
                        () -> HostResources.now(config.data()),
                        timers::now)),
                new KnownSecrets(
                        access.callBridges,
                        new LdapSettingsStore(cluster.tables()),
                        services.turnTables,
                        services.externalRelays,
                        options.turn(),
                        options.alarms().webhook(),
                        () -> Stream.of(
                                        new UploadSettingsStore(cluster.tables()).secrets(),
                                        PostgresSettings.secrets(cluster.tables()),
                                        new BackupScheduleStore(cluster.tables()).secrets())
                                .flatMap(List::stream)
                                .toList()),
                access.callBridges,
                services.queryExecutor,
                timers::now);
    }

    private WebService.Dependencies webDependencies() {
        AdminAuthenticator administrators = new AdminAuthenticator(new AdminAuthenticator.Dependencies(
                cluster.tables(),
                cluster::serving,
                access.mechanisms,
                new AdminAccounts(access.accounts, access.operators, access.passwords),
                this::primaryDomain,
                services.journal,
                timers::now));
        BrowserFailoverHosts otherNodes =
                new BrowserFailoverHosts(services.relays::otherNodes, services.edges.store::names);
        DrainingNodes draining = new DrainingNodes(cluster.tables());
        return new WebService.Dependencies(
                config,
                options.web(),
                runtime.loops,
                services.xmppSettings.buffers(),
                services.keys.keys(),
                runtime.metrics,
                monitoring.scraper,
                cluster::serving,
                () -> !draining.contains(cluster.self()) && !services.service.refusesClients(),
                () -> cluster.status().clustered(),
                services.service,
                options.xmpp().limits(),
                administrators,
                commands.commands(),
                new ApiV1Route.Parts(
                        cluster,
                        settings,
                        access.callBridges,
                        services.externalRelays,
                        monitoring.allAlarms,
                        spaces,
                        timers::now),
                services.relays,
                monitoring.reachability.route(administrators),
                new JoinRoute(
                        new CallLocator(
                                cluster.rpc(),
                                cluster::status,
                                new CallLocator.LocalBridges(services.service::callBridges, services.service::sendIq)),
                        new CallAdmission(cluster, access.callBridges, timers::now, runtime.random),
                        new JoinPageSettings(
                                cluster.tables(),
                                () -> services.edges.joinOrigin(
                                        config.node().publicName() == null
                                                ? null
                                                : GuestJoinLinkBuilder.originOf(config))),
                        this::primaryDomain,
                        access.accounts,
                        otherNodes,
                        timers::now,
                        timers::nanos),
                otherNodes,
                new HttpChallengeRoute(services.challenges),
                services.files.uploads.route(),
                services.files.proxy,
                runtime.pages,
                services.gate);
    }

    private @Nullable String primaryDomain() {
        String domain = settings.domain();
        return domain == null ? config.domain() : domain;
    }
}
