package org.trestle.node;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.web.pages.PageFiles;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.SystemTimers;
import org.trestle.base.time.Timers;
import org.trestle.cluster.disk.DiskStallDetector;
import org.trestle.cluster.disk.DiskStallDetector.DiskThread;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.cluster.node.UpgradeCheck;
import org.trestle.cluster.raft.AtomixLogFactory;
import org.trestle.feature.upload.UploadService;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.PlacingLoopGroup;
import org.trestle.operations.cluster.ClusterConfig;
import org.trestle.operations.cluster.NodeAddressUpdater;
import org.trestle.operations.diagnostics.metrics.MetricDescriptions;
import org.trestle.operations.floating.FloatingAddressMonitor;
import org.trestle.operations.floating.FloatingAddressQuery;
import org.trestle.operations.floating.HalfOpenConnections;
import org.trestle.operations.floating.LocalHostReporter;
import org.trestle.operations.sharedport.SharedPortSubsystem;
import org.trestle.operations.xmpp.XmppService;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.logs.Logs;
import org.trestle.runtime.network.HostNetworkMonitor;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.ports.PortCheck;
import org.trestle.runtime.process.DataDirectoryLock;
import org.trestle.runtime.process.NativeLibraryDirectory;
import org.trestle.runtime.process.ReverseOrderCloser;
import org.trestle.runtime.process.StartException;
import org.trestle.runtime.process.UncaughtExceptions;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.postgres.PostgresArchiveStorage;
import org.trestle.store.replica.CommittedStoreWriteDispatcher;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.turn.net.TurnTls;

/**
 * The runtime that all other parts of a node depend on: the data directory, the event loops and the cluster membership.
 */
final class NodeRuntime {
    /**
     * The timeout for starting or stopping the cluster module. It is long enough for an overloaded host, where exiting
     * and restarting would only add load.
     */
    private static final Duration CLUSTER_TIMEOUT = Duration.ofMinutes(5);

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    static final String STORE_DIRECTORY = "store";

    final SecureRandom random = new SecureRandom();
    final LocalNodeSettings state;
    final PkiDirectory files;
    final EventLoopGroup loops;
    final Timers timers;
    final PrometheusMeterRegistry metrics;
    final PageFiles pages;
    final HostNetworkMonitor network;
    final ClusterNode cluster;
    final LocalHostReporter host;
    final FloatingAddressQuery floatingAddresses;
    final FloatingAddressMonitor floatingMonitor;
    final ClusterWideSettingsStore settings;
    final ReplicatedStore store;
    final PostgresArchiveStorage database;

    NodeRuntime(NodeOptions options, ReverseOrderCloser started, UnaryOperator<Timers> wrapTimers)
            throws StartException, IOException, PkiException, ConsoleException {
        NodeConfig config = options.node();
        DataDirectoryLock directory = DataDirectoryLock.acquire(config.data());
        started.add("data directory", directory);
        UpgradeCheck.requireSupportedCluster(config.data());
        NativeLibraryDirectory.choose(config.data());
        LocalNodeSettings saved = LocalNodeSettings.read(config.data());
        state = saved.withInterfaceNames(); // Earlier releases saved the letters.
        if (!state.equals(saved)) {
            state.write(config.data());
        }
        files = PkiDirectory.in(config.data());
        files.keepOnly(state.folders());
        PortCheck.check(ports(config, state));

        loops = loops();
        started.add("event loops", () -> shutDown(loops));
        EventLoop loop = loops.next();
        metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        metrics.config().meterFilter(new MetricDescriptions(Capabilities.metrics()));
        started.add("metrics", metrics::close);
        Logs.meter(metrics);
        ((PlacingLoopGroup) loops).meter(metrics);
        started.add("uncaught exceptions", new UncaughtExceptions(new BackgroundTaskHealth("threads", metrics)));
        // A timer task that throws raises an alarm. A periodic task is not scheduled again after an exception, so the
        // alarm stays until the node is restarted.
        Timers machine = new SystemTimers(loop, new BackgroundTaskHealth("timers", metrics)::failed);

        CommittedStoreWriteDispatcher records =
                new CommittedStoreWriteDispatcher(config.data().resolve(STORE_DIRECTORY));
        started.add("store files", records::close);
        network = HostNetworkMonitor.start();
        started.add("host network", network);
        NodeAddressUpdater.restore(config, network);
        CompletionStage<ClusterNode> opening = ClusterNode.open(
                options.cluster().settings(config).withTables(Capabilities.catalog()),
                loops,
                loop,
                machine,
                new AtomixLogFactory(metrics),
                metrics,
                records);
        // Other threads are reading the Raft log, which takes a third of the startup time. Meanwhile this thread does
        // the work that does not need the cluster.
        pages = new PageFiles();
        TurnTls.load();
        cluster = await(opening);
        timers = wrapTimers.apply(cluster.timers());
        started.add("cluster", () -> await(cluster.close()));
        NodeAddressUpdater.follow(config.node(), network, cluster);
        host = new LocalHostReporter(network);
        floatingAddresses = new FloatingAddressQuery(cluster, host::report);
        floatingMonitor = new FloatingAddressMonitor(
                cluster, floatingAddresses, timers, new BackgroundTaskHealth("floating-address-holders", metrics));
        started.add(
                "half-open connections",
                new HalfOpenConnections(
                        cluster, ((PlacingLoopGroup) loops).serverSockets(), network, floatingAddresses, metrics));
        started.add("disk stall detection", watchDisks(options, cluster, records));
        settings = new ClusterWideSettingsStore(
                cluster.tables(), tables -> Capability.reservedDomains(Capabilities.declarations(), tables));
        store = new ReplicatedStore(records, cluster, timers, metrics).start();
        started.add("store", store);
        database = new PostgresArchiveStorage(store, cluster, timers, metrics);
        started.add("PostgreSQL", database);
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

    private static DiskStallDetector watchDisks(
            NodeOptions options, ClusterNode cluster, CommittedStoreWriteDispatcher records) {
        Path data = options.node().data();
        Path store = data.resolve(STORE_DIRECTORY);
        return DiskStallDetector.start(
                options.cluster().diskStall(),
                List.of(data, store, data.resolve(UploadService.DIRECTORY)),
                () -> Stream.concat(
                                Stream.ofNullable(records.thread()).map(thread -> new DiskThread(thread, store)),
                                cluster.logThreads().stream().map(thread -> new DiskThread(thread, data)))
                        .toList(),
                cluster::diskCondition);
    }

    /** Creates one event loop per processor, and at least two. Connections use only as many of them as the load needs. */
    private static EventLoopGroup loops() {
        return NettyTransportSelector.group(Math.max(2, Runtime.getRuntime().availableProcessors()), "loop");
    }

    static void shutDown(EventLoopGroup loops) throws InterruptedException {
        loops.shutdownGracefully(0, STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS).await(STOP_TIMEOUT.toMillis());
    }

    static <T> T await(CompletionStage<T> stage) throws StartException {
        try {
            return stage.toCompletableFuture().get(CLUSTER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException failed) {
            Throwable cause = failed.getCause() == null ? failed : failed.getCause();
            throw new StartException(cause.getMessage() == null ? cause.toString() : cause.getMessage(), cause);
        } catch (TimeoutException failure) {
            throw new StartException(
                    "the cluster module did not start or stop within " + CLUSTER_TIMEOUT.toSeconds() + " s", failure);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new StartException("interrupted during startup", stopping);
        }
    }
}
