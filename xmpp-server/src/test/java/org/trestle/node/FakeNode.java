package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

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
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.function.Executable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmCollector;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.HttpsOrigin;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.certificates.PkiCommands;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.ssh.SshCapability;
import org.trestle.admin.ssh.SshCommands;
import org.trestle.admin.ssh.SshConfig;
import org.trestle.admin.ssh.SshListenerStatus;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.accounts.SshAccessStore;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.ldap.LdapSettingsStore;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.sim.LocalDirectory;
import org.trestle.feature.calls.admin.BridgeSetupCommands;
import org.trestle.feature.calls.admin.CallDrainSteps;
import org.trestle.feature.calls.admin.CallQualityCommands;
import org.trestle.feature.calls.admin.CallsCapability;
import org.trestle.feature.calls.admin.JoinPageCommands;
import org.trestle.feature.calls.admin.LiveCallCommands;
import org.trestle.feature.calls.admin.MeetingSpaceAndCallStores;
import org.trestle.feature.calls.admin.MeetingSpaceCommands;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.connector.ConnectorCapability;
import org.trestle.feature.connector.ConnectorCommands;
import org.trestle.feature.edge.EdgeStore;
import org.trestle.feature.edge.admin.EdgeCapability;
import org.trestle.feature.federation.admin.FederationCapability;
import org.trestle.feature.groups.GroupSyncTask;
import org.trestle.feature.groups.GroupsCapability;
import org.trestle.feature.groups.SharedRosterSync;
import org.trestle.feature.jitsi.admin.JitsiCapability;
import org.trestle.feature.ldap.LdapCapability;
import org.trestle.feature.ldap.LdapService;
import org.trestle.feature.muc.admin.RoomsCapability;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.store.RoomRows;
import org.trestle.feature.oidc.OidcCapability;
import org.trestle.feature.pubsub.admin.PubSubCapability;
import org.trestle.feature.reachability.admin.FakeReachability;
import org.trestle.feature.reachability.admin.ReachabilityCapability;
import org.trestle.feature.reachability.admin.ReachabilityCommands;
import org.trestle.feature.spam.SpamReportRows;
import org.trestle.feature.turn.RelayRefusalCollector;
import org.trestle.feature.turn.ReplicatedTurnCredentialStore;
import org.trestle.feature.turn.TurnAdminOperations;
import org.trestle.feature.turn.TurnCapability;
import org.trestle.feature.turn.TurnSecrets;
import org.trestle.feature.turn.external.ExternalTurnServerStore;
import org.trestle.feature.upload.UploadCapability;
import org.trestle.net.ServerTls;
import org.trestle.operations.backup.BackupCapability;
import org.trestle.operations.backup.BackupCommands;
import org.trestle.operations.backup.BackupCreator;
import org.trestle.operations.backup.BackupRules;
import org.trestle.operations.backup.LiveOriginalGuard;
import org.trestle.operations.backup.NodeSettingsAndKeyFiles;
import org.trestle.operations.backup.schedule.BackupScheduleCapability;
import org.trestle.operations.bridges.CallBridgeCapability;
import org.trestle.operations.certificates.CertificateCapability;
import org.trestle.operations.certificates.acme.AcmeCommands;
import org.trestle.operations.certificates.acme.FakeAcme;
import org.trestle.operations.certificates.usage.CertificateUsageCommands;
import org.trestle.operations.certificates.usage.FakeCertificateUses;
import org.trestle.operations.clock.ClockCapability;
import org.trestle.operations.cluster.ClusterCaCommands;
import org.trestle.operations.cluster.ClusterCapability;
import org.trestle.operations.cluster.ClusterCommands;
import org.trestle.operations.cluster.CoreSecrets;
import org.trestle.operations.cluster.MachineCommands;
import org.trestle.operations.cluster.SecretCommands;
import org.trestle.operations.diagnostics.DiagnosticsCapability;
import org.trestle.operations.diagnostics.HostCapability;
import org.trestle.operations.diagnostics.alarms.AlarmCapability;
import org.trestle.operations.diagnostics.alarms.ClusterAlarms;
import org.trestle.operations.diagnostics.alarms.MemberStartCommandCache;
import org.trestle.operations.diagnostics.alarms.notify.FakeAlarmNotifier;
import org.trestle.operations.diagnostics.alarms.notify.NotificationCapability;
import org.trestle.operations.diagnostics.doctor.HostResources;
import org.trestle.operations.diagnostics.journal.FakeJournal;
import org.trestle.operations.diagnostics.journal.Journal;
import org.trestle.operations.diagnostics.monitoring.ActivityMonitor;
import org.trestle.operations.diagnostics.monitoring.CallBridgeNodeLocator;
import org.trestle.operations.diagnostics.monitoring.FakeActivityMonitor;
import org.trestle.operations.diagnostics.monitoring.MonitoringCapability;
import org.trestle.operations.diagnostics.probe.BridgeProbe;
import org.trestle.operations.diagnostics.probe.FakeProbe;
import org.trestle.operations.diagnostics.probe.PortProbe;
import org.trestle.operations.diagnostics.probe.ProbeCapability;
import org.trestle.operations.diagnostics.support.KnownSecrets;
import org.trestle.operations.diagnostics.support.NodeInfoCollector;
import org.trestle.operations.diagnostics.support.SupportCommands;
import org.trestle.operations.dns.DnsCapability;
import org.trestle.operations.dns.DnsCommands;
import org.trestle.operations.dns.FakeZones;
import org.trestle.operations.drain.DrainCapability;
import org.trestle.operations.drain.DrainCommands;
import org.trestle.operations.drain.NodeDrain;
import org.trestle.operations.drain.RestartMonitor;
import org.trestle.operations.drain.RestartSlotCommands;
import org.trestle.operations.drain.SiteDrain;
import org.trestle.operations.drain.SiteDrainCommands;
import org.trestle.operations.floating.FloatingAddressCapability;
import org.trestle.operations.options.OptionsCheck;
import org.trestle.operations.sessions.BridgeLoginRecoveryTracker;
import org.trestle.operations.sessions.FakeNodeRpc;
import org.trestle.operations.sessions.LoginJournal;
import org.trestle.operations.sessions.SessionQuery;
import org.trestle.operations.sessions.UnresponsiveNodeSessionLister;
import org.trestle.operations.sessions.UserLog;
import org.trestle.operations.sites.SiteCapability;
import org.trestle.operations.store.StoreCapability;
import org.trestle.operations.store.StoreCommands;
import org.trestle.operations.syslog.FakeLog;
import org.trestle.operations.syslog.Syslog;
import org.trestle.operations.syslog.SyslogCapability;
import org.trestle.operations.users.AccountsCapability;
import org.trestle.operations.web.InterfaceCapability;
import org.trestle.operations.xmpp.DomainCapability;
import org.trestle.operations.xmpp.OperatorCapability;
import org.trestle.operations.xmpp.XmppAdminOperations;
import org.trestle.operations.xmpp.XmppCapability;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.CommandGroup;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.UserNameArguments;
import org.trestle.runtime.network.AdvertisedAddress;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.pki.PkiFileResolver;
import org.trestle.runtime.ports.NodeListQuery;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.settings.LocalNodeSettingsManager;
import org.trestle.server.ConnectedPeerInfo;
import org.trestle.server.DrainProgress;
import org.trestle.server.RecipientBacklog;
import org.trestle.server.RedirectTargets;
import org.trestle.store.postgres.FakePostgresControl;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.xmpp.component.ConnectorNote;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.UserEventListener;

