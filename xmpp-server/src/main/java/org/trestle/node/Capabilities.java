package org.trestle.node;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.ssh.SshCapability;
import org.trestle.auth.accounts.ExpiringAccounts;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.budget.Limit;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.LimitedResource;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.feature.apiv1.ApiV1Capability;
import org.trestle.feature.bytestreams.SocksCapability;
import org.trestle.feature.calls.admin.CallsCapability;
import org.trestle.feature.calls.history.CallHistoryCapability;
import org.trestle.feature.chat.ChatCapability;
import org.trestle.feature.connector.ConnectorCapability;
import org.trestle.feature.contact.ContactCapability;
import org.trestle.feature.devices.DevicesCapability;
import org.trestle.feature.edge.admin.EdgeCapability;
import org.trestle.feature.federation.admin.FederationCapability;
import org.trestle.feature.gateway.GatewayCapability;
import org.trestle.feature.groups.GroupSections;
import org.trestle.feature.groups.GroupSyncTask;
import org.trestle.feature.groups.GroupsCapability;
import org.trestle.feature.invitation.InvitationCapability;
import org.trestle.feature.jitsi.admin.JitsiCapability;
import org.trestle.feature.ldap.LdapCapability;
import org.trestle.feature.mam.ArchiveCapability;
import org.trestle.feature.muc.admin.RoomsCapability;
import org.trestle.feature.muc.maintenance.RoomBackup;
import org.trestle.feature.oidc.OidcCapability;
import org.trestle.feature.pubsub.StoreBackedPubSubAdministration;
import org.trestle.feature.pubsub.admin.PubSubCapability;
import org.trestle.feature.push.PushCapability;
import org.trestle.feature.reachability.admin.ReachabilityCapability;
import org.trestle.feature.register.RegistrationCapability;
import org.trestle.feature.roster.RosterCapability;
import org.trestle.feature.spam.SpamCapability;
import org.trestle.feature.standard.XmppFeatureCatalog;
import org.trestle.feature.trace.TraceCapability;
import org.trestle.feature.turn.TurnCapability;
import org.trestle.feature.upload.UploadCapability;
import org.trestle.migration.MigrationCapability;
import org.trestle.operations.backup.BackupCapability;
import org.trestle.operations.backup.UnfinishedRestoreAlarms;
import org.trestle.operations.backup.schedule.BackupScheduleCapability;
import org.trestle.operations.bridges.CallBridgeCapability;
import org.trestle.operations.certificates.CertificateCapability;
import org.trestle.operations.clock.ClockCapability;
import org.trestle.operations.cluster.ClusterCapability;
import org.trestle.operations.cluster.CoreSecrets;
import org.trestle.operations.diagnostics.DiagnosticsCapability;
import org.trestle.operations.diagnostics.HostCapability;
import org.trestle.operations.diagnostics.alarms.AlarmCapability;
import org.trestle.operations.diagnostics.alarms.notify.NotificationCapability;
import org.trestle.operations.diagnostics.monitoring.MonitoringCapability;
import org.trestle.operations.diagnostics.probe.ProbeCapability;
import org.trestle.operations.dns.DnsCapability;
import org.trestle.operations.drain.DrainCapability;
import org.trestle.operations.floating.FloatingAddressCapability;
import org.trestle.operations.settings.SettingsCapability;
import org.trestle.operations.sites.SiteCapability;
import org.trestle.operations.status.StatusCapability;
import org.trestle.operations.store.StoreCapability;
import org.trestle.operations.syslog.Syslog;
import org.trestle.operations.syslog.SyslogCapability;
import org.trestle.operations.users.AccountsCapability;
import org.trestle.operations.web.InterfaceCapability;
import org.trestle.operations.xmpp.AnonymousCapability;
import org.trestle.operations.xmpp.DomainCapability;
import org.trestle.operations.xmpp.OperatorCapability;
import org.trestle.operations.xmpp.XmppCapability;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.postgres.PostgresAdministration;

/**
 * The one list of a node's capabilities. They start in this order and stop in reverse order. Their features, their sections of
 * the settings file and their commands have this order too, unless a declaration says otherwise.
 */
