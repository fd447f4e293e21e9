package org.trestle.node;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.FileCopies;
import org.trestle.admin.capability.HttpsOrigin;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.feature.calls.admin.CallsCapability;
import org.trestle.feature.calls.join.CallLocator;
import org.trestle.feature.federation.admin.FederationCapability;
import org.trestle.feature.groups.SharedRosterSync;
import org.trestle.feature.imports.MigrationDependencies;
import org.trestle.feature.pubsub.StoreBackedPubSubAdministration;
import org.trestle.feature.pubsub.admin.PubSubCommands;
import org.trestle.feature.turn.TurnAdminOperations;
import org.trestle.migration.MigrationCommands;
import org.trestle.operations.backup.BackupCommands;
import org.trestle.operations.backup.BackupCreator;
import org.trestle.operations.backup.NodeSettingsAndKeyFiles;
import org.trestle.operations.certificates.usage.CertificateUsageCommands;
import org.trestle.operations.certificates.usage.LocalCertificateUses;
import org.trestle.operations.cluster.ClusterConfig;
import org.trestle.operations.cluster.ClusterSecretCheck;
import org.trestle.operations.cluster.MachineCommands;
import org.trestle.operations.cluster.NodeAddressUpdater;
import org.trestle.operations.diagnostics.doctor.HostResources;
import org.trestle.operations.diagnostics.journal.JournalCommands;
import org.trestle.operations.diagnostics.probe.ProbeCommands;
import org.trestle.operations.diagnostics.support.KnownSecrets;
import org.trestle.operations.diagnostics.support.NodeInfoCollector;
import org.trestle.operations.diagnostics.support.SupportCommands;
import org.trestle.operations.drain.DrainCommands;
import org.trestle.operations.drain.NodeDrain;
import org.trestle.operations.drain.RestartSlotCommands;
import org.trestle.operations.drain.SiteDrain;
import org.trestle.operations.drain.SiteDrainCommands;
import org.trestle.operations.restart.InstalledConfigCheck;
import org.trestle.operations.sites.SiteAlarms;
import org.trestle.operations.sites.SiteAnalyzer;
import org.trestle.operations.sites.SiteCommands;
import org.trestle.operations.sites.TimeoutCheck;
import org.trestle.operations.sites.WitnessAlarms;
import org.trestle.operations.store.MemberRemovalGuard;
import org.trestle.operations.store.PostgresCommands;
import org.trestle.operations.store.StoreBackup;
import org.trestle.operations.store.StoreCommands;
import org.trestle.operations.xmpp.DomainCommands;
import org.trestle.operations.xmpp.XmppSubsystem;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.DestructiveOperationLock;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.console.UserNameArguments;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFileResolver;
import org.trestle.runtime.ports.NodeListQuery;
import org.trestle.runtime.process.ReverseOrderCloser;
import org.trestle.runtime.process.StartException;
import org.trestle.runtime.query.ClusterQuery;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.postgres.PostgresAdministration;
import org.trestle.store.postgres.PostgresSettings;
import org.trestle.store.replica.StoreHealth;

/**
 * The core of a node, on which the {@link Capabilities} are installed. Each part is built from the earlier ones. The
 * methods create those subsystems of the core that have too many dependencies for a line in that list.
 */
final class NodeCore {
    final NodeRuntime runtime;
    final NodeAuthentication access;
    final SharedRosterSync sharedRosters;
    final XmppAndTurnWiring services;
    final NodeMonitoring monitoring;
    final NodeContext context;
    final AdminInterfaceWiring remote;
    final Membership membership;
    final PkiFileResolver pkiFiles;
    final TlsIdentityArgumentLoader identities;
    final StoreCommands store;
    final BackupCreator backups;
    final NodeListQuery nodeList;

    private final NodeOptions options;
    private final NodeConfig config;
    private final ClusterNode cluster;
    private final Timers timers;
    private final NodeSettingsAndKeyFiles ownFiles;

