package org.trestle.node;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.certificates.PkiCommands;
import org.trestle.admin.ssh.SshCommands;
import org.trestle.auth.accounts.ExpiringAccounts;
import org.trestle.base.budget.Limit;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.LimitedResource;
import org.trestle.cluster.api.ClusterCertificates;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.feature.apiv1.ApiV1Commands;
import org.trestle.feature.bytestreams.SocksCapability;
import org.trestle.feature.calls.admin.CallsCapability;
import org.trestle.feature.calls.history.CallHistoryCapability;
import org.trestle.feature.connector.ConnectorCapability;
import org.trestle.feature.contact.ContactCapability;
import org.trestle.feature.devices.DevicesCapability;
import org.trestle.feature.devices.UserAccessCommands;
import org.trestle.feature.edge.admin.EdgeCapability;
import org.trestle.feature.federation.admin.FederationCapability;
import org.trestle.feature.gateway.GatewayCapability;
import org.trestle.feature.groups.GroupSections;
import org.trestle.feature.groups.GroupsCapability;
import org.trestle.feature.invitation.InvitationCapability;
import org.trestle.feature.jitsi.admin.JitsiCapability;
import org.trestle.feature.ldap.LdapCapability;
import org.trestle.feature.mam.ArchiveEnableDisableCommands;
import org.trestle.feature.muc.admin.MucServiceCommands;
import org.trestle.feature.muc.admin.RoomAdminCommands;
import org.trestle.feature.muc.admin.RoomCreationCommands;
import org.trestle.feature.muc.admin.RoomModerationCommands;
import org.trestle.feature.muc.admin.RoomSections;
import org.trestle.feature.muc.admin.RoomsCapability;
import org.trestle.feature.muc.maintenance.RoomBackup;
import org.trestle.feature.oidc.OidcCapability;
import org.trestle.feature.pubsub.admin.PubSubCommands;
import org.trestle.feature.push.PushCapability;
import org.trestle.feature.reachability.admin.ReachabilityCommands;
import org.trestle.feature.register.RegistrationCapability;
import org.trestle.feature.roster.RosterImportCommands;
import org.trestle.feature.spam.SpamCapability;
import org.trestle.feature.standard.XmppFeatureCatalog;
import org.trestle.feature.trace.TraceCapability;
import org.trestle.feature.turn.TurnCapability;
import org.trestle.feature.upload.UploadCapability;
import org.trestle.migration.MigrationCommands;
import org.trestle.operations.backup.BackupCommands;
import org.trestle.operations.backup.schedule.BackupScheduleCapability;
import org.trestle.operations.bridges.BridgeInstanceCommands;
import org.trestle.operations.bridges.BridgePoolCommands;
import org.trestle.operations.certificates.acme.AcmeCommands;
import org.trestle.operations.certificates.usage.CertificateUsageCommands;
import org.trestle.operations.clock.ClockCommands;
import org.trestle.operations.cluster.ClusterCaCommands;
import org.trestle.operations.cluster.ClusterCommands;
import org.trestle.operations.cluster.CoreSecrets;
import org.trestle.operations.cluster.MachineCommands;
import org.trestle.operations.cluster.NodeInvitationCreators;
import org.trestle.operations.cluster.SecretCommands;
import org.trestle.operations.diagnostics.alarms.AlarmCommands;
import org.trestle.operations.diagnostics.alarms.notify.NotificationCapability;
import org.trestle.operations.diagnostics.doctor.Doctor;
import org.trestle.operations.diagnostics.journal.JournalCommands;
import org.trestle.operations.diagnostics.monitoring.ActivityCommands;
import org.trestle.operations.diagnostics.probe.ProbeCommands;
import org.trestle.operations.diagnostics.support.SupportCommands;
import org.trestle.operations.dns.DnsCommands;
import org.trestle.operations.drain.SiteDrainCommands;
import org.trestle.operations.sessions.SessionCommands;
import org.trestle.operations.settings.SettingsCommands;
import org.trestle.operations.sites.SiteCommands;
import org.trestle.operations.status.StatusCommand;
import org.trestle.operations.store.PostgresCommands;
import org.trestle.operations.store.StoreCommands;
import org.trestle.operations.syslog.SyslogCapability;
import org.trestle.operations.users.UserGrantCommands;
import org.trestle.operations.users.UserSearchCommands;
import org.trestle.operations.xmpp.AccountSections;
import org.trestle.operations.xmpp.AdminCommands;
import org.trestle.operations.xmpp.AnonymousLoginCommands;
import org.trestle.operations.xmpp.CallBridgeCommands;
import org.trestle.operations.xmpp.DomainCommands;
import org.trestle.operations.xmpp.OperatorCommands;
import org.trestle.operations.xmpp.ReachCommands;
import org.trestle.operations.xmpp.UserCommands;
import org.trestle.operations.xmpp.XmppSections;
import org.trestle.operations.xmpp.XmppSubsystem;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The one list of a node's capabilities. They start in this order and stop in reverse order, and help shows their
 * commands in this order.
 */
