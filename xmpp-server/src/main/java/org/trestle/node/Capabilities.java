package org.trestle.node;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.trestle.node.acme.AcmeCommands;
import org.trestle.node.backup.BackupCommands;
import org.trestle.node.backup.schedule.BackupScheduleCapability;
import org.trestle.node.cluster.ClusterCommands;
import org.trestle.node.config.ConfigurationException;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.CommandDispatcher;
import org.trestle.node.console.ConsoleCommand;
import org.trestle.node.console.Subsystem;
import org.trestle.node.diagnostics.alarms.AlarmCommands;
import org.trestle.node.diagnostics.alarms.notify.NotificationCapability;
import org.trestle.node.diagnostics.doctor.Doctor;
import org.trestle.node.diagnostics.journal.JournalCommands;
import org.trestle.node.diagnostics.monitoring.ActivityCommands;
import org.trestle.node.diagnostics.probe.ProbeCommands;
import org.trestle.node.diagnostics.reachability.ReachabilityCommands;
import org.trestle.node.diagnostics.support.SupportCommands;
import org.trestle.node.dns.DnsCommands;
import org.trestle.node.drain.DrainCommands;
import org.trestle.node.edge.admin.EdgeCapability;
import org.trestle.node.federation.FederationCapability;
import org.trestle.node.jitsi.JitsiCapability;
import org.trestle.node.ldap.LdapCapability;
import org.trestle.node.migration.MigrationCommands;
import org.trestle.node.pki.PkiCommands;
import org.trestle.node.pki.usage.CertificateUsageCommands;
import org.trestle.node.pubsub.PubSubCommands;
import org.trestle.node.sessions.SessionCommands;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.socks.SocksCapability;
import org.trestle.node.spaces.CallsCapability;
import org.trestle.node.ssh.SshCommands;
import org.trestle.node.store.PostgresCommands;
import org.trestle.node.store.StoreCommands;
import org.trestle.node.subsystem.Capability;
import org.trestle.node.subsystem.NodeContext;
import org.trestle.node.syslog.SyslogCapability;
import org.trestle.node.turn.TurnCapability;
import org.trestle.node.upload.UploadCapability;
import org.trestle.node.users.UserAccessCommands;
import org.trestle.node.users.UserSearchCommands;
import org.trestle.node.xmpp.AdminCommands;
import org.trestle.node.xmpp.AnonymousLoginCommands;
import org.trestle.node.xmpp.ArchiveEnableDisableCommands;
import org.trestle.node.xmpp.CallBridgeCommands;
import org.trestle.node.xmpp.DomainCommands;
import org.trestle.node.xmpp.MucServiceCommands;
import org.trestle.node.xmpp.OperatorCommands;
import org.trestle.node.xmpp.RoomAdminCommands;
import org.trestle.node.xmpp.RosterImportCommands;
import org.trestle.node.xmpp.UserCommands;
import org.trestle.node.xmpp.XmppSubsystem;
import org.trestle.xmpp.feature.contact.ContactCapability;
import org.trestle.xmpp.feature.devices.DevicesCapability;
import org.trestle.xmpp.feature.push.PushCapability;
import org.trestle.xmpp.feature.register.RegistrationCapability;

/**
 * The one list of a node's capabilities. They start in this order and stop in reverse order, and help shows their
 * commands in this order.
 */
public final class Capabilities {
    static final List<Entry> LIST = List.of(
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
            subsystem(JournalCommands::definitions, (node, core) -> new JournalCommands(core.monitoring.timeline)),
            subsystem(DomainCommands::definitions, (node, core) -> core.domainCommands()),
            subsystem(
                    CallBridgeCommands::definitions,
                    (node, core) -> new CallBridgeCommands(node.cluster(), node.callBridges(), node.settings())),
            subsystem(
                    ClusterCommands::definitions,
                    (node, core) ->
                            new ClusterCommands(node.cluster(), core.membership, core.pkiFiles, core.services.xmpp)),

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
            commands(
                    RosterImportCommands::definitions,
                    (node, core) -> new RosterImportCommands(node.cluster(), node.accounts())),
            commands(AdminCommands::definitions, (node, core) -> new AdminCommands(node.cluster(), node.accounts())),
            commands(
                    OperatorCommands::definitions,
                    (node, core) -> new OperatorCommands(
                            node.cluster(), core.access.operators, node.accounts(), node.settings())),
            commands(
                    AnonymousLoginCommands::definitions,
                    (node, core) -> new AnonymousLoginCommands(node.cluster(), node.settings())),
            commands(
                    MucServiceCommands::definitions,
                    (node, core) -> new MucServiceCommands(node.cluster(), node.callBridges(), node.settings())),
            commands(
                    RoomAdminCommands::definitions,
                    (node, core) -> new RoomAdminCommands(node.cluster(), core.store::storedDataOf)),
            capability(RegistrationCapability.DECLARATION, (node, core) -> RegistrationCapability.install(node)),
            capability(ContactCapability.DECLARATION, (node, core) -> ContactCapability.install(node)),
            capability(PushCapability.DECLARATION, (node, core) -> PushCapability.install(node)),
            commands(
                    ArchiveEnableDisableCommands::definitions,
                    (node, core) -> new ArchiveEnableDisableCommands(node.cluster(), node.settings())),
            capability(LdapCapability.DECLARATION, (node, core) -> LdapCapability.install(node, core.access.cleaner)),

            // Meetings.
            capability(JitsiCapability.DECLARATION, (node, core) -> JitsiCapability.install(node, core.services.turn)),
            capability(CallsCapability.DECLARATION, (node, core) -> CallsCapability.install(node, core.forCalls())),

            // Keys, certificates and the network.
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
            subsystem(PostgresCommands::definitions, (node, core) -> core.postgresCommands()),
            subsystem(MigrationCommands::definitions, (node, core) -> core.migrationCommands()),
            subsystem(PubSubCommands::definitions, (node, core) -> core.pubSubCommands()),
            subsystem(DrainCommands::definitions, (node, core) -> core.drainCommands()),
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

            // Diagnostics. The doctor and support bundles cover what is listed above them.
            subsystem(List::of, (node, core) -> core.monitoring.diagnosis.hostChecks()),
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

    /** Returns the help texts of the capabilities' meters, by name. */
    static Map<String, String> metrics() {
        return declarations().stream()
                .flatMap(capability -> capability.metrics().entrySet().stream())
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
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
}