public final class Capabilities {
    static final List<Entry<?>> LIST = List.of(
            capability(CoreSecrets.DECLARATION, (node, core) -> core.runtime.cluster.certificates()),

            // The features on which others build.
            capability(XmppFeatureCatalog.STANDARD),
            capability(ChatCapability.DECLARATION),
            capability(RosterCapability.DECLARATION),
            capability(
                    PubSubCapability.DECLARATION,
                    (node, core) -> new StoreBackedPubSubAdministration(
                            node.cluster(), node.store(), node.timers(), core.services.queryExecutor)),
            capability(
                    RoomsCapability.declaration(GroupSections::ownAffiliations),
                    (node, core) -> new RoomsCapability.Parts(core.store::storedDataOf, core::rooms)),

            // The XMPP service and the cluster.
            capability(CallBridgeCapability.DECLARATION, (node, core) -> core.monitoring.timeline),
            capability(
                    XmppCapability.DECLARATION,
                    (node, core) -> new XmppCapability.Parts(core.services.xmpp, core.membership, core.identities)),
            capability(AlarmCapability.DECLARATION, (node, core) -> core.monitoring.allAlarms),
            capability(
                    NotificationCapability.DECLARATION,
                    (node, core) -> NotificationCapability.parts(node, core.monitoring.alarms)),
            capability(MonitoringCapability.DECLARATION, (node, core) -> core.forMonitoring()),
            capability(
                    DomainCapability.DECLARATION,
                    (node, core) -> new DomainCapability.Parts(core.services.xmpp, core.identities)),
            capability(GatewayCapability.DECLARATION),
            capability(ClusterCapability.DECLARATION, (node, core) -> core.forCluster()),
            capability(
                    ClockCapability.DECLARATION,
                    (node, core) ->
                            new ClockCapability.Parts(core.runtime.cluster.time(), core.runtime.store.dateRepair())),

            // Accounts and further XMPP features.
            capability(AccountsCapability.DECLARATION, (node, core) -> core.store::storedDataOf),
            capability(DevicesCapability.declaration(PushCapability::devices)),
            capability(OperatorCapability.DECLARATION, (node, core) -> core.access.operators),
            capability(AnonymousCapability.DECLARATION),
            capability(
                    GroupsCapability.DECLARATION,
                    (node, core) -> new GroupSyncTask(
                            node.cluster(), core.sharedRosters, node.timers(), core.access.cleaner, node.metrics())),
            capability(SpamCapability.DECLARATION),
            capability(RegistrationCapability.DECLARATION),
            capability(
                    InvitationCapability.DECLARATION,
                    (node, core) -> new InvitationCapability.Parts(() -> CallsCapability.guestUrl(node))),
            capability(ContactCapability.DECLARATION),
            capability(PushCapability.DECLARATION),
            capability(ArchiveCapability.DECLARATION),
            capability(
                    LdapCapability.DECLARATION,
                    (node, core) -> LdapCapability.service(node, core.sharedRosters, core.access.cleaner)),
            capability(
                    OidcCapability.DECLARATION,
                    (node, core) -> new OidcCapability.Parts(
                            node,
                            core.access.accounts,
                            core.access.operators,
                            core.access.clusterKey,
                            core.services.journal)),
            capability(TraceCapability.DECLARATION),

            // Meetings.
            capability(JitsiCapability.DECLARATION, (node, core) -> core.services.turn),
            capability(CallsCapability.DECLARATION, (node, core) -> core.forCalls()),
            // The leader can post the events of calls even while it has XMPP disabled.
            capability(
                    CallHistoryCapability.DECLARATION,
                    (node, core) -> () -> node.cluster().status().role() == NodeRole.LEADER),
            capability(
                    ConnectorCapability.DECLARATION,
                    (node, core) ->
                            new ConnectorCapability.Parts(core.nodeList, core.services.service::connectorNotes)),

            // Keys, certificates and the network.
            capability(ApiV1Capability.DECLARATION),
            capability(SshCapability.DECLARATION, (node, core) -> core.remote.forSsh()),
            capability(CertificateCapability.DECLARATION, (node, core) -> core.forCertificates()),
            capability(
                    TurnCapability.DECLARATION,
                    (node, core) -> new TurnCapability.Parts(
                            core.services.turn, core.identities, core.services.edges::hasEdges)),
            capability(DnsCapability.DECLARATION, (node, core) -> core.monitoring.diagnosis.dns()),
            capability(
                    ProbeCapability.DECLARATION,
                    (node, core) -> new ProbeCapability.Parts(
                            core.monitoring.diagnosis.probe(), core.monitoring.diagnosis.portProbe())),
            capability(
                    FederationCapability.DECLARATION,
                    (node, core) -> FederationCapability.connect(node, core.forFederation())),

            // Stored data and maintenance.
            capability(BackupCapability.DECLARATION, (node, core) -> core.forBackups()),
            capability(
                    BackupScheduleCapability.DECLARATION,
                    (node, core) -> new BackupScheduleCapability.Parts(
                            BackupScheduleCapability.scheduler(node, core.backups),
                            BoundedExecutors.create("backup-destination", 2, 16))),
            capability(
                    StoreCapability.DECLARATION,
                    (node, core) -> new StoreCapability.Parts(
                            core.store, new PostgresAdministration(core.runtime.store, node.cluster()))),
            capability(MigrationCapability.DECLARATION),
            capability(DrainCapability.DECLARATION, (node, core) -> core.forDrains()),
            capability(FloatingAddressCapability.DECLARATION, (node, core) -> core.forFloatingAddresses()),
            capability(SiteCapability.DECLARATION, (node, core) -> core.forSites()),
            capability(
                    EdgeCapability.DECLARATION,
                    (node, core) -> core.services.edges.parts(core.identities, core.services.resolver)),
            capability(
                    UploadCapability.DECLARATION,
                    (node, core) -> UploadCapability.parts(
                            node,
                            core.runtime.store,
                            new UnfinishedRestoreAlarms(node.cluster())::isUnfinished,
                            () -> CallsCapability.guestUrl(node))),
            capability(SocksCapability.DECLARATION, (node, core) -> SocksCapability.proxy(node)),
            capability(
                    SyslogCapability.DECLARATION,
                    (node, core) -> new Syslog(node.config().node().name(), core.monitoring.logBuffer)),
            capability(SettingsCapability.DECLARATION),

            // Diagnostics. The doctor and support bundles cover what is listed above them.
            capability(StatusCapability.DECLARATION),
            capability(HostCapability.DECLARATION, (node, core) -> core.forHost()),
            capability(ReachabilityCapability.DECLARATION, (node, core) -> core.monitoring.reachability.checks),
            capability(DiagnosticsCapability.DECLARATION, (node, core) -> core.forSupport()),

            // HTTPS, the edge tunnels, the shared port and SSH are last, because they expose all commands and routes.
            capability(InterfaceCapability.DECLARATION, (node, core) -> core.remote.interfaces()));