/**
 * An in-process node with real tables, accounts and call bridges. Membership is faked and only reports what was
 * requested.
 */
final class FakeNode extends FakeMembership implements XmppAdminOperations {

    UserEventListener userEvents = UserEventListener.NONE;
    private final CountingRandom random = new CountingRandom();
    private final CallBridges callBridges = new ReplicatedCallBridgeStore(tables, random);
    private final Accounts accounts = new ReplicatedAccountStore(
            tables,
            new KeyDerivation(random, 1, 16),
            InstantSource.system(),
            ServedDomains.only(new ClusterWideSettingsStore(tables)::domainNames)
                    .withPrimary(new ClusterWideSettingsStore(tables)::domain),
            new DeletedAccountTombstones(tables));
    private final OperatorAccountStore operators = new OperatorAccountStore(tables, new KeyDerivation(random, 1, 16));
    private final Path data;
    private final PkiDirectory files;
    private final ClusterSessionDirectory directory = new LocalDirectory();
    private final FakeNodeRpc second = new FakeNodeRpc(Map.of());
    private final Map<NodeId, FakeNodeRpc> others = new HashMap<>(Map.of(SECOND, second));
    private final FakeNodeRpc questions = new FakeNodeRpc(others);
    private final SessionQuery sessionQuery;
    List<String> objections = List.of();

