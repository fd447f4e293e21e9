package org.trestle.node;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.Operators;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.accounts.SshAccess;
import org.trestle.auth.accounts.TableAccounts;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.TableCallBridges;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeAddress;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Questions;
import org.trestle.cluster.api.Role;
import org.trestle.cluster.api.StateFingerprint;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.sim.LocalDirectory;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.net.ServerTls;
import org.trestle.node.alarms.Alarm;
import org.trestle.node.alarms.Alarms;
import org.trestle.node.alarms.AllAlarms;
import org.trestle.node.alarms.ClusterAlarms;
import org.trestle.node.alarms.out.FakeOut;
import org.trestle.node.backup.BackupCommands;
import org.trestle.node.backup.NodeFiles;
import org.trestle.node.backup.Snapshots;
import org.trestle.node.config.ConfigurationException;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.console.Capability;
import org.trestle.node.console.Commands;
import org.trestle.node.console.Finding;
import org.trestle.node.dns.DnsCommands;
import org.trestle.node.dns.FakeZones;
import org.trestle.node.doctor.Machine;
import org.trestle.node.drain.NodeDrain;
import org.trestle.node.journal.FakeJournal;
import org.trestle.node.people.Entries;
import org.trestle.node.people.Everyone;
import org.trestle.node.people.FakeQuestions;
import org.trestle.node.people.LoginJournal;
import org.trestle.node.people.People;
import org.trestle.node.people.Settled;
import org.trestle.node.pki.FileArea;
import org.trestle.node.pki.NamedFiles;
import org.trestle.node.pki.Preflight;
import org.trestle.node.probe.BridgeProbe;
import org.trestle.node.probe.Doors;
import org.trestle.node.probe.FakeProbe;
import org.trestle.node.settings.NodeChanges;
import org.trestle.node.settings.NodeState;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.ssh.SshCommands;
import org.trestle.node.ssh.SshConfig;
import org.trestle.node.ssh.SshPlace;
import org.trestle.node.support.Facts;
import org.trestle.node.support.KnownSecrets;
import org.trestle.node.support.SupportCommands;
import org.trestle.node.syslog.FakeLog;
import org.trestle.node.syslog.SyslogCommands;
import org.trestle.node.turn.RelayRefusals;
import org.trestle.node.turn.TurnConfig;
import org.trestle.node.turn.TurnControl;
import org.trestle.node.turn.TurnTables;
import org.trestle.node.turn.other.OtherRelays;
import org.trestle.node.watch.Bridges;
import org.trestle.node.watch.FakeWatch;
import org.trestle.node.watch.Watch;
import org.trestle.node.xmpp.XmppControl;
import org.trestle.turn.journal.RelayJournal;
import org.trestle.xmpp.feature.jitsi.Setup;
import org.trestle.xmpp.feature.muc.model.Affiliation;
import org.trestle.xmpp.feature.muc.store.Seats;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.server.Elsewhere;
import org.trestle.xmpp.server.Online;
import org.trestle.xmpp.server.Remaining;

/**
 * An in-process node with real tables, accounts and call bridges. Membership is faked and only reports what was
 * requested.
 */
final class FakeNode implements XmppControl, Membership {
    static final NodeId SELF = new NodeId("1f00000000000001");
    static final NodeId SECOND = new NodeId("2f00000000000002");
    static final NodeId GONE = new NodeId("4f00000000000004");
    static final NodeId THIRD = new NodeId("3f00000000000003");

    private final LocalTables tables = new LocalTables();
    private final SecureRandom random = new CountingRandom();
    private final CallBridges callBridges = new TableCallBridges(tables, random);
    private final Accounts accounts = new TableAccounts(
            tables,
            new KeyDerivation(random, 1, 16),
            InstantSource.system(),
            ServedDomains.only(new SharedSettings(tables)::domainNames));
    private final Operators operators = new Operators(tables, new KeyDerivation(random, 1, 16));
    private final Path data;
    private final FileArea files;
    private final Directory directory = new LocalDirectory();
    private final FakeQuestions second = new FakeQuestions(Map.of());
    private final FakeQuestions questions = new FakeQuestions(Map.of(SECOND, second));
    private final People people;
    List<String> objections = List.of();

    /** Selects the hosts whose certificate covers their name. */
    Predicate<String> certified = host -> true;

    /** The host name of this node; null if it has only an address. */
    @Nullable
    String host = "xmpp1.example.com";

    /** Additional alarms of this node. */
    final List<Alarm> trouble = new ArrayList<>();

    /** The alarms of the second node. */
    final List<Alarm> elsewhere = new ArrayList<>();

