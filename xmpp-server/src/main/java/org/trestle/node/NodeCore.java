package org.trestle.node;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.DependentData;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.FileCopies;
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
import org.trestle.feature.federation.Federation;
import org.trestle.feature.federation.admin.FederationCapability;
import org.trestle.feature.groups.SharedRosterSync;
import org.trestle.feature.muc.MucFeature;
import org.trestle.feature.muc.RoomOperatorActions;
import org.trestle.feature.turn.TurnAdminOperations;
import org.trestle.operations.backup.BackupCommands;
import org.trestle.operations.backup.BackupCreator;
import org.trestle.operations.backup.BackupRules;
import org.trestle.operations.backup.FormerMemberProbe;
import org.trestle.operations.backup.LiveOriginalGuard;
import org.trestle.operations.backup.NodeSettingsAndKeyFiles;
import org.trestle.operations.backup.TrialIsolation;
import org.trestle.operations.certificates.CertificateCapability;
import org.trestle.operations.certificates.usage.LocalCertificateUses;
import org.trestle.operations.cluster.ClusterCapability;
import org.trestle.operations.cluster.ClusterConfig;
import org.trestle.operations.cluster.ClusterSecretCheck;
import org.trestle.operations.cluster.NodeAddressUpdater;
import org.trestle.operations.diagnostics.HostCapability;
import org.trestle.operations.diagnostics.doctor.HostResources;
import org.trestle.operations.diagnostics.monitoring.MonitoringCapability;
import org.trestle.operations.diagnostics.support.KnownSecrets;
import org.trestle.operations.diagnostics.support.NodeInfoCollector;
import org.trestle.operations.diagnostics.support.SupportCommands;
import org.trestle.operations.drain.DrainCapability;
import org.trestle.operations.drain.NodeDrain;
import org.trestle.operations.floating.FloatingAddressMonitor;
import org.trestle.operations.options.OptionsCheck;
import org.trestle.operations.restart.InstalledConfigCheck;
import org.trestle.operations.sites.SiteAnalyzer;
import org.trestle.operations.sites.SiteCapability;
import org.trestle.operations.sites.TimeoutCheck;
import org.trestle.operations.store.MemberRemovalGuard;
import org.trestle.operations.store.StoreBackup;
import org.trestle.operations.store.StoreCommands;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.DestructiveOperationLock;
import org.trestle.runtime.console.StateReadGuard;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.console.UserNameArguments;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFileResolver;
import org.trestle.runtime.ports.NodeListQuery;
import org.trestle.runtime.process.ReverseOrderCloser;
import org.trestle.runtime.process.StartException;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.replica.StoreHealth;

