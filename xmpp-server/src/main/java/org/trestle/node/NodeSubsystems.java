package org.trestle.node;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Membership;
import org.trestle.node.acme.AcmeAdminOperations;
import org.trestle.node.acme.AcmeCommands;
import org.trestle.node.backup.BackupCommands;
import org.trestle.node.backup.schedule.BackupScheduleCommands;
import org.trestle.node.cluster.ClusterCommands;
import org.trestle.node.cluster.ClusterConfig;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.CommandDispatcher;
import org.trestle.node.console.ConsoleCommand;
import org.trestle.node.console.Subsystem;
import org.trestle.node.diagnostics.alarms.AlarmCollector;
import org.trestle.node.diagnostics.alarms.AlarmCommands;
import org.trestle.node.diagnostics.alarms.notify.AlarmNotifier;
import org.trestle.node.diagnostics.alarms.notify.NotificationCommands;
import org.trestle.node.diagnostics.calls.CallQualityCommands;
import org.trestle.node.diagnostics.doctor.Doctor;
import org.trestle.node.diagnostics.journal.Journal;
import org.trestle.node.diagnostics.journal.JournalCommands;
import org.trestle.node.diagnostics.monitoring.ActivityCommands;
import org.trestle.node.diagnostics.monitoring.ActivityMonitor;
import org.trestle.node.diagnostics.probe.BridgeProbe;
import org.trestle.node.diagnostics.probe.PortProbe;
import org.trestle.node.diagnostics.probe.ProbeCommands;
import org.trestle.node.diagnostics.reachability.ReachabilityCommands;
import org.trestle.node.diagnostics.support.SupportCommands;
import org.trestle.node.dns.DnsCommands;
import org.trestle.node.drain.DrainCommands;
import org.trestle.node.drain.NodeDrain;
import org.trestle.node.edge.admin.EdgeCommands;
import org.trestle.node.edge.admin.EdgeProxySubsystem;
import org.trestle.node.federation.FederationSubsystem;
import org.trestle.node.jitsi.JitsiCommands;
import org.trestle.node.ldap.LdapCommands;
import org.trestle.node.ldap.LdapService;
import org.trestle.node.migration.MigrationCommands;
import org.trestle.node.migration.MigrationDependencies;
import org.trestle.node.pki.CertificateValidator;
import org.trestle.node.pki.PkiCommands;
import org.trestle.node.pki.PkiFileResolver;
import org.trestle.node.pki.TlsIdentityArgumentLoader;
import org.trestle.node.pki.usage.CertificateUsageCommands;
import org.trestle.node.ports.PortCheck;
import org.trestle.node.pubsub.PubSubCommands;
import org.trestle.node.sessions.SessionCommands;
import org.trestle.node.sessions.SessionQuery;
import org.trestle.node.settings.ClusterWideSettingsStore;
import org.trestle.node.settings.LocalNodeSettings;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.socks.SocksCommands;
import org.trestle.node.spaces.BridgeSetupCommands;
import org.trestle.node.spaces.JoinPageCommands;
import org.trestle.node.spaces.LiveCallCommands;
import org.trestle.node.spaces.MeetingSpaceCommands;
import org.trestle.node.ssh.SshCommands;
import org.trestle.node.store.PostgresCommands;
import org.trestle.node.store.StoreCommands;
import org.trestle.node.syslog.SyslogCommands;
import org.trestle.node.turn.RelayRefusalCollector;
import org.trestle.node.turn.TurnAdminOperations;
import org.trestle.node.turn.TurnSubsystem;
import org.trestle.node.upload.UploadCommands;
import org.trestle.node.xmpp.CallBridgeCommands;
import org.trestle.node.xmpp.DomainCommands;
import org.trestle.node.xmpp.UserAccountsSubsystem;
import org.trestle.node.xmpp.XmppAdminOperations;
import org.trestle.node.xmpp.XmppService;
import org.trestle.node.xmpp.XmppSubsystem;