public final class Capabilities {
    static final List<Entry> LIST = List.of(
            declaration(CoreLimits.DECLARATION),
            capability(
                    CoreSecrets.DECLARATION,
                    (node, core) -> node.hooks()
                            .parts()
                            .provide(ClusterCertificates.class, core.runtime.cluster.certificates())),
            declaration(XmppFeatureCatalog.STANDARD),
            declaration(RoomsCapability.DECLARATION),
            settings(() -> RoomSections.all(GroupSections::ownAffiliations)),
            subsystem(XmppSubsystem::definitions, (node, core) -> core.xmppSubsystem()),
            subsystem(
                    AlarmCommands::definitions,
                    (node, core) -> new AlarmCommands(core.monitoring.allAlarms, alarmsCheckedByDoctor())),
            capability(
                    NotificationCapability.DECLARATION,
                    (node, core) -> NotificationCapability.install(node, core.monitoring.alarms)),
            subsystem(SessionCommands::definitions, (node, core) -> new SessionCommands(core.services.sessions)),
            subsystem(
                    ActivityCommands::definitions,
                    (node, core) -> new ActivityCommands(core.monitoring.watch, node.accounts())),
            subsystem(JournalCommands::definitions, (node, core) -> core.journalCommands()),
            subsystem(DomainCommands::definitions, (node, core) -> core.domainCommands()),
            subsystem(
                    CallBridgeCommands::definitions,
                    (node, core) -> new CallBridgeCommands(node.cluster(), node.callBridges(), node.settings())),
            settings(XmppSections::all),
            subsystem(
                    BridgeInstanceCommands::definitions,
                    (node, core) -> new BridgeInstanceCommands(
                            node.cluster(),
                            node.callBridges(),
                            node.timers(),
                            core.monitoring.timeline::bridgeFailovers)),
            subsystem(
                    BridgePoolCommands::definitions,
                    (node, core) ->
                            new BridgePoolCommands(node.cluster(), node.callBridges(), node.timers(), node.random())),
            capability(GatewayCapability.DECLARATION, (node, core) -> GatewayCapability.install(node)),
            subsystem(
                    ClusterCommands::definitions,
                    (node, core) -> new ClusterCommands(
                            node.cluster(),
                            core.membership,
                            core.pkiFiles,
                            core.services.xmpp,
                            core.monitoring.restarts,
                            new NodeInvitationCreators(node))),
            capability(NodeInvitationCreators.DECLARATION, (node, core) -> NodeInvitationCreators.install(node)),
            commands(MachineCommands::definitions, (node, core) -> core.machineCommands()),
            commands(
                    ClusterCaCommands::definitions,
                    (node, core) -> new ClusterCaCommands(
                            node.cluster(),
                            core.runtime.cluster.certificates(),
                            core.access.clusterKey,
                            declarations())),
            commands(SecretCommands::definitions, (node, core) -> new SecretCommands(node, declarations())),
            commands(
                    ClockCommands::definitions,
                    (node, core) -> new ClockCommands(
                            node.cluster(), core.runtime.cluster.time(), core.runtime.store.dateRepair())),
            // Accounts, rooms and the settings of the XMPP features.
            commands(
                    UserCommands::definitions,
                    (node, core) -> new UserCommands(
                            node.cluster(), node.accounts(), node.settings(), core.store::storedDataOf)),
            commands(
                    UserSearchCommands::definitions,
                    (node, core) -> new UserSearchCommands(node.cluster(), node.accounts())),
            commands(
                    UserAccessCommands::definitions,
                    (node, core) -> new UserAccessCommands(node.cluster(), node.accounts())),
            capability(
                    DevicesCapability.declaration(PushCapability::devices),
                    (node, core) -> DevicesCapability.install(node, PushCapability::devices)),
            capability(
                    UserGrantCommands.DECLARATION,
                    (node, core) -> node.hooks()
                            .addCommands(UserGrantCommands.definitions(), new UserGrantCommands(node, declarations()))),
            commands(
                    RosterImportCommands::definitions,
                    (node, core) -> new RosterImportCommands(node.cluster(), node.accounts())),
            capability(
                    GroupsCapability.DECLARATION,
                    (node, core) -> GroupsCapability.install(node, core.sharedRosters, core.access.cleaner)),
            commands(AdminCommands::definitions, (node, core) -> new AdminCommands(node.cluster(), node.accounts())),
            commands(
                    OperatorCommands::definitions,
                    (node, core) -> new OperatorCommands(
                            node.cluster(), core.access.operators, node.accounts(), node.settings())),
            settings(AccountSections::all),
            commands(
                    AnonymousLoginCommands::definitions,
                    (node, core) -> new AnonymousLoginCommands(node.cluster(), node.settings())),
            commands(ReachCommands::definitions, (node, core) -> new ReachCommands(node.cluster(), node.settings())),
            commands(
                    MucServiceCommands::definitions,
                    (node, core) -> new MucServiceCommands(node.cluster(), node.settings())),
            commands(
                    RoomAdminCommands::definitions,
                    (node, core) -> new RoomAdminCommands(node.cluster(), core.store::storedDataOf)),
            commands(RoomCreationCommands::definitions, (node, core) -> new RoomCreationCommands(node.cluster())),
            commands(
                    RoomModerationCommands::definitions,
                    (node, core) ->
                            new RoomModerationCommands(node.cluster(), node.accounts(), core.services.service::rooms)),
            capability(SpamCapability.DECLARATION, (node, core) -> SpamCapability.install(node)),
            capability(RegistrationCapability.DECLARATION, (node, core) -> RegistrationCapability.install(node)),
            capability(
                    InvitationCapability.DECLARATION,
                    (node, core) -> InvitationCapability.install(node, () -> CallsCapability.guestUrl(node))),
            capability(ContactCapability.DECLARATION, (node, core) -> ContactCapability.install(node)),
            capability(PushCapability.DECLARATION, (node, core) -> PushCapability.install(node)),
            commands(
                    ArchiveEnableDisableCommands::definitions,
                    (node, core) -> new ArchiveEnableDisableCommands(node.cluster(), node.settings())),
            settings(ArchiveEnableDisableCommands::settings),
            capability(
                    LdapCapability.DECLARATION,
                    (node, core) -> LdapCapability.install(node, core.sharedRosters, core.access.cleaner)),
            capability(
                    OidcCapability.DECLARATION,
                    (node, core) -> OidcCapability.install(
                            node,
                            new OidcCapability.Dependencies(
                                    core.access.accounts,
                                    core.access.operators,
                                    core.access.clusterKey,
                                    core.services.journal))),
            capability(TraceCapability.DECLARATION, (node, core) -> TraceCapability.install(node)),
            // Meetings.
            capability(JitsiCapability.DECLARATION, (node, core) -> JitsiCapability.install(node)),
            capability(CallsCapability.DECLARATION, (node, core) -> CallsCapability.install(node, core.forCalls())),
            // The leader can post the events of calls even while it has XMPP disabled.
            capability(
                    CallHistoryCapability.DECLARATION,
                    (node, core) -> CallHistoryCapability.install(
                            node, () -> node.cluster().status().role() == NodeRole.LEADER)),
            capability(
                    ConnectorCapability.DECLARATION,
                    (node, core) ->
                            ConnectorCapability.install(node, core.nodeList, core.services.service::connectorNotes)),

            // Keys, certificates and the network.
            commands(ApiV1Commands::definitions, (node, core) -> new ApiV1Commands(node.cluster())),
            settings(ApiV1Commands::settings),
            subsystem(SshCommands::definitions, (node, core) -> core.remote.sshCommands()),
            subsystem(PkiCommands::definitions, (node, core) -> new PkiCommands(node.settings(), core.pkiFiles)),
            subsystem(CertificateUsageCommands::definitions, (node, core) -> core.certificateUsageCommands()),
            subsystem(AcmeCommands::definitions, (node, core) -> new AcmeCommands(core.services.acme)),
            capability(
                    TurnCapability.DECLARATION,
                    (node, core) -> TurnCapability.install(
                            node, core.services.turn, core.identities, core.services.edges::hasEdges)),
            subsystem(DnsCommands::definitions, (node, core) -> new DnsCommands(core.monitoring.diagnosis.dns())),
            subsystem(ProbeCommands::definitions, (node, core) -> core.probeCommands()),
            capability(
                    FederationCapability.DECLARATION,
                    (node, core) -> FederationCapability.install(node, core.forFederation())),

            // Stored data.
            subsystem(BackupCommands::definitions, (node, core) -> core.backupCommands()),
            capability(
                    BackupScheduleCapability.DECLARATION,
                    (node, core) -> BackupScheduleCapability.install(node, core.backups, core.services.queryExecutor)),
            subsystem(StoreCommands::definitions, (node, core) -> core.store),
            settings(StoreCommands::settings),
            subsystem(PostgresCommands::definitions, (node, core) -> core.postgresCommands()),
            settings(PostgresCommands::settings),
            subsystem(MigrationCommands::definitions, (node, core) -> core.migrationCommands()),
            subsystem(PubSubCommands::definitions, (node, core) -> core.pubSubCommands()),
            capability(SiteDrainCommands.DECLARATION, (node, core) -> core.installDrains()),
            subsystem(SiteCommands::definitions, (node, core) -> core.siteCommands()),
            settings(SiteCommands::settings),
            capability(
                    EdgeCapability.DECLARATION,
                    (node, core) ->
                            EdgeCapability.install(node, core.services.edges, core.identities, core.services.resolver)),
            capability(
                    UploadCapability.DECLARATION,
                    (node, core) -> UploadCapability.install(node, () -> CallsCapability.guestUrl(node))),
            capability(SocksCapability.DECLARATION, (node, core) -> SocksCapability.install(node)),
            capability(
                    SyslogCapability.DECLARATION,
                    (node, core) -> SyslogCapability.install(node, core.monitoring.logBuffer)),
            capability(SettingsCommands.DECLARATION, (node, core) -> SettingsCommands.install(node, declarations())),

            // Diagnostics. The doctor and support bundles cover what is listed above them.
            commands(
                    StatusCommand::definitions,
                    (node, core) -> StatusCommand.of(node.hooks().subsystems())),
            subsystem(List::of, (node, core) -> core.monitoring.diagnosis.hostChecks()),
            subsystem(List::of, (node, core) -> core.clusterSecretCheck()),
            subsystem(List::of, (node, core) -> core.monitoring.addresses),
            subsystem(ReachabilityCommands::definitions, (node, core) -> core.monitoring.reachability.commands),
            subsystem(List::of, (node, core) -> core.monitoring.reachability.hostnameChecks),
            subsystem(
                    Doctor::definitions, (node, core) -> new Doctor(node.hooks().subsystems())),
            subsystem(SupportCommands::definitions, (node, core) -> core.supportCommands()),

            // HTTPS, the edge tunnels, the shared port and SSH are last, because they expose all commands and routes.
            capability(Capability.builder().build(), (node, core) -> core.remote.install()));

