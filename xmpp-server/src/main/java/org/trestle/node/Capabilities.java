package org.trestle.node;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.Operators;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Membership;
import org.trestle.node.alarms.AlarmCommands;
import org.trestle.node.alarms.AllAlarms;
import org.trestle.node.alarms.out.AlarmsOut;
import org.trestle.node.alarms.out.OutCommands;
import org.trestle.node.backup.BackupCommands;
import org.trestle.node.cluster.ClusterCommands;
import org.trestle.node.cluster.ClusterConfig;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Commands;
import org.trestle.node.console.Verb;
import org.trestle.node.dns.DnsCommands;
import org.trestle.node.doctor.Doctor;
import org.trestle.node.drain.DrainCommands;
import org.trestle.node.drain.NodeDrain;
import org.trestle.node.jitsi.JitsiCommands;
import org.trestle.node.journal.Journal;
import org.trestle.node.journal.JournalCommands;
import org.trestle.node.people.People;
import org.trestle.node.people.PeopleCommands;
import org.trestle.node.pki.Identities;
import org.trestle.node.pki.NamedFiles;
import org.trestle.node.pki.PkiCommands;
import org.trestle.node.pki.Preflight;
import org.trestle.node.ports.Ports;
import org.trestle.node.probe.BridgeProbe;
import org.trestle.node.probe.Doors;
import org.trestle.node.probe.ProbeCommands;
import org.trestle.node.settings.NodeState;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.ssh.SshCommands;
import org.trestle.node.support.SupportCommands;
import org.trestle.node.syslog.SyslogCommands;
import org.trestle.node.turn.RelayRefusals;
import org.trestle.node.turn.TurnCapability;
import org.trestle.node.turn.TurnControl;
import org.trestle.node.watch.Watch;
import org.trestle.node.watch.WatchCommands;
import org.trestle.node.xmpp.AccountsCapability;
import org.trestle.node.xmpp.CallBridgeCommands;
import org.trestle.node.xmpp.DomainCommands;
import org.trestle.node.xmpp.XmppCapability;
import org.trestle.node.xmpp.XmppControl;
import org.trestle.node.xmpp.XmppService;

/**
 * Lists the capabilities that have commands, in start order, which is also the order of help. {@link Administration}
 * appends the services that serve these commands, such as HTTPS.
 */
final class Capabilities {
    private Capabilities() {}

    /** The dependencies of all capabilities; each one receives only those that it needs. */
    record Parts(
            Cluster cluster,
            Membership membership,
            SharedSettings settings,
            Accounts accounts,
            Operators operators,
            CallBridges callBridges,
            SecureRandom random,
            NamedFiles files,
            Preflight preflight,
            XmppControl xmpp,
            People people,
            Watch watch,
            Journal journal,
            TurnControl turn,
            RelayRefusals refusals,
            AllAlarms alarms,
            AlarmsOut alarmsOut,
            DnsCommands.Parts dns,
            BridgeProbe probe,
            Doors doors,
            SshCommands.Parts ssh,
            BackupCommands.Parts backup,
            NodeDrain drain,
            SupportCommands.Parts support,
            SyslogCommands syslog,
            Capability ground) {}

    static List<Capability> of(Parts with) {
        Identities identities = new Identities(with.files(), with.preflight());
        List<Capability> all = new ArrayList<>(List.of(
                new XmppCapability(
                        with.cluster(),
                        with.membership(),
                        with.callBridges(),
                        with.settings(),
                        identities,
                        with.xmpp()),
                new AlarmCommands(with.alarms()),
                new OutCommands(with.alarmsOut()),
                new PeopleCommands(with.people()),
                new WatchCommands(with.watch(), with.accounts()),
                new JournalCommands(with.journal()),
                new DomainCommands(with.cluster(), with.callBridges(), with.settings(), identities, with.xmpp()),
                new CallBridgeCommands(with.cluster(), with.callBridges(), with.settings()),
                new ClusterCommands(with.cluster(), with.membership(), with.files(), with.xmpp()),
                new AccountsCapability(
                        with.cluster(), with.accounts(), with.operators(), with.callBridges(), with.settings()),
                new JitsiCommands(
                        with.cluster(),
                        with.accounts(),
                        with.callBridges(),
                        with.settings(),
                        with.turn(),
                        with.random()),
                new SshCommands(with.ssh()),
                new PkiCommands(with.settings(), with.files()),
                new TurnCapability(with.cluster(), identities, with.turn(), with.refusals()),
                new DnsCommands(with.dns()),
                new ProbeCommands(with.callBridges(), with.probe(), with.doors()),
                new BackupCommands(with.backup()),
                new DrainCommands(with.drain()),
                with.syslog(),
                with.ground()));
        all.add(new Doctor(all));
        all.add(new SupportCommands(commands(all), with.support()));
        return all;
    }

    /**
     * Returns the ports to check before the node joins its cluster. A node that cannot serve would only disturb the
     * others.
     */
    static List<Ports.Port> ports(NodeConfig config, NodeState state) throws ConsoleException {
        List<Ports.Port> ports = new ArrayList<>(ClusterConfig.ports(config.listen()));
        ports.addAll(SharedService.ports(config.listen()));
        ports.addAll(XmppService.ports(config, state));
        return ports;
    }

    static Commands commands(List<Capability> capabilities) {
        List<Verb<?>> verbs = new ArrayList<>();
        capabilities.forEach(capability -> verbs.addAll(capability.verbs()));
        return new Commands(verbs);
    }

    /**
     * Returns the commands for use without a running node: they can be described, but not run. The order must match {@link #of};
     * {@code CapabilitiesTest} compares the two lists.
     */
    static Commands described() {
        List<CommandDefinition<?, ?>> all = new ArrayList<>();
        all.addAll(XmppCapability.definitions());
        all.addAll(AlarmCommands.definitions());
        all.addAll(OutCommands.definitions());
        all.addAll(PeopleCommands.definitions());
        all.addAll(WatchCommands.definitions());
        all.addAll(JournalCommands.definitions());
        all.addAll(DomainCommands.definitions());
        all.addAll(CallBridgeCommands.definitions());
        all.addAll(ClusterCommands.definitions());
        all.addAll(AccountsCapability.definitions());
        all.addAll(JitsiCommands.definitions());
        all.addAll(SshCommands.definitions());
        all.addAll(PkiCommands.definitions());
        all.addAll(TurnCapability.definitions());
        all.addAll(DnsCommands.definitions());
        all.addAll(ProbeCommands.definitions());
        all.addAll(BackupCommands.definitions());
        all.addAll(DrainCommands.definitions());
        all.addAll(SyslogCommands.definitions());
        all.addAll(Doctor.definitions());
        all.addAll(SupportCommands.definitions());
        return new Commands(
                all.stream().<Verb<?>>map(CommandDefinition::unbound).toList());
    }
}