/**
 * Lists the node's subsystems, which provide its console commands. They start in the order of the
 * list, and the help output shows their commands in the same order. {@link AdminInterfaceWiring} appends the remote
 * interfaces for these commands, such as HTTPS.
 */
final class NodeSubsystems {
    private NodeSubsystems() {}

    /**
     * The dependencies of all of the node's subsystems. Each subsystem receives only the dependencies that it needs.
     */
    record Dependencies(
            Cluster cluster,
            Membership membership,
            ClusterWideSettingsStore settings,
            Accounts accounts,
            LdapService ldap,
            OperatorAccountStore operators,
            CallBridges callBridges,
            SecureRandom random,
            PkiFileResolver files,
            CertificateValidator preflight,
            XmppAdminOperations xmpp,
            SessionQuery sessions,
            ActivityMonitor watch,
            Journal journal,
            TurnAdminOperations turn,
            RelayRefusalCollector refusals,
            AlarmCollector alarms,
            AlarmNotifier alarmsOut,
            DnsCommands.Dependencies dns,
            BridgeProbe probe,
            PortProbe portProbe,
            BridgeSetupCommands.Parts spaces,
            SshCommands.Dependencies ssh,
            BackupCommands.Dependencies backup,
            BackupScheduleCommands backupSchedule,
            StoreCommands store,
            PostgresCommands postgres,
            MigrationDependencies migration,
            PubSubCommands pubSub,
            NodeDrain drain,
            SupportCommands.Dependencies support,
            EdgeProxySubsystem edges,
            UploadCommands uploads,
            SocksCommands socks,
            FederationSubsystem federation,
            SyslogCommands syslog,
            CertificateUsageCommands certificates,
            AcmeAdminOperations acme,
            List<Subsystem> reachability,
            Subsystem hostChecks) {}

    static List<Subsystem> of(Dependencies dependencies) {
        TlsIdentityArgumentLoader identities =
                new TlsIdentityArgumentLoader(dependencies.files(), dependencies.preflight());
        List<Subsystem> all = new ArrayList<>(List.of(
                new XmppSubsystem(
                        dependencies.cluster(),
                        dependencies.membership(),
                        dependencies.callBridges(),
                        dependencies.settings(),
                        identities,
                        dependencies.xmpp()),
                new AlarmCommands(dependencies.alarms()),
                new NotificationCommands(dependencies.alarmsOut()),
                new SessionCommands(dependencies.sessions()),
                new ActivityCommands(dependencies.watch(), dependencies.accounts()),
                new JournalCommands(dependencies.journal()),
                new DomainCommands(
                        dependencies.cluster(),
                        dependencies.callBridges(),
                        dependencies.settings(),
                        identities,
                        dependencies.xmpp()),
                new CallBridgeCommands(dependencies.cluster(), dependencies.callBridges(), dependencies.settings()),
                new ClusterCommands(
                        dependencies.cluster(), dependencies.membership(), dependencies.files(), dependencies.xmpp()),
                new UserAccountsSubsystem(
                        dependencies.cluster(),
                        dependencies.accounts(),
                        dependencies.operators(),
                        dependencies.callBridges(),
                        dependencies.settings(),
                        dependencies.store()::storedDataOf),
                new LdapCommands(dependencies.cluster(), dependencies.ldap(), dependencies.settings()::domainNames),
                new JitsiCommands(
                        dependencies.cluster(),
                        dependencies.accounts(),
                        dependencies.callBridges(),
                        dependencies.settings(),
                        dependencies.turn(),
                        dependencies.random()),
                new MeetingSpaceCommands(dependencies.spaces().services()),
                new JoinPageCommands(dependencies.spaces().services()),
                new LiveCallCommands(dependencies.spaces().services()),
                new CallQualityCommands(dependencies.spaces().services()),
                new BridgeSetupCommands(dependencies.spaces()),
                new SshCommands(dependencies.ssh()),
                new PkiCommands(dependencies.settings(), dependencies.files()),
                dependencies.certificates(),
                new AcmeCommands(dependencies.acme()),
                new TurnSubsystem(
                        dependencies.cluster(),
                        identities,
                        dependencies.turn(),
                        dependencies.refusals(),
                        dependencies.edges()::hasEdges),
                new DnsCommands(dependencies.dns()),
                new ProbeCommands(dependencies.callBridges(), dependencies.probe(), dependencies.portProbe()),
                dependencies.federation(),
                new BackupCommands(dependencies.backup()),
                dependencies.backupSchedule(),
                dependencies.store(),
                dependencies.postgres(),
                new MigrationCommands(dependencies.migration()),
                dependencies.pubSub(),
                new DrainCommands(dependencies.drain()),
                dependencies.edges(),
                dependencies.uploads(),
                dependencies.socks(),
                dependencies.syslog(),
                dependencies.hostChecks()));
        all.addAll(dependencies.reachability());
        all.add(new Doctor(all));
        all.add(new SupportCommands(commands(all), dependencies.support()));
        return all;
    }