    /** Adds the running parts of a capability to {@code node.hooks()}. */
    @FunctionalInterface
    interface Installer {
        void install(NodeContext node, NodeCore core) throws IOException, ConfigurationException, ConsoleException;
    }

    record Entry(Capability declaration, Installer installer) {}

    private Capabilities() {}

    private static Entry capability(Capability declaration, Installer installer) {
        return new Entry(declaration, installer);
    }

    /** Lists a capability that has no running parts other than its XMPP features. */
    private static Entry declaration(Capability declaration) {
        return new Entry(declaration, (node, core) -> {});
    }

    /** Lists the sections of the settings file for commands of the core. */
    private static Entry settings(Supplier<List<SettingsSection<?>>> sections) {
        return declaration(Capability.builder().settings(sections).build());
    }

    /** Lists a subsystem of the core, which declares nothing but its commands. */
    private static Entry subsystem(
            Supplier<List<? extends CommandDefinition<?, ?>>> commands,
            BiFunction<NodeContext, NodeCore, Subsystem> factory) {
        return new Entry(
                Capability.builder().commands(commands).build(),
                (node, core) -> node.hooks().add(factory.apply(node, core)));
    }

    /** Lists commands of the core that have neither checks nor a life cycle. */
    private static <T> Entry commands(
            Supplier<List<CommandDefinition<T, ?>>> commands, BiFunction<NodeContext, NodeCore, T> target) {
        return new Entry(
                Capability.builder().commands(commands).build(),
                (node, core) -> node.hooks().addCommands(commands.get(), target.apply(node, core)));
    }