    /** Supplies the running parts that a capability needs. */
    @FunctionalInterface
    interface Wiring<P> {
        P parts(NodeContext node, NodeCore core) throws IOException, ConfigurationException, ConsoleException;
    }

    record Entry<P>(Capability<P> declaration, Wiring<P> wiring) {
        void install(NodeContext node, NodeCore core) throws IOException, ConfigurationException, ConsoleException {
            declaration.install(node, wiring.parts(node, core));
        }
    }

    private Capabilities() {}

    private static <P> Entry<P> capability(Capability<P> declaration, Wiring<P> wiring) {
        return new Entry<>(declaration, wiring);
    }

    private static Entry<NodeContext> capability(Capability<NodeContext> declaration) {
        return capability(declaration, (node, core) -> node);
    }

    public static List<Capability<?>> declarations() {
        return LIST.stream().<Capability<?>>map(Entry::declaration).toList();
    }

    /** Returns all commands for use without a running node. They provide their help texts, but cannot be executed. */
    static CommandDispatcher commands() {
        return new CommandDispatcher(Capability.commandsOf(declarations()));
    }

    static TableCatalog catalog() {
        return Capability.catalogOf(declarations())
                .withTemporaryOwners(
                        tables -> Stream.concat(ExpiringAccounts.guests(tables), RoomBackup.temporaryRooms(tables))
                                .collect(Collectors.toSet()));
    }

    /** Returns the help texts of the capabilities' meters, by name. */
    static Map<String, String> metrics() {
        return declarations().stream()
                .flatMap(capability -> capability.metrics().entrySet().stream())
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    public static List<Limit> limits() {
        return declarations().stream()
                .flatMap(capability -> capability.limits().stream())
                .toList();
    }

    public static List<LimitedResource> budgets() {
        return Limit.select(LimitedResource.class, limits());
    }

    static List<LimitedRate> rates() {
        return Limit.select(LimitedRate.class, limits());
    }
}
