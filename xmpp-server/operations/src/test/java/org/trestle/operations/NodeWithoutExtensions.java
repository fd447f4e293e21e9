package org.trestle.operations;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.HttpsOrigin;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.certificates.NodeCertificates;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.accounts.PasswordStore;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.sasl.AccountSaslMechanisms;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.SystemTimers;
import org.trestle.base.time.Timers;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.cluster.raft.AtomixLogFactory;
import org.trestle.feature.connector.ConnectorCapability;
import org.trestle.feature.standard.XmppFeatureCatalog;
import org.trestle.feature.turn.ClusterRelayRegistry;
import org.trestle.feature.turn.ReplicatedTurnCredentialStore;
import org.trestle.feature.turn.TurnCapability;
import org.trestle.feature.turn.TurnService;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.operations.backup.BackupCapability;
import org.trestle.operations.backup.BackupCommands;
import org.trestle.operations.backup.BackupCreator;
import org.trestle.operations.backup.BackupRules;
import org.trestle.operations.backup.FormerMemberProbe;
import org.trestle.operations.backup.LiveOriginalGuard;
import org.trestle.operations.backup.NodeSettingsAndKeyFiles;
import org.trestle.operations.bridges.CallBridgeCapability;
import org.trestle.operations.cluster.ClusterCapability;
import org.trestle.operations.cluster.ClusterConfig;
import org.trestle.operations.cluster.ReadinessMonitor;
import org.trestle.operations.cluster.StartupWait;
import org.trestle.operations.diagnostics.journal.Journal;
import org.trestle.operations.drain.DrainCapability;
import org.trestle.operations.options.OptionsCheck;
import org.trestle.operations.store.StoreBackup;
import org.trestle.operations.store.StoreCapability;
import org.trestle.operations.store.StoreCommands;
import org.trestle.operations.users.AccountsCapability;
import org.trestle.operations.xmpp.DomainCapability;
import org.trestle.operations.xmpp.LoginMechanisms;
import org.trestle.operations.xmpp.XmppCapability;
import org.trestle.operations.xmpp.XmppConfig;
import org.trestle.operations.xmpp.XmppServerReconfigurer;
import org.trestle.operations.xmpp.XmppService;
import org.trestle.operations.xmpp.XmppSettingsFactory;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.network.HostNetworkMonitor;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.pki.PkiFileResolver;
import org.trestle.runtime.process.ReverseOrderCloser;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.runtime.relay.TurnOptions;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.settings.LocalNodeSettingsManager;
import org.trestle.server.PresenceWithoutRosters;
import org.trestle.server.XmppServer;
import org.trestle.store.replica.CommittedStoreWriteDispatcher;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.testing.FreePorts;
import org.trestle.xmpp.stream.LoginListener;

/** A node with Raft, XMPP, the relay and backups, on real sockets. It is assembled from this module and those below it. */
final class NodeWithoutExtensions implements AutoCloseable {
    private static final List<Capability<?>> CAPABILITIES = List.of(
            XmppFeatureCatalog.STANDARD,
            Capability.builder().feature(PresenceWithoutRosters::new).build(),
            CallBridgeCapability.DECLARATION,
            XmppCapability.DECLARATION,
            DomainCapability.DECLARATION,
            ClusterCapability.DECLARATION,
            AccountsCapability.DECLARATION,
            ConnectorCapability.DECLARATION,
            TurnCapability.DECLARATION,
            BackupCapability.DECLARATION,
            StoreCapability.DECLARATION,
            DrainCapability.DECLARATION);

    final ClusterNode cluster;
    final CommandDispatcher commands;
    private final int firstPort = FreePorts.firstOf(5);
    private final ReverseOrderCloser started = new ReverseOrderCloser();
    private final MeterRegistry metrics = new SimpleMeterRegistry();
    private final SecureRandom random = new SecureRandom();
    private final EventLoopGroup loops = NettyTransportSelector.group(2, "loop");
    private final XmppService service;