    final List<Finding> ground = new ArrayList<>();
    final Alarms alarms = new Alarms(List.of(new ClusterAlarms(cluster()), () -> trouble), new StoppedTime());
    private final Watch watch;
    final FakeZones zones = FakeZones.ofTheOlderArticle();
    private final DnsCommands.Parts dns;
    private final BridgeProbe probe;
    private final Doors doors;

    /** The ports that no node can reach, with the error for each. */
    final Map<Integer, String> shut = new HashMap<>();

    private final NodeFiles nodeFiles;
    private final Snapshots snapshots;
    private final SupportCommands.Parts support;
    private final SyslogCommands syslog;
    private final NodeChanges changes;
    private NodeState state = NodeState.NEW;
    final FakeTurn turn = new FakeTurn(new TurnTables(tables, random), this);
    ClusterStatus status = Statuses.alone();
    private @Nullable String drainedTo;
    private Remaining remaining = new Remaining(3, 2, null, false);

    FakeNode(Path data) throws IOException {
        this.data = data;
        try (InputStream key = Objects.requireNonNull(FakeNode.class.getResourceAsStream("/keys/ssh.key"))) {
            Files.write(Files.createDirectories(data.resolve("tls")).resolve("ssh.key"), key.readAllBytes());
        }
        files = FileArea.in(data);
        changes = new NodeChanges(data, NodeState.NEW, unused -> {}, new SimpleMeterRegistry());
        people(second, Stream.of(online("bob@example.com/desk", Online.Role.AWAY, "10.61.7.9")));
        people = people(
                questions,
                Stream.of(
                        online("cb1.example.com", Online.Role.ACTIVE, "10.61.7.20"),
                        online("alice@example.com/phone\u202e", Online.Role.SESSION, "10.61.7.8")));
        watch(second);
        watch = watch(questions);
        dns(second);
        dns = dns(questions);
        probe(second);
        probe = probe(questions);
        doors(second);
        doors = doors(questions);
        nodeFiles = new NodeFiles(config(data), new NodeConfig.Tls(null, null, null), files);
        snapshots(second);
        snapshots = snapshots(questions);
        new AllAlarms(new Alarms(List.of(() -> elsewhere), new StoppedTime()), new FakeCluster(second));
        new RelayRefusals(new RelayJournal(System::currentTimeMillis), new FakeCluster(second));
        support = support(data);
        syslog = FakeLog.of(changes);
    }

    private static NodeConfig config(Path data) {
        return options(data).node();
    }

    private static TurnConfig turnConfig(Path data) {
        return options(data).turn();
    }

    private static NodeOptions options(Path data) {
        try {
            return NodeOptions.load(null, data);
        } catch (ConfigurationException wrong) {
            throw new IllegalStateException(wrong);
        }
    }

    private Snapshots snapshots(Questions node) {
        return new Snapshots(
                new FakeCluster(node),
                new Everyone(new FakeCluster(node)),
                nodeFiles,
                this::state,
                Runnable::run,
                () -> Instant.parse("2026-11-21T15:30:00Z"));
    }

    private Watch watch(Questions node) {
        Cluster cluster = new FakeCluster(node);
        return FakeWatch.of(cluster, new Bridges(cluster, callBridges, settings()));
    }

    private DnsCommands.Parts dns(Questions node) {
        return zones.node(new FakeCluster(node), settings(), changes);
    }

    private BridgeProbe probe(Questions node) {
        Cluster cluster = new FakeCluster(node);
        return FakeProbe.of(
                new BridgeProbe.Parts(
                        cluster,
                        settings(),
                        callBridges,
                        new LoginJournal(Runnable::run, System::currentTimeMillis),
                        new Settled(callBridges, directory, Instant::now),
                        zones.resolver(() -> changes.now().dns()),
                        new Everyone(cluster),
                        Runnable::run),
                host -> certified.test(host));
    }

    private Doors doors(Questions node) {
        Cluster cluster = new FakeCluster(node);
        return FakeProbe.doors(
                new Doors.Parts(
                        cluster,
                        new Everyone(cluster),
                        zones.resolver(() -> changes.now().dns()),
                        5223,
                        0,
                        () -> state().enabled(),
                        watch::bridgesConnected,
                        Runnable::run),
                shut);
    }

    /** Registers a component connection on this node. */
    void connected(String domain) {
        directory.attach(domain, "of " + domain);
    }