/**
 * The core of a node, on which the {@link Capabilities} are installed. Each part is built from the earlier ones. The
 * methods collect the parts of those capabilities that need too many for a line in that list.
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
    final OptionsCheck optionsCheck;

    private final NodeOptions options;
    private final NodeConfig config;
    private final ClusterNode cluster;
    private final Timers timers;
    private final NodeSettingsAndKeyFiles ownFiles;

    NodeCore(NodeOptions options, ReverseOrderCloser started, UnaryOperator<Timers> wrapTimers)
            throws StartException, IOException, PkiException, ConsoleException {
        this.options = options;
        config = options.node();
        NodeHooks hooks = new NodeHooks(started::add);
        runtime = new NodeRuntime(options, started, wrapTimers);
        started.add("the isolation of a trial", new TrialIsolation(runtime.cluster, config.data(), runtime.metrics));
        access = new NodeAuthentication(options, runtime, hooks, started);
        services = new XmppAndTurnWiring(options, runtime, access, hooks, started);
        monitoring = new NodeMonitoring(options, runtime, access, services, started);
        cluster = runtime.cluster;
        optionsCheck = options.check(cluster);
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
                monitoring.diagnosis.origin(),
                timers,
                runtime.metrics,
                runtime.random,
                Capabilities.declarations(),
                hooks);
        hooks.parts().provide(TurnAdminOperations.class, services.turn);
        hooks.setUserNames(new UserNameArguments(runtime.settings::domain, access.accounts::exists));
        hooks.setStateGuard(new StateReadGuard(cluster));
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
        List<DependentData> dependents = Capability.dependentDataOf(context.capabilities());
        store = new StoreCommands(
                cluster, runtime.store, FileCopies.of(hooks.parts()).damagedCopies()::getAsInt, dependents);
        ownFiles = new NodeSettingsAndKeyFiles(config, options.turn().tls(), runtime.files, optionsCheck);
        backups = new BackupCreator(
                cluster,
                new BackupRules(context.capabilities()),
                ownFiles,
                services.changes::current,
                services.queryExecutor,
                timers::now);
        backups.add(new StoreBackup(cluster, runtime.store, dependents));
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
        for (Capabilities.Entry<?> entry : Capabilities.LIST) {
            entry.install(context, this);
        }
        NodeHooks hooks = context.hooks();
        hooks.alarms().forEach(monitoring.alarms::add);
        hooks.backupSections().forEach(backups::add);
        return hooks.subsystems();
    }

    MonitoringCapability.Parts forMonitoring() {
        return new MonitoringCapability.Parts(
                services.sessions,
                monitoring.watch,
                services.userLog,
                monitoring.timeline,
                options.cluster().lease());
    }

    ClusterCapability.Parts forCluster() {
        return new ClusterCapability.Parts(
                membership,
                pkiFiles,
                services.xmpp,
                monitoring.restarts,
                runtime.floatingMonitor::statuses,
                cluster,
                address -> NodeAddressUpdater.adopt(config.node(), runtime.network, address),
                cluster.certificates(),
                access.clusterKey,
                optionsCheck::warnAfterJoin);
    }

    /** Returns the operator's access to the rooms, or null if XMPP is not running. */
    @Nullable
    RoomOperatorActions rooms() {
        MucFeature rooms = services.service.feature(MucFeature.class);
        return rooms == null ? null : rooms.operatorActions();
    }

    CallsCapability.Parts forCalls() {
        return new CallsCapability.Parts(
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
                services.edges::hasEdges,
                () -> (Federation) services.service.federation(),
                services.xmppSettings::federateWith);
    }

    CertificateCapability.Parts forCertificates() {
        return new CertificateCapability.Parts(
                pkiFiles,
                new LocalCertificateUses(services.keys, services.turn),
                services.queryExecutor,
                services.acme);
    }

    BackupCommands.Dependencies forBackups() {
        return new BackupCommands.Dependencies(
                cluster,
                cluster,
                backups,
                ownFiles,
                services.xmpp,
                services.turn,
                services.changes,
                access.accounts,
                access.deletedNames,
                new LiveOriginalGuard(cluster, new FormerMemberProbe(timers::now)));
    }

    DrainCapability.Parts forDrains() {
        NodeDrain drain = new NodeDrain(new NodeDrain.Dependencies(
                cluster,
                services.xmpp,
                services.turn,
                config.node().componentPort(),
                config.node().sharedPort(),
                config.listen().shared(),
                runtime.floatingAddresses::query,
                host -> services.keys.keys().covers(host),
                timers));
        return new DrainCapability.Parts(
                drain,
                monitoring.restarts,
                InstalledConfigCheck.ofThisProcess(options.arguments())::require,
                () -> runtime.store.health().isComplete());
    }

    FloatingAddressMonitor forFloatingAddresses() {
        runtime.host.setServes(services.service::acceptsClients);
        return runtime.floatingMonitor;
    }

    SiteCapability.Parts forSites() {
        NodeHooks hooks = context.hooks();
        SiteAnalyzer analyzer = new SiteAnalyzer(
                cluster,
                () -> services.relays.all().stream()
                        .map(known -> known.relay().node())
                        .toList(),
                hooks::siteServices,
                FileCopies.of(hooks.parts()).inOneSite());
        ClusterConfig timing = options.cluster();
        return new SiteCapability.Parts(
                analyzer,
                cluster.siteRecovery(),
                new TimeoutCheck(timing.election(), timing.request(), timing.lease()),
                member -> runtime.store.health(member).thenApply(StoreHealth::isComplete));
    }

    HostCapability.Parts forHost() {
        return new HostCapability.Parts(List.of(
                monitoring.diagnosis.hostChecks(),
                new ClusterSecretCheck(options.cluster().secret()),
                optionsCheck,
                monitoring.addresses));
    }

    SupportCommands.Dependencies forSupport() {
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
        KnownSecrets secrets = new KnownSecrets(access.callBridges, context.hooks()::secrets);
        return new SupportCommands.Dependencies(
                cluster, monitoring.watch, info, secrets, access.callBridges, timers::now);
    }
}