    NodeCore(NodeOptions options, ReverseOrderCloser started)
            throws StartException, IOException, PkiException, ConsoleException {
        this.options = options;
        config = options.node();
        NodeHooks hooks = new NodeHooks(started::add);
        runtime = new NodeRuntime(options, started);
        access = new NodeAuthentication(options, runtime, hooks, started);
        services = new XmppAndTurnWiring(options, runtime, access, hooks, started);
        monitoring = new NodeMonitoring(options, runtime, access, services, started);
        cluster = runtime.cluster;
        sharedRosters = new SharedRosterSync(cluster);
        timers = runtime.timers;
        context = new NodeContext(
                config,
                options.source(),
                cluster,
                runtime.store,
                access.accounts,
                access.callBridges,
                runtime.settings,
                services.changes,
                new HttpsOrigin(
                        config.node(),
                        services.edges::origin,
                        host -> services.keys.keys().forHost(host).certificate()),
                timers,
                runtime.metrics,
                runtime.random,
                hooks);
        hooks.parts().provide(TurnAdminOperations.class, services.turn);
        hooks.setUserNames(new UserNameArguments(runtime.settings::domain, access.accounts::exists));
        remote = new AdminInterfaceWiring(options, runtime, access, services, monitoring, context);

        started.add("the lock for destructive operations", cluster.onServing(serving -> {
            if (serving) {
                DestructiveOperationLock.releaseAbandoned(cluster);
            }
        }));
        membership = new MemberRemovalGuard(
                cluster, cluster, runtime.store, FileCopies.of(hooks.parts()).soleCopies());
        pkiFiles = new PkiFileResolver(runtime.files, services.changes::current);
        identities = new TlsIdentityArgumentLoader(pkiFiles, CertificateValidator.of(config));
        store = new StoreCommands(
                cluster, runtime.store, FileCopies.of(hooks.parts()).damagedCopies()::getAsInt);
        ownFiles = new NodeSettingsAndKeyFiles(config, options.turn().tls(), runtime.files);
        backups = new BackupCreator(
                cluster,
                new ClusterQuery(cluster),
                ownFiles,
                services.changes::current,
                services.queryExecutor,
                timers::now);
        backups.add(new StoreBackup(cluster, runtime.store));
        nodeList = new NodeListQuery(cluster)
                .serve(
                        new NodeAddress(config.listen().address(), config.node().componentPort()),
                        () -> CompletableFuture.supplyAsync(this::fingerprints, services.changes::submit),
                        this::clusterCa);
    }

    private @Nullable String clusterCa() {
        NodeIdentity identity = cluster.identity();
        return identity == null
                ? null
                : CertificateFingerprint.of(identity.authorities().get(0));
    }

    private List<String> fingerprints() {
        return services.keys.currentAndNext().stream()
                .map(CertificateFingerprint::of)
                .toList();
    }

    /** Installs the capabilities, and returns their subsystems in start order. */
    List<Subsystem> installCapabilities() throws IOException, ConfigurationException, ConsoleException {
        Capabilities.install(context, this);
        NodeHooks hooks = context.hooks();
        hooks.alarms().forEach(monitoring.alarms::add);
        hooks.backupSections().forEach(backups::add);
        return hooks.subsystems();
    }

    Subsystem xmppSubsystem() {
        return new XmppSubsystem(cluster, membership, access.callBridges, runtime.settings, identities, services.xmpp);
    }

    Subsystem domainCommands() {
        return new DomainCommands(cluster, access.callBridges, runtime.settings, identities, services.xmpp);
    }

    CallsCapability.Dependencies forCalls() {
        return new CallsCapability.Dependencies(
                new CallLocator.LocalBridges(
                        services.service::callBridges, services.service::sendIq, services.service::mayReturn),
                services.failoverHosts,
                nodeList,
                access.cleaner);
    }

    FederationCapability.Dependencies forFederation() {
        return new FederationCapability.Dependencies(
                services.keys.keys(),
                services.resolver,
                services.xmppSettings.buffers(),
                services.edges.links()::connect,
                services.service::federation,
                services.xmppSettings::federateWith);
    }

    Subsystem certificateUsageCommands() {
        return new CertificateUsageCommands(
                new ClusterQuery(cluster),
                new LocalCertificateUses(services.keys, services.turn),
                services.queryExecutor);
    }