    /** Installs all capabilities, and verifies that the node then has exactly the commands that help shows. */
    static void install(NodeContext node, NodeCore core) throws IOException, ConfigurationException, ConsoleException {
        for (Entry entry : LIST) {
            entry.installer().install(node, core);
        }
        requireDeclared(node.hooks().commands());
    }

    static void requireDeclared(List<ConsoleCommand<?>> installed) {
        List<ConsoleCommand<?>> declared = commands().commands();
        for (int i = 0; i < Math.max(declared.size(), installed.size()); i++) {
            String expected = i < declared.size() ? declared.get(i).line() : "";
            String actual = i < installed.size() ? installed.get(i).line() : "";
            if (!expected.equals(actual)) {
                throw new IllegalStateException(
                        "the command \"" + expected + "\" is declared where \"" + actual + "\" is installed");
            }
        }
    }

    public static List<Capability> declarations() {
        return LIST.stream().map(Entry::declaration).toList();
    }

    /** Returns all commands for use without a running node. They provide their help texts, but cannot be executed. */
    static CommandDispatcher commands() {
        return new CommandDispatcher(declarations().stream()
                .flatMap(capability -> capability.commands().stream())
                .<ConsoleCommand<?>>map(CommandDefinition::unbound)
                .toList());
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

    static List<Capability.AlarmType> alarms() {
        return declarations().stream()
                .flatMap(capability -> capability.alarms().stream())
                .toList();
    }

    static List<String> alarmsCheckedByDoctor() {
        return alarms().stream()
                .filter(Capability.AlarmType::checkedByDoctor)
                .map(Capability.AlarmType::type)
                .toList();
    }

    static List<LimitedRate> rates() {
        return Limit.select(LimitedRate.class, limits());
    }
}