    /** Registers the focus, one videobridge that accepts meetings, and one that reports no statistics. */
    void conference(String domain) {
        Setup setup = Setup.of(domain, false);
        Jid focus = setup.focus().withResource("focus");
        Jid bridge = Jid.of("jvb@auth." + domain + "/one");
        String stats = "<stats xmlns='http://jitsi.org/protocol/colibri'><stat name='drain' value='false'/>"
                + "<stat name='stress_level' value='0.25'/></stats>";
        for (Jid each : List.of(focus, bridge)) {
            directory.bind(each.bare().toString(), String.valueOf(each.resource()), "of " + each, new byte[0]);
        }
        Seats.take(tables, setup.brewery(), "focus", focus, "");
        Seats.take(tables, setup.brewery(), "jvb-1", bridge, stats);
        Seats.take(tables, setup.brewery(), "jvb-2", Jid.of("jvb@auth." + domain + "/two"), "");
    }

    /** Creates two persistent rooms, one of them with an occupant. */
    void rooms() {
        BareJid team = BareJid.of("team@conference.example.com");
        Seats.persistentRoom(tables, team, Map.of("alice@example.com", Affiliation.OWNER));
        Seats.take(tables, team, "Alice", Jid.of("alice@example.com/desk"), "<show>away</show>");
        Seats.persistentRoom(
                tables, BareJid.of("archive@conference.example.com"), Map.of("bob@example.com", Affiliation.OWNER));
    }

    private static Online online(String jid, Online.Role role, String address) {
        return new Online(jid, role, address, role != Online.Role.ACTIVE, Instant.parse("2026-11-21T15:30:00Z"));
    }

    /** Creates the session query of one node, with some refused logins on the second node. */
    private People people(Questions node, Stream<Online> online) {
        LoginJournal journal = new LoginJournal(
                Runnable::run, () -> Instant.parse("2026-11-21T15:30:00Z").toEpochMilli());
        if (node.equals(second)) {
            InetSocketAddress peer = new InetSocketAddress("10.61.7.9", 4000);
            journal.refused(peer, "eve@example.com", "no-account", "there is no such account");
            journal.refused(peer, "eve@example.com", "no-account", "there is no such account");
        }
        List<Online> all = online.toList();
        Entries entries = new Entries(directory, accounts, callBridges, settings());
        return new People(new FakeCluster(node), entries, all::stream, journal, Runnable::run);
    }

    private final class FakeCluster implements Cluster {
        private final Questions questions;

        private FakeCluster(Questions questions) {
            this.questions = questions;
        }

        @Override
        public Questions questions() {
            return questions;
        }

        @Override
        public NodeId self() {
            return questions.equals(second) ? SECOND : SELF;
        }

        @Override
        public Tables tables() {
            return tables;
        }

        @Override
        public Directory directory() {
            return directory;
        }

        @Override
        public NodeBus bus() {
            throw new UnsupportedOperationException();
        }

        @Override
        public StateFingerprint fingerprint() {
            return new StateFingerprint(40, "3b".repeat(32));
        }

        @Override
        public ClusterStatus status() {
            return status;
        }

        @Override
        public boolean serving() {
            return true;
        }

        @Override
        public CompletionStage<Void> standAside(boolean on) {
            if (on && status.peers().size() > 1) {
                status = Statuses.whole(SECOND);
            }
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public Subscription onServing(Consumer<Boolean> listener) {
            listener.accept(true);
            return () -> {};
        }
    }

    Commands commands() {
        return Capabilities.commands(capabilities());
    }

    List<Capability> capabilities() {
        List<Capability> all = Capabilities.of(new Capabilities.Parts(
                cluster(),
                this,
                settings(),
                accounts,
                operators,
                callBridges,
                random,
                new NamedFiles(files, this::state),
                new Preflight(ServerTls.Provider.AUTO, host),
                this,
                people,
                watch,
                FakeJournal.of(data, cluster(), new StoppedTime()),
                turn,
                new RelayRefusals(turn.journal(), cluster()),
                new AllAlarms(alarms, cluster()),
                FakeOut.of(cluster(), alarms, new StoppedTime()),
                dns,
                probe,
                doors,
                new SshCommands.Parts(
                        cluster(), operators, new SshAccess(tables), new SshPlace(new SshConfig(2222), data)),
                new BackupCommands.Parts(
                        cluster(),
                        this,
                        snapshots,
                        nodeFiles,
                        this,
                        turn,
                        changes,
                        account -> accounts.standing(account).expiry() != null),
                new NodeDrain(new NodeDrain.Parts(cluster(), this, turn, 5223, 0, new StoppedTime())),
                support,
                syslog,
                new FakeGround(() -> ground)));
        for (Capability each : all) {
            if (each instanceof SupportCommands answering) {
                answering.begin();
            }
        }
        return all;
    }