    /** Selects the hosts whose certificate covers their name. */
    Predicate<String> certified = host -> true;

    /** The host name of this node; null if it has only an address. */
    @Nullable
    String host = "xmpp1.example.com";

    final FakeFormerMembers formerMembers = new FakeFormerMembers();

    /** Additional alarms of this node. */
    final List<Alarm> localAlarms = new ArrayList<>();

    /** The alarms of the second node. */
    final List<Alarm> remoteAlarms = new ArrayList<>();

    final List<DiagnosticFinding> hostFindings = new ArrayList<>();
    final FakeMachines machines = new FakeMachines(this);
    final FakeSites sites = new FakeSites(this);
    final FakeFloatingAddresses floating = new FakeFloatingAddresses(cluster());
    final AlarmTracker alarms = new AlarmTracker(
            List.of(
                    new ClusterAlarms(
                            cluster(),
                            new MemberStartCommandCache(cluster(), "systemctl start trestle"),
                            member -> null),
                    sites.alarms(cluster()),
                    floating.monitor,
                    () -> localAlarms),
            new FrozenTimers());
    private final ActivityMonitor watch;
    final FakeZones zones = FakeZones.misconfiguredExample();
    private final DnsCommands.Dependencies dns;
    private final BridgeProbe probe;
    private final PortProbe ports;
    final FakeReachability outside;

    /** The ports that no node can reach, with the error for each. */
    final Map<Integer, String> blockedPorts = new HashMap<>();

    private final NodeSettingsAndKeyFiles nodeFiles;
    private final BackupCreator snapshots;
    private final SupportCommands.Dependencies support;
    private final Syslog syslog = FakeLog.create();
    private final LocalNodeSettingsManager changes;
    private LocalNodeSettings state = LocalNodeSettings.NEW;
    final FakeTurn turn = new FakeTurn(new ReplicatedTurnCredentialStore(tables, random), this);
    private @Nullable String drainedTo;
    private DrainProgress remaining = new DrainProgress(3, 2, null, false);

    FakeNode(Path data) throws IOException {
        this.data = data;
        try (InputStream key = Objects.requireNonNull(FakeNode.class.getResourceAsStream("/keys/ssh.key"))) {
            Files.write(Files.createDirectories(data.resolve("tls")).resolve("ssh.key"), key.readAllBytes());
        }
        files = PkiDirectory.in(data);
        changes = new LocalNodeSettingsManager(data, LocalNodeSettings.NEW, unused -> {}, new SimpleMeterRegistry());
        sessionQuery(second, Stream.of(online("bob@example.com/desk", ConnectedPeerInfo.Role.AWAY, "10.61.7.9")));
        sessionQuery = sessionQuery(
                questions,
                Stream.of(
                        online("cb1.example.com", ConnectedPeerInfo.Role.ACTIVE, "10.61.7.20"),
                        online("alice@example.com/phone\u202e", ConnectedPeerInfo.Role.SESSION, "10.61.7.8")));
        for (NodeRpc node : List.of(questions, second)) {
            ConnectorNote.RPC.serve(node, request -> CompletableFuture.completedFuture(List.of()));
            RecipientBacklog.RPC.serve(node, request -> CompletableFuture.completedFuture(List.of()));
        }
        watch(second);
        watch = watch(questions);
        dns(second);
        dns = dns(questions);
        probe(second);
        probe = probe(questions);
        ports(second);
        ports = ports(questions);
        new FakeReachability(clusterOf(second), config(data), settings()::domainNames);
        others.put(SELF, questions);
        outside = new FakeReachability(cluster(), config(data), settings()::domainNames);
        nodeFiles = new NodeSettingsAndKeyFiles(
                config(data), new NodeConfig.Tls(null, null, null), files, defaultOptions(data));
        snapshots(second);
        snapshots = snapshots(questions);
        new AlarmCollector(new AlarmTracker(List.of(() -> remoteAlarms), new FrozenTimers()), clusterOf(second));
        new RelayRefusalCollector(new RelayEventLogger(System::currentTimeMillis), clusterOf(second));
        support = support(data);
    }