    NodeWithoutExtensions(Path directory, String name) throws Exception {
        Path data = Files.createDirectory(directory.resolve(name));
        Options options = ConfigFile.read(Files.writeString(directory.resolve(name + ".conf"), """
                trestle {
                  domain = example.com
                  node { name = %s, address = 127.0.0.1 }
                  listen { address = 127.0.0.1, client = %d, component = %d, cluster = %d, web = null }
                  turn { port = %d, tls-port = %d, icmp = false, peers.loopback = true }
                  clients.plain-on-loopback = true
                }
                """.formatted(
                        name, firstPort, firstPort + 1, firstPort + 2, firstPort + 3, firstPort + 4)));
        NodeConfig config = NodeConfig.read(options, data);
        XmppConfig xmppConfig = XmppConfig.read(options);
        TurnConfig turnConfig = TurnOptions.read(options);

        started.add(
                "event loops",
                () -> loops.shutdownGracefully(0, 10, TimeUnit.SECONDS).sync());
        CommittedStoreWriteDispatcher records = new CommittedStoreWriteDispatcher(data.resolve("store"));
        started.add("store files", records::close);
        EventLoop loop = loops.next();
        cluster = await(ClusterNode.open(
                ClusterConfig.read(options).settings(config).withTables(Capability.catalogOf(CAPABILITIES)),
                loops,
                loop,
                new SystemTimers(loop, new BackgroundTaskHealth("timers", metrics)::failed),
                new AtomixLogFactory(metrics),
                metrics,
                records));
        started.add("cluster", () -> await(cluster.close()));
        Timers timers = cluster.timers();
        ClusterWideSettingsStore settings = new ClusterWideSettingsStore(cluster.tables());
        ReplicatedStore store = new ReplicatedStore(records, cluster, timers, metrics).start();
        started.add("store", store);
        PkiDirectory files = PkiDirectory.in(data);
        LocalNodeSettingsManager changes =
                new LocalNodeSettingsManager(data, LocalNodeSettings.read(data), files::remove, metrics);
        started.add("changes", changes);
        NodeCertificates keys =
                new NodeCertificates(config, files, settings, changes.current(), now -> null, timers::now, timers::now);

        KeyDerivation derivation = KeyDerivation.standard(random);
        started.add("key derivation", derivation);
        ClusterKey clusterKey = new ClusterKey(cluster.tables(), random);
        DeletedAccountTombstones deleted = new DeletedAccountTombstones(cluster.tables());
        ReplicatedAccountStore accounts = new ReplicatedAccountStore(
                cluster.tables(),
                derivation,
                timers::now,
                ServedDomains.only(settings::domainNames),
                deleted,
                cluster::level);
        ReplicatedCallBridgeStore bridges = new ReplicatedCallBridgeStore(cluster.tables(), random, deleted);
        PasswordStore passwords = new PasswordStore(
                accounts, new OperatorAccountStore(cluster.tables(), derivation), (jid, password) -> null);
        SaslMechanisms mechanisms = LoginMechanisms.mechanisms(
                xmppConfig.clients(),
                List.of(),
                new AccountSaslMechanisms.Keys(passwords, derivation, clusterKey, accounts.tokens()),
                settings::anonymous,
                timers::now,
                metrics);

        HostNetworkMonitor network = HostNetworkMonitor.start();
        started.add("host network", network);
        ReplicatedTurnCredentialStore credentials = new ReplicatedTurnCredentialStore(cluster.tables(), random);
        ClusterRelayRegistry relays = new ClusterRelayRegistry(cluster, credentials, timers, metrics);
        TurnService turn = new TurnService(new TurnService.Dependencies(
                config,
                turnConfig,
                0,
                cluster,
                credentials,
                relays,
                files,
                keys::own,
                changes,
                InetAddress::getAllByName,
                network,
                timers));

        NodeHooks hooks = new NodeHooks(started::add);
        XmppSettingsFactory xmppSettings = new XmppSettingsFactory(
                config,
                xmppConfig,
                keys.keys(),
                List.of(),
                relays,
                LoginListener.NONE,
                ConnectionResourceBudgets.ofNode(metrics));
        service = new XmppService(
                config,
                listening -> XmppServer.open(
                        xmppSettings.settings(listening),
                        Capability.featuresOf(CAPABILITIES, hooks.parts()),
                        cluster,
                        store,
                        mechanisms,
                        accounts,
                        bridges,
                        loops,
                        timers,
                        metrics));
        XmppServerReconfigurer xmpp = new XmppServerReconfigurer(
                new XmppServerReconfigurer.Dependencies(xmppConfig, cluster, settings, keys, service, changes));

        NodeSettingsAndKeyFiles ownFiles = new NodeSettingsAndKeyFiles(
                config, turnConfig.tls(), files, new OptionsCheck(cluster, data, null, options, false));
        BackupCreator backups = new BackupCreator(
                cluster, new BackupRules(CAPABILITIES), ownFiles, changes::current, changes::submit, timers::now);
        backups.add(new StoreBackup(cluster, store, List.of()));

        NodeContext node = new NodeContext(
                config,
                options,
                cluster,
                store,
                accounts,
                bridges,
                settings,
                changes,
                new HttpsOrigin(config.node(), () -> null, host -> null),
                timers,
                metrics,
                random,
                CAPABILITIES,
                hooks);
        PkiFileResolver pkiFiles = new PkiFileResolver(files, changes::current);
        TlsIdentityArgumentLoader identities = new TlsIdentityArgumentLoader(pkiFiles, CertificateValidator.of(config));
        CallBridgeCapability.DECLARATION.install(
                node, new Journal(data, cluster, id -> "", timers, changes::submit, metrics));
        XmppCapability.DECLARATION.install(node, new XmppCapability.Parts(xmpp, cluster, identities));
        ClusterCapability.DECLARATION.install(
                node,
                new ClusterCapability.Parts(
                        cluster,
                        pkiFiles,
                        xmpp,
                        List::of,
                        List::of,
                        cluster,
                        address -> {},
                        cluster.certificates(),
                        clusterKey,
                        request -> {}));
        AccountsCapability.DECLARATION.install(
                node, new StoreCommands(cluster, store, () -> 0, List.of())::storedDataOf);
        TurnCapability.DECLARATION.install(node, new TurnCapability.Parts(turn, identities, () -> false));
        BackupCapability.DECLARATION.install(
                node,
                new BackupCommands.Dependencies(
                        cluster,
                        cluster,
                        backups,
                        ownFiles,
                        xmpp,
                        turn,
                        changes,
                        accounts,
                        deleted,
                        new LiveOriginalGuard(cluster, new FormerMemberProbe(timers::now))));
        commands = new CommandDispatcher(hooks.commands());

        StartupWait startup = new StartupWait();
        hooks.add(new ReadinessMonitor(config, cluster, clusterKey, settings, changes, startup, timers, metrics));
        for (Subsystem subsystem : hooks.subsystems()) {
            started.add(subsystem.name(), subsystem);
            subsystem.start();
        }
        await(startup.serving());
    }

    private static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    InetSocketAddress clients() {
        return new InetSocketAddress("127.0.0.1", firstPort);
    }

    InetSocketAddress components() {
        return new InetSocketAddress("127.0.0.1", firstPort + 1);
    }

    String clusterAddress() {
        return "127.0.0.1:" + (firstPort + 2);
    }

    boolean acceptsClients() {
        return service.acceptsClients();
    }

    /** Ends the node's part in the cluster before XMPP stops, so that it cannot hand its sessions over. */
    void fail() throws Exception {
        await(cluster.close());
    }

    @Override
    public void close() {
        started.close();
    }
}