    private SupportCommands.Parts support(Path data) {
        return new SupportCommands.Parts(
                new Everyone(cluster()),
                watch,
                new Facts(new Facts.Parts(
                        Map.of("trestle.turn.users", "(not shown)"),
                        this::state,
                        Map::of,
                        () -> Machine.now(data),
                        () -> Instant.parse("2026-11-21T15:30:00Z"))),
                new KnownSecrets(callBridges, turn.shared(), new OtherRelays(tables), turnConfig(data), null),
                callBridges,
                Runnable::run,
                () -> Instant.parse("2026-11-21T15:30:00Z"));
    }

    /** Adds a line to this node's log. */
    void log(String message) {
        FakeWatch.log(watch, message);
    }

    @Override
    public void begin() {}

    @Override
    public void close() {}

    Cluster cluster() {
        return new FakeCluster(questions);
    }

    CallBridges callBridges() {
        return callBridges;
    }

    Accounts accounts() {
        return accounts;
    }

    SharedSettings settings() {
        return new SharedSettings(tables);
    }

    FileArea files() {
        return files;
    }

    TurnControl turn() {
        return turn;
    }

    @Override
    public NodeState state() {
        return state;
    }

    @Override
    public void change(NodeState after) {
        state = after;
    }

    @Override
    public void drain(@Nullable String host) {
        drainedTo = host;
    }

    @Override
    public @Nullable String drainedTo() {
        return drainedTo;
    }

    @Override
    public void leave(@Nullable Elsewhere elsewhere) {
        remaining = elsewhere == null ? new Remaining(3, 2, null, false) : new Remaining(2, 1, "cb1.example.com", true);
    }

    @Override
    public Remaining remaining() {
        return remaining;
    }

    @Override
    public void restart() {}

    @Override
    public int maxSessions() {
        return 50;
    }

    @Override
    public List<String> objections() {
        return objections;
    }

    @Override
    public Serving serving() {
        NodeState.Certificate certificate = state.certificate();
        return new Serving(
                state.enabled(),
                state.enabled() ? "XMPP server running" : "XMPP server not running (disabled)",
                state.listen().isEmpty() ? List.of("0.0.0.0") : state.listen(),
                certificate == null ? "self.key" : certificate.key(),
                certificate == null ? "self.crt" : certificate.certificate(),
                certificate == null ? null : certificate.bundle());
    }

    @Override
    public CompletionStage<Void> initialize(Consumer<String> progress) {
        if (status.clustered()) {
            progress.accept("this node is a member of a cluster already");
            return CompletableFuture.completedFuture(null);
        }
        progress.accept("making the cluster's certificate authority");
        status = new ClusterStatus(
                SELF,
                true,
                Role.LEADER,
                1,
                SELF,
                Duration.ofMillis(1500),
                Instant.parse("2026-11-21T15:30:00.5Z"),
                9,
                List.of(Statuses.peer(SELF, 1, true, Duration.ZERO)));
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Invitation> invite(Duration validity) {
        return CompletableFuture.completedFuture(new Invitation(
                "tr1-token", Instant.parse("2026-11-21T15:30:00Z").plus(validity)));
    }

    @Override
    public CompletionStage<Void> join(NodeAddress member, String token, boolean dropData, Consumer<String> progress) {
        progress.accept("asking " + member);
        if (!dropData && tables.rows("callbridges").size() > 0) {
            return CompletableFuture.failedFuture(
                    new MembershipException("this node has of its own: 1 of callbridges. Repeat with --drop-data"));
        }
        status = Statuses.three(Role.FOLLOWER, SECOND, true);
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Void> form(List<NodeAddress> nodes, Consumer<String> progress) {
        return nodes.size() > 1
                ? join(nodes.get(0), "", true, progress)
                : CompletableFuture.failedFuture(new MembershipException("this node is at 10.61.7.1:5290"));
    }

    @Override
    public CompletionStage<Void> leave(
            boolean force, Supplier<CompletionStage<Void>> silence, Consumer<String> progress) {
        if (!force && status.role() == Role.NO_QUORUM && status.notice() == null) {
            return CompletableFuture.failedFuture(new MembershipException("this node has lost its cluster"));
        }
        boolean others = status.peers().size() > 1;
        return (others ? silence.get() : CompletableFuture.<Void>completedFuture(null)).thenAccept(silent -> {
            progress.accept("leaving");
            status = Statuses.alone();
        });
    }

    @Override
    public List<Former> former() {
        return List.of(new Former(GONE, "xmpp4", Instant.parse("2026-11-20T08:00:00Z")));
    }

    @Override
    public CompletionStage<Void> remove(NodeId node, boolean force, Consumer<String> progress) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Void> trust(String bundle) {
        return CompletableFuture.completedFuture(null);
    }
}