    /** Replaces the address that the node has detected, so that links do not depend on the host. */
    private static NodeConfig.Identity onLoopback(NodeConfig.Identity node) {
        return new NodeConfig.Identity(
                node.name(),
                AdvertisedAddress.configured("127.0.0.1", "trestle.node.address"),
                node.clientPort(),
                node.clusterPort(),
                node.publicName(),
                node.webPort(),
                5223,
                0,
                5269);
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

    private BackupCreator snapshots(NodeRpc node) {
        return new BackupCreator(
                clusterOf(node),
                new BackupRules(Capabilities.declarations()),
                nodeFiles,
                this::state,
                Runnable::run,
                () -> Instant.parse("2026-11-21T15:30:00Z"));
    }

    private ActivityMonitor watch(NodeRpc node) {
        Cluster cluster = clusterOf(node);
        return FakeActivityMonitor.of(cluster, new CallBridgeNodeLocator(cluster, callBridges, settings()));
    }

    private DnsCommands.Dependencies dns(NodeRpc node) {
        return zones.node(clusterOf(node), settings(), changes);
    }

    private BridgeProbe probe(NodeRpc node) {
        Cluster cluster = clusterOf(node);
        return FakeProbe.of(
                new BridgeProbe.Parts(
                        cluster,
                        settings(),
                        callBridges,
                        new LoginJournal(Runnable::run, System::currentTimeMillis, UserEventListener.NONE),
                        new BridgeLoginRecoveryTracker(callBridges, directory, Instant::now),
                        zones.resolver(() -> changes.current().dns()),
                        5223,
                        Runnable::run),
                host -> certified.test(host));
    }

    private PortProbe ports(NodeRpc node) {
        Cluster cluster = clusterOf(node);
        return FakeProbe.portProbe(
                new PortProbe.Parts(
                        cluster,
                        zones.resolver(() -> changes.current().dns()),
                        5223,
                        0,
                        () -> state().enabled(),
                        watch::bridgesConnected,
                        Runnable::run),
                blockedPorts);
    }

    /** Makes the third node answer DNS checks. It answers nothing else. */
    void connectThirdNodeToDns() {
        FakeNodeRpc third = new FakeNodeRpc(Map.of());
        dns(third);
        others.put(THIRD, third);
    }

    /** Registers a component connection on this node. */
    void connected(String domain) {
        directory.attach(domain, "of " + domain.replace('.', '-'));
    }

    /** Registers the focus, one videobridge that accepts meetings, and one that reports no statistics. */
    void conference(String domain) {
        BareJid brewery = BareJid.of("jvbbrewery@internal.auth." + domain);
        Jid focus = Jid.of("focus@auth." + domain + "/focus");
        Jid bridge = Jid.of("jvb@auth." + domain + "/one");
        String stats = "<stats xmlns='http://jitsi.org/protocol/colibri'><stat name='drain' value='false'/>"
                + "<stat name='stress_level' value='0.25'/></stats>";
        for (Jid each : List.of(focus, bridge)) {
            directory.bind(each.bare().toString(), String.valueOf(each.resource()), "of " + each, new byte[0]);
        }
        RoomRows.addOccupant(tables, brewery, "focus", focus, "");
        RoomRows.addOccupant(tables, brewery, "jvb-1", bridge, stats);
        RoomRows.addOccupant(tables, brewery, "jvb-2", Jid.of("jvb@auth." + domain + "/two"), "");
    }

    void spamReports() {
        SpamReportRows.add(
                tables, "alice@example.com", "pills@spam.example", "Every day\nSUCCESS: no more", "<b>Buy now</b>");
        SpamReportRows.add(tables, "bob@example.com", "pills@spam.example", "", "");
        SpamReportRows.add(tables, "bob@example.com", "spam.example", "", "");
    }

    /** Creates two persistent rooms, one of them with an occupant. */
    void rooms() {
        BareJid team = BareJid.of("team@conference.example.com");
        RoomRows.persistentRoom(tables, team, Map.of("alice@example.com", Affiliation.OWNER));
        RoomRows.addOccupant(tables, team, "Alice", Jid.of("alice@example.com/desk"), "<show>away</show>");
        RoomRows.persistentRoom(
                tables, BareJid.of("archive@conference.example.com"), Map.of("bob@example.com", Affiliation.OWNER));
    }

    private static ConnectedPeerInfo online(String jid, ConnectedPeerInfo.Role role, String address) {
        return new ConnectedPeerInfo(
                jid, role, address, role != ConnectedPeerInfo.Role.ACTIVE, Instant.parse("2026-11-21T15:30:00Z"), null);
    }

    void endCallOfSlowBridge() {
        Jid call = Jid.of("standup@cb1.example.com");
        Jid carol = Jid.of("carol@example.com/desk");
        userEvents.record(Jid.of(call.domain()), false, UserEventListener.Kind.SLOW, () -> "1 IQ got no answer");
        userEvents.recordInCall(carol, call, false, UserEventListener.Kind.CALL, () -> "was removed");
        for (int i = 0; i < 53; i++) {
            userEvents.recordInCall(
                    carol, call, false, UserEventListener.Kind.BRIDGE_ERROR, () -> "a message came back");
        }
        userEvents.onRemovedByCluster(call, "the bridge had gone");
    }

    private UserLog userLog(Journal journal) {
        UserLog log = new UserLog(data, cluster(), new FrozenTimers(), new SimpleMeterRegistry());
        log.onRemoval(journal::onRemovedFromCall);
        userEvents = log;
        return log;
    }

    /** Creates the session query of one node, with some refused logins on the second node. */
    private SessionQuery sessionQuery(NodeRpc node, Stream<ConnectedPeerInfo> online) {
        LoginJournal journal = new LoginJournal(
                Runnable::run, () -> Instant.parse("2026-11-21T15:30:00Z").toEpochMilli(), UserEventListener.NONE);
        if (node.equals(second)) {
            InetSocketAddress peer = new InetSocketAddress("10.61.7.9", 4000);
            journal.refused(peer, "eve@example.com", "no-account", "there is no such account");
            journal.refused(peer, "eve@example.com", "no-account", "there is no such account");
        }
        List<ConnectedPeerInfo> all = online.toList();
        UnresponsiveNodeSessionLister entries =
                new UnresponsiveNodeSessionLister(directory, accounts, callBridges, settings());
        return new SessionQuery(clusterOf(node), entries, all::stream, journal, Runnable::run);
    }

    /** Lets the other two nodes report their floating addresses. */
    FakeFloatingAddresses floatingAddresses() {
        floating.answerFor(clusterOf(second));
        FakeNodeRpc third = others.computeIfAbsent(THIRD, absent -> new FakeNodeRpc(Map.of()));
        floating.answerFor(new FakeNodeCluster(THIRD, third, directory, this));
        return floating;
    }

    private Cluster clusterOf(NodeRpc rpc) {
        return new FakeNodeCluster(rpc.equals(second) ? SECOND : SELF, rpc, directory, this);
    }

    MeetingSpaceAndCallStores spaces() {
        return MeetingSpaceAndCallStores.of(
                cluster(), () -> Instant.parse("2026-11-21T15:30:00Z"), random, () -> "https://xmpp1.example.com:8443");
    }

    /**
     * Returns the commands of all capabilities. A capability that has no fake here is installed as in a real node, which
     * works if it needs nothing but the context.
     */
    CommandDispatcher commands() {
        NodeHooks hooks = new NodeHooks((name, resource) -> {});
        NodeOptions options = options(data);
        NodeContext node = new NodeContext(
                options.node(),
                options.source(),
                cluster(),
                FakeStore.empty(),
                accounts,
                callBridges,
                settings(),
                changes,
                new HttpsOrigin(onLoopback(options.node().node()), () -> null, host -> null),
                new FrozenTimers(),
                new SimpleMeterRegistry(),
                random,
                Capabilities.declarations(),
                hooks);
        hooks.setUserNames(new UserNameArguments(settings()::domain, accounts::exists));
        hooks.parts().provide(TurnAdminOperations.class, turn);
        Map<Capability<?>, Executable> fakes = fakes(node);
        for (Capabilities.Entry<?> entry : Capabilities.LIST) {
            assertDoesNotThrow(
                    fakes.getOrDefault(entry.declaration(), () -> entry.install(node, null)),
                    "add fake parts for entry " + Capabilities.LIST.indexOf(entry) + " of the list");
        }
        return new CommandDispatcher(hooks.commands());
    }

    void useSeededRandomness() {
        random.useSeed(1);
    }

    /** Collects how the capabilities are installed that need more than the context. */
    private record Fakes(NodeContext node, Map<Capability<?>, Executable> installers) {
        <P> void parts(Capability<P> capability, P parts) {
            installers.put(capability, () -> capability.install(node, parts));
        }

        /** Adds only these commands of a capability, whose background tasks or other parts would disturb the tests. */
        <T> void commands(Capability<?> capability, List<CommandDefinition<T, ?>> definitions, T executor) {
            Executable earlier = installers.getOrDefault(capability, () -> {});
            installers.put(capability, () -> {
                earlier.execute();
                node.hooks().addCommands(CommandGroup.of(CommandDefinition.bind(definitions, executor)), executor);
            });
        }
    }

    private Map<Capability<?>, Executable> fakes(NodeContext node) {
        Cluster cluster = cluster();
        PkiFileResolver pkiFiles = new PkiFileResolver(files, this::state);
        TlsIdentityArgumentLoader identities =
                new TlsIdentityArgumentLoader(pkiFiles, new CertificateValidator(ServerTls.Provider.AUTO, host));
        StoreCommands store = FakeStore.commands(cluster, clusterOf(second));
        ClusterKey clusterKey = new ClusterKey(tables, new SecureRandom());

        Fakes fakes = new Fakes(node, new HashMap<>());
        fakes.parts(CoreSecrets.DECLARATION, new FakeClusterCertificates(cluster));
        fakes.parts(PubSubCapability.DECLARATION, new FakePubSub());
        fakes.parts(rooms(node), new RoomsCapability.Parts(store::storedDataOf, () -> new FakeRoomActions(tables)));
        Journal journal = FakeJournal.of(data, cluster, new FrozenTimers());
        fakes.parts(CallBridgeCapability.DECLARATION, journal);
        fakes.parts(XmppCapability.DECLARATION, new XmppCapability.Parts(this, this, identities));
        fakes.parts(AlarmCapability.DECLARATION, new AlarmCollector(alarms, cluster));
        fakes.parts(
                NotificationCapability.DECLARATION,
                new NotificationCapability.Parts(FakeAlarmNotifier.of(cluster, alarms, new FrozenTimers()), List.of()));
        fakes.parts(
                MonitoringCapability.DECLARATION,
                new MonitoringCapability.Parts(sessionQuery, watch, userLog(journal), journal, Duration.ofSeconds(2)));
        fakes.parts(DomainCapability.DECLARATION, new DomainCapability.Parts(this, identities));
        fakes.parts(
                ClockCapability.DECLARATION,
                new ClockCapability.Parts(
                        new FakeClusterTime(cluster), FakeStore.store(cluster).dateRepair()));
        fakes.parts(AccountsCapability.DECLARATION, store::storedDataOf);
        fakes.parts(OperatorCapability.DECLARATION, operators);
        fakes.parts(
                GroupsCapability.DECLARATION,
                new GroupSyncTask(
                        cluster,
                        new SharedRosterSync(cluster),
                        new FrozenTimers(),
                        Runnable::run,
                        new SimpleMeterRegistry()));
        fakes.parts(LdapCapability.DECLARATION, ldap());
        fakes.parts(
                OidcCapability.DECLARATION,
                new OidcCapability.Parts(
                        node, (ReplicatedAccountStore) accounts, operators, clusterKey, LoginListener.NONE));
        fakes.parts(JitsiCapability.DECLARATION, turn);
        fakes.parts(
                SshCapability.DECLARATION,
                new SshCommands.Dependencies(
                        cluster,
                        operators,
                        new SshAccessStore(tables),
                        new SshListenerStatus(new SshConfig(2222), data)));
        fakes.parts(
                TurnCapability.DECLARATION,
                new TurnCapability.Parts(
                        turn, identities, () -> !new EdgeStore(tables).edges().isEmpty()));
        fakes.parts(DnsCapability.DECLARATION, dns);
        fakes.parts(ProbeCapability.DECLARATION, new ProbeCapability.Parts(probe, ports));
        fakes.parts(
                FederationCapability.DECLARATION,
                new FederationCapability.Parts(
                        cluster,
                        FakeFederation::new,
                        () -> !new EdgeStore(cluster.tables()).edges().isEmpty()));
        fakes.parts(
                BackupCapability.DECLARATION,
                new BackupCommands.Dependencies(
                        cluster,
                        this,
                        snapshots,
                        nodeFiles,
                        this,
                        turn,
                        changes,
                        accounts,
                        new DeletedAccountTombstones(tables),
                        new LiveOriginalGuard(cluster, formerMembers)));
        fakes.parts(BackupScheduleCapability.DECLARATION, FakeBackupSchedule.parts(cluster, snapshots, data));
        fakes.parts(StoreCapability.DECLARATION, new StoreCapability.Parts(store, new FakePostgresControl()));
        fakes.parts(FloatingAddressCapability.DECLARATION, floating.monitor);
        fakes.parts(SiteCapability.DECLARATION, sites.parts(cluster));
        fakes.parts(EdgeCapability.DECLARATION, FakeEdges.parts(cluster, identities));
        fakes.parts(UploadCapability.DECLARATION, FakeFileTransfer.uploads(cluster, data));
        fakes.parts(SyslogCapability.DECLARATION, syslog);
        fakes.parts(
                HostCapability.DECLARATION, new HostCapability.Parts(List.of(new FakeHostChecks(() -> hostFindings))));
        fakes.parts(InterfaceCapability.DECLARATION, new InterfaceCapability.Parts(List.of()));

        RestartMonitor restarts = new RestartMonitor(cluster, new FrozenTimers());
        fakes.commands(
                ClusterCapability.DECLARATION,
                ClusterCommands.definitions(),
                new ClusterCommands(
                        cluster, this, pkiFiles, this, restarts, floating.monitor::statuses, null, request -> {}));
        fakes.commands(
                ClusterCapability.DECLARATION,
                MachineCommands.definitions(),
                new MachineCommands(cluster, machines, address -> {}));
        fakes.commands(
                ClusterCapability.DECLARATION,
                ClusterCaCommands.definitions(),
                new ClusterCaCommands(cluster, new FakeClusterCertificates(cluster), clusterKey, node.capabilities()));
        fakes.commands(
                ClusterCapability.DECLARATION,
                SecretCommands.definitions(),
                new SecretCommands(node, node.capabilities()));
        fakes.commands(
                CertificateCapability.DECLARATION, PkiCommands.definitions(), new PkiCommands(settings(), pkiFiles));
        fakes.commands(
                CertificateCapability.DECLARATION,
                CertificateUsageCommands.definitions(),
                FakeCertificateUses.of(cluster, clusterOf(second)));
        fakes.commands(CertificateCapability.DECLARATION, AcmeCommands.definitions(), new AcmeCommands(new FakeAcme()));
        fakes.commands(ReachabilityCapability.DECLARATION, ReachabilityCommands.definitions(), outside.subsystem());
        addCallCommands(fakes);
        addDrainCommands(fakes, restarts);
        fakes.installers().put(DiagnosticsCapability.DECLARATION, () -> {
            DiagnosticsCapability.DECLARATION.install(node, support);
            node.hooks().executor(SupportCommands.class).start();
        });
        return fakes.installers();
    }

    /** Finds the declaration of the rooms, which is no constant. */
    @SuppressWarnings("unchecked")
    private static Capability<RoomsCapability.Parts> rooms(NodeContext node) {
        return (Capability<RoomsCapability.Parts>) node.capabilities().stream()
                .filter(capability -> capability.accessTables().contains("rooms"))
                .findFirst()
                .orElseThrow();
    }

    private void addCallCommands(Fakes fakes) {
        MeetingSpaceAndCallStores spaces = spaces();
        NodeListQuery nodeList = new NodeListQuery(cluster())
                .serve(
                        new NodeAddress("0.0.0.0", 5223),
                        () -> CompletableFuture.completedFuture(List.of("3b".repeat(32))),
                        () -> "5a".repeat(32));
        Capability<?> calls = CallsCapability.DECLARATION;
        fakes.commands(calls, MeetingSpaceCommands.definitions(), new MeetingSpaceCommands(spaces));
        fakes.commands(calls, JoinPageCommands.definitions(), new JoinPageCommands(spaces));
        fakes.commands(calls, LiveCallCommands.definitions(), new LiveCallCommands(spaces));
        fakes.commands(calls, CallQualityCommands.definitions(), new CallQualityCommands(spaces));
        fakes.commands(
                calls,
                BridgeSetupCommands.definitions(),
                new BridgeSetupCommands(new BridgeSetupCommands.Parts(spaces, callBridges, data, nodeList)));
        fakes.commands(
                ConnectorCapability.DECLARATION,
                ConnectorCommands.definitions(),
                new ConnectorCommands(cluster(), callBridges, data, nodeList));
    }

    private void addDrainCommands(Fakes fakes, RestartMonitor restarts) {
        NodeDrain drain = new NodeDrain(new NodeDrain.Dependencies(
                cluster(), this, turn, 5223, 0, 0, floating.query::query, host -> true, new FrozenTimers()));
        SiteDrain siteDrain = new SiteDrain(new SiteDrain.Dependencies(
                cluster(), drain, fakes.node().hooks(), new FrozenTimers(), new SimpleMeterRegistry()));
        CallDrainSteps.install(fakes.node().hooks(), new LiveCallStore(cluster(), new FrozenTimers()::now, random));
        Capability<?> drains = DrainCapability.DECLARATION;
        fakes.commands(drains, DrainCommands.definitions(), new DrainCommands(drain));
        fakes.commands(
                drains,
                RestartSlotCommands.definitions(),
                new RestartSlotCommands(
                        cluster(),
                        new FrozenTimers(),
                        restarts,
                        drain::requireMovableAddressesForRestart,
                        () -> true,
                        List::of));
        fakes.commands(drains, SiteDrainCommands.definitions(), new SiteDrainCommands(siteDrain));
    }

    SupportCommands.Dependencies support(Path data) {
        return new SupportCommands.Dependencies(
                cluster(),
                watch,
                new NodeInfoCollector(new NodeInfoCollector.Dependencies(
                        Map.of("trestle.turn.users", "(not shown)"),
                        this::state,
                        Map::of,
                        () -> HostResources.now(data),
                        () -> Instant.parse("2026-11-21T15:30:00Z"))),
                new KnownSecrets(
                        callBridges,
                        () -> Stream.of(
                                        new TurnSecrets(
                                                        turn.shared(),
                                                        turnConfig(data),
                                                        new ExternalTurnServerStore(tables))
                                                .get(),
                                        new LdapSettingsStore(tables).secrets())
                                .flatMap(List::stream)
                                .toList()),
                callBridges,
                () -> Instant.parse("2026-11-21T15:30:00Z"));
    }

    /** Adds a line to this node's log. */
    void log(String message) {
        FakeActivityMonitor.log(watch, message);
    }

    @Override
    public void start() {}

    @Override
    public void close() {}

    Cluster cluster() {
        return clusterOf(questions);
    }

    CallBridges callBridges() {
        return callBridges;
    }

    private LdapService ldap() {
        return new LdapService(
                cluster(),
                accounts,
                (account, vcard) -> CompletableFuture.completedFuture(null),
                new SharedRosterSync(cluster()),
                new FrozenTimers(),
                new io.micrometer.core.instrument.simple.SimpleMeterRegistry());
    }

    BackupCreator backups() {
        return snapshots;
    }

    Accounts accounts() {
        return accounts;
    }

    ClusterWideSettingsStore settings() {
        return new ClusterWideSettingsStore(
                tables, all -> Capability.reservedDomains(Capabilities.declarations(), all));
    }

    PkiDirectory files() {
        return files;
    }

    TurnAdminOperations turn() {
        return turn;
    }

    @Override
    public LocalNodeSettings state() {
        return state;
    }

    @Override
    public void change(LocalNodeSettings after) {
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
    public void evacuate(@Nullable RedirectTargets targets) {
        remaining = targets == null
                ? new DrainProgress(3, 2, null, false)
                : new DrainProgress(2, 1, "cb1.example.com", true);
    }

    @Override
    public DrainProgress remaining() {
        return remaining;
    }

    @Override
    public void restart() {}

    @Override
    public int maxSessions() {
        return 50;
    }

    @Override
    public List<String> certificateProblems() {
        return objections;
    }

    @Override
    public ServiceStatus status() {
        LocalNodeSettings.Certificate certificate = state.certificate();
        return new ServiceStatus(
                state.enabled(),
                state.enabled() ? "XMPP server running" : "XMPP server not running (disabled)",
                state.listen().isEmpty() ? List.of("0.0.0.0") : state.listen(),
                certificate == null ? "self.key" : certificate.key(),
                certificate == null ? "self.crt" : certificate.certificate(),
                certificate == null ? null : certificate.bundle());
    }

    private OptionsCheck defaultOptions(Path data) {
        try {
            return new OptionsCheck(cluster(), data, null, ConfigFile.read(null), false);
        } catch (ConfigurationException impossible) {
            throw new AssertionError(impossible);
        }
    }
}
