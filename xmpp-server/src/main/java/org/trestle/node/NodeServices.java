package org.trestle.node;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutorService;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.cluster.time.Timers;
import org.trestle.cluster.transport.TlsCredential;
import org.trestle.net.ServerIdentity;
import org.trestle.net.admission.HandshakeGate;
import org.trestle.net.admission.HandshakeLimits;
import org.trestle.net.buffer.BufferBudgets;
import org.trestle.node.acme.Acme;
import org.trestle.node.acme.AcmeRows;
import org.trestle.node.acme.Challenges;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.dns.Resolver;
import org.trestle.node.people.Entries;
import org.trestle.node.people.LoginJournal;
import org.trestle.node.people.People;
import org.trestle.node.pki.DomainFiles;
import org.trestle.node.pki.NodeKeys;
import org.trestle.node.pki.PkiException;
import org.trestle.node.pki.Preflight;
import org.trestle.node.settings.NodeChanges;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.turn.ClusterRelays;
import org.trestle.node.turn.TurnMeters;
import org.trestle.node.turn.TurnService;
import org.trestle.node.turn.TurnTables;
import org.trestle.node.turn.other.OfferedRelays;
import org.trestle.node.turn.other.OtherRelays;
import org.trestle.node.xmpp.LoginMechanisms;
import org.trestle.node.xmpp.XmppOptions;
import org.trestle.node.xmpp.XmppService;
import org.trestle.node.xmpp.XmppSwitch;
import org.trestle.turn.policy.Network;
import org.trestle.xmpp.server.XmppServer;
import org.trestle.xmpp.session.ReservedAddresses;

/** Builds a node's services, XMPP and the TURN relay, and their certificates. */
final class NodeServices {
    final NodeChanges changes;
    final Resolver resolver;
    final Challenges challenges;
    final NodeKeys keys;
    final TurnTables turnTables;
    final ClusterRelays relays;
    final TurnService turn;
    final ExecutorService desk;
    final LoginJournal journal;
    final OtherRelays others;
    final XmppOptions offers;
    final HandshakeGate gate;
    final XmppService service;
    final XmppSwitch xmpp;
    final People people;
    final DomainFiles domainFiles;
    final Acme acme;

    NodeServices(NodeOptions options, Footing footing, NodeAccess access, Started started)
            throws IOException, PkiException, ConsoleException {
        NodeConfig config = options.node();
        ClusterNode cluster = footing.cluster;
        Timers timers = footing.timers;
        SharedSettings settings = footing.settings;
        changes = new NodeChanges(config.data(), footing.state, footing.files::remove, footing.metrics);
        resolver = new Resolver(() -> changes.now().dns(), Resolver::ofTheMachine);
        AcmeRows issued = new AcmeRows(cluster.tables());
        challenges = new Challenges(cluster.tables(), timers::now);
        keys = new NodeKeys(
                config,
                footing.files,
                settings,
                footing.state,
                now -> options.acme().enabled() ? issued.identity(now) : null,
                timers::now);
        cluster.services(() -> {
            ServerIdentity own = keys.own();
            return new TlsCredential(own.key(), own.chain());
        });
        turnTables = new TurnTables(cluster.tables(), footing.random);
        relays = new ClusterRelays(cluster, turnTables, timers, footing.metrics);
        turn = new TurnService(new TurnService.Parts(
                config,
                options.turn(),
                cluster,
                turnTables,
                relays,
                footing.files,
                keys::own,
                changes,
                resolver::addresses,
                timers));
        keys.onReload(turn::refresh);
        started.add("turn meters", new TurnMeters(turn, footing.metrics));
        desk = LoginMechanisms.desk();
        started.add("people", desk::shutdownNow);
        journal = new LoginJournal(desk, System::currentTimeMillis);
        others = new OtherRelays(cluster.tables(), resolver::addresses);
        offers = new XmppOptions(
                config,
                options.xmpp(),
                keys.keys(),
                access.authorities,
                new OfferedRelays(relays, others, timers::now),
                journal,
                BufferBudgets.ofNode(footing.metrics));
        ReservedAddresses infrastructure = new ReservedAddresses(cluster.tables());
        started.add("reserved addresses", infrastructure);
        List<Network> reserved = options.xmpp().limits().reservedNetworks();
        gate = new HandshakeGate(
                HandshakeLimits.ofThisNode(),
                infrastructure.or(
                        peer -> !reserved.isEmpty() && reserved.stream().anyMatch(network -> network.contains(peer))),
                timers::nanos,
                footing.metrics);
        service = new XmppService(
                config,
                listening -> XmppServer.open(
                        offers.settings(listening).withGate(gate),
                        cluster,
                        access.mechanisms,
                        access.accounts,
                        access.callBridges,
                        footing.loops,
                        timers,
                        footing.metrics));
        xmpp = new XmppSwitch(new XmppSwitch.Parts(options.xmpp(), cluster, settings, keys, service, changes));
        Entries entries = new Entries(cluster.directory(), access.accounts, access.callBridges, settings);
        people = new People(cluster, entries, service::online, journal, desk);
        domainFiles = new DomainFiles(settings, Preflight.of(config), timers::now, footing.metrics);
        acme = new Acme(
                new Acme.Parts(
                        options.acme(),
                        cluster,
                        settings,
                        issued,
                        challenges,
                        Preflight.of(config),
                        config.listen().shared() != 0,
                        () -> changes.now().certificate() == null
                                && config.tls().key() == null,
                        () -> changes.later(xmpp::renew),
                        timers::now),
                footing.metrics);
        started.add("ACME client", acme);
    }
}