    Subsystem probeCommands() {
        return new ProbeCommands(access.callBridges, monitoring.diagnosis.probe(), monitoring.diagnosis.portProbe());
    }

    Subsystem backupCommands() {
        return new BackupCommands(new BackupCommands.Dependencies(
                cluster,
                cluster,
                backups,
                ownFiles,
                services.xmpp,
                services.turn,
                services.changes,
                access.accounts,
                access.deletedNames));
    }

    Subsystem postgresCommands() {
        return new PostgresCommands(cluster, new PostgresAdministration(runtime.store, cluster));
    }

    Subsystem migrationCommands() {
        return new MigrationCommands(new MigrationDependencies(
                cluster, access.accounts, runtime.settings, runtime.store, timers, runtime.random));
    }

    Subsystem pubSubCommands() {
        return new PubSubCommands(
                cluster, new StoreBackedPubSubAdministration(cluster, runtime.store, timers, services.queryExecutor));
    }

    Subsystem clusterSecretCheck() {
        return new ClusterSecretCheck(options.cluster().secret());
    }

    MachineCommands machineCommands() {
        return new MachineCommands(
                cluster,
                cluster,
                address -> NodeAddressUpdater.adopt(options.node().node(), runtime.network, address));
    }

    Subsystem siteCommands() {
        NodeHooks hooks = context.hooks();
        SiteAnalyzer analyzer = new SiteAnalyzer(
                cluster,
                () -> services.relays.all().stream()
                        .map(known -> known.relay().node())
                        .toList(),
                hooks::siteServices,
                FileCopies.of(hooks.parts()).inOneSite());
        hooks.addAlarms(new SiteAlarms(analyzer, cluster.siteRecovery()));
        hooks.addAlarms(new WitnessAlarms(cluster));
        ClusterConfig timing = options.cluster();
        return new SiteCommands(
                analyzer,
                cluster.siteRecovery(),
                new TimeoutCheck(timing.election(), timing.request(), timing.lease()),
                member -> runtime.store.health(member).thenApply(StoreHealth::isComplete));
    }

    /** Adds the commands that drain this node or a site, and those of the restart slot. */
    void installDrains() {
        NodeDrain drain = new NodeDrain(new NodeDrain.Dependencies(
                cluster,
                services.xmpp,
                services.turn,
                config.node().componentPort(),
                config.node().sharedPort(),
                config.listen().shared(),
                timers));
        NodeHooks hooks = context.hooks();
        hooks.add(new DrainCommands(drain));
        hooks.add(new RestartSlotCommands(
                cluster,
                timers,
                monitoring.restarts,
                InstalledConfigCheck.ofThisProcess(options.arguments())::require,
                () -> drain.hasResumedStandbyRole() && runtime.store.health().isComplete(),
                hooks::subsystems));
        hooks.add(new SiteDrainCommands(new SiteDrain(new SiteDrain.Dependencies(
                cluster,
                drain,
                hooks,
                services.edges.control(),
                CallsCapability.stores(context).calls(),
                timers,
                runtime.metrics))));
    }

    Subsystem supportCommands() {
        NodeHooks hooks = context.hooks();
        hooks.addSecrets(() -> PostgresSettings.secrets(cluster.tables()));
        NodeInfoCollector info = new NodeInfoCollector(new NodeInfoCollector.Dependencies(
                options.source().given(),
                services.changes::current,
                () -> Map.of(
                        "XMPP and HTTPS",
                        services.keys.own(),
                        "TURN",
                        services.turn.identity().now()),
                () -> HostResources.now(config.data()),
                timers::now));
        KnownSecrets secrets = new KnownSecrets(access.callBridges, hooks::secrets);
        return new SupportCommands(
                new CommandDispatcher(hooks.commands()),
                new SupportCommands.Dependencies(
                        new ClusterQuery(cluster),
                        monitoring.watch,
                        info,
                        secrets,
                        access.callBridges,
                        services.queryExecutor,
                        timers::now));
    }

    JournalCommands journalCommands() {
        return new JournalCommands(monitoring.timeline, options.cluster().lease());
    }
}