    /**
     * Returns the ports whose availability is checked before the node joins its cluster. A node that joined but could
     * not open its ports would only disturb the other nodes.
     */
    static List<PortCheck.Port> ports(NodeConfig config, LocalNodeSettings state) throws ConsoleException {
        List<PortCheck.Port> ports = new ArrayList<>(ClusterConfig.ports(config.listen()));
        ports.addAll(SharedPortSubsystem.ports(config.listen()));
        ports.addAll(XmppService.ports(config, state));
        return ports;
    }

    static CommandDispatcher commands(List<Subsystem> subsystems) {
        List<ConsoleCommand<?>> commands = new ArrayList<>();
        subsystems.forEach(subsystem -> commands.addAll(subsystem.commands()));
        return new CommandDispatcher(commands);
    }

    /**
     * Returns all console commands for use without a running node. They provide their help texts, but cannot be
     * executed. They must be listed in the same order as in {@link #of}, which {@code NodeSubsystemsTest} verifies.
     */
    static CommandDispatcher described() {
        List<CommandDefinition<?, ?>> all = new ArrayList<>();
        all.addAll(XmppSubsystem.definitions());
        all.addAll(AlarmCommands.definitions());
        all.addAll(NotificationCommands.definitions());
        all.addAll(SessionCommands.definitions());
        all.addAll(ActivityCommands.definitions());
        all.addAll(JournalCommands.definitions());
        all.addAll(DomainCommands.definitions());
        all.addAll(CallBridgeCommands.definitions());
        all.addAll(ClusterCommands.definitions());
        all.addAll(UserAccountsSubsystem.definitions());
        all.addAll(LdapCommands.definitions());
        all.addAll(JitsiCommands.definitions());
        all.addAll(MeetingSpaceCommands.definitions());
        all.addAll(JoinPageCommands.definitions());
        all.addAll(LiveCallCommands.definitions());
        all.addAll(CallQualityCommands.definitions());
        all.addAll(BridgeSetupCommands.definitions());
        all.addAll(SshCommands.definitions());
        all.addAll(PkiCommands.definitions());
        all.addAll(CertificateUsageCommands.definitions());
        all.addAll(AcmeCommands.definitions());
        all.addAll(TurnSubsystem.definitions());
        all.addAll(DnsCommands.definitions());
        all.addAll(ProbeCommands.definitions());
        all.addAll(FederationSubsystem.definitions());
        all.addAll(BackupCommands.definitions());
        all.addAll(BackupScheduleCommands.definitions());
        all.addAll(StoreCommands.definitions());
        all.addAll(PostgresCommands.definitions());
        all.addAll(MigrationCommands.definitions());
        all.addAll(PubSubCommands.definitions());
        all.addAll(DrainCommands.definitions());
        all.addAll(EdgeCommands.definitions());
        all.addAll(UploadCommands.definitions());
        all.addAll(SocksCommands.definitions());
        all.addAll(SyslogCommands.definitions());
        all.addAll(ReachabilityCommands.definitions());
        all.addAll(Doctor.definitions());
        all.addAll(SupportCommands.definitions());
        return new CommandDispatcher(
                all.stream().<ConsoleCommand<?>>map(CommandDefinition::unbound).toList());
    }
}
