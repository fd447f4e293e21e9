package org.trestle.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.SystemTimers;
import org.trestle.cluster.api.CommittedStoreWriteSink;
import org.trestle.cluster.api.NewNodeAdvice;
import org.trestle.cluster.disk.DiskStallDetector;
import org.trestle.cluster.disk.DiskStallDetector.DiskThread;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.cluster.node.UpgradeCheck;
import org.trestle.cluster.raft.AtomixLogFactory;
import org.trestle.net.NettyTransportSelector;
import org.trestle.operations.clock.ClockAlarms;
import org.trestle.operations.cluster.ClusterCommands;
import org.trestle.operations.cluster.ClusterConfig;
import org.trestle.operations.cluster.MachineCommands;
import org.trestle.operations.cluster.NodeAddressUpdater;
import org.trestle.operations.cluster.StartupWait;
import org.trestle.operations.cluster.XmppServiceToggle;
import org.trestle.operations.diagnostics.alarms.ClusterAlarms;
import org.trestle.operations.diagnostics.alarms.MemberStartCommandCache;
import org.trestle.operations.diagnostics.doctor.Doctor;
import org.trestle.operations.diagnostics.doctor.FlushTimeCheck;
import org.trestle.operations.diagnostics.doctor.HostChecks;
import org.trestle.operations.diagnostics.doctor.HostResources;
import org.trestle.operations.diagnostics.doctor.WitnessChecks;
import org.trestle.operations.diagnostics.starvation.StarvationMonitor;
import org.trestle.operations.drain.RestartMonitor;
import org.trestle.operations.drain.RestartSlotCommands;
import org.trestle.operations.options.OptionsCheck;
import org.trestle.operations.restart.InstalledConfigCheck;
import org.trestle.operations.sites.WitnessAlarms;
import org.trestle.operations.status.StatusCommand;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.network.HostNetworkMonitor;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFileResolver;
import org.trestle.runtime.ports.PortCheck;
import org.trestle.runtime.process.DataDirectoryLock;
import org.trestle.runtime.process.NativeLibraryDirectory;
import org.trestle.runtime.process.ReverseOrderCloser;
import org.trestle.runtime.process.StartException;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.ConsoleServer;

/** Assembles a witness, which runs only the cluster module and the local console. */
final class WitnessWiring {
    private static final Logger log = LoggerFactory.getLogger(WitnessWiring.class);

    /** A witness cannot remove other members, because it does not know which data only they have. */
    private static final Set<String> CLUSTER_COMMANDS =
            Set.of("status", "fingerprint", "join", "form", "disable", "relocate");

    private static final String OTHER_COMMAND =
            "this node is a witness, which has only the commands that \"trestle help\" "
                    + "lists; run this command on another node";

    private WitnessWiring() {}

    /**
     * Starts the witness, and returns its commands.
     *
     * @param onReload receives the task for a reload
     */
    static CommandDispatcher start(
            NodeOptions options, ReverseOrderCloser started, StartupWait startup, Consumer<Runnable> onReload)
            throws StartException, IOException, PkiException, ConsoleException {
        NodeConfig config = options.node();
        started.add("data directory", DataDirectoryLock.acquire(config.data()));
        requireNoStore(config.data());
        UpgradeCheck.requireSupportedCluster(config.data());
        NativeLibraryDirectory.choose(config.data());
        PortCheck.check(ClusterConfig.ports(config.listen()));
        options.source().chosenPorts().save(config.data());
        HostNetworkMonitor network = HostNetworkMonitor.start();
        started.add("host network", network);
        NodeAddressUpdater.restore(config, network);
        ClusterNode cluster = openCluster(options, started);
        NodeAddressUpdater.follow(config.node(), network, cluster);

        LocalNodeSettings settings = LocalNodeSettings.read(config.data());
        PkiFileResolver files = new PkiFileResolver(PkiDirectory.in(config.data()), () -> settings);
        StarvationMonitor starvation =
                StarvationMonitor.start(config.node().name(), cluster.timers(), new SimpleMeterRegistry());
        started.add("starvation monitor", starvation);
        RestartMonitor restartMonitor = new RestartMonitor(cluster, cluster.timers());
        List<AlarmTracker.Source> alarms = alarms(options, cluster, starvation, restartMonitor);
        OptionsCheck optionsCheck = options.check(cluster);
        started.add(optionsCheck.name(), optionsCheck);
        optionsCheck.start();
        onReload.accept(options.reloadTask(optionsCheck));
        Doctor doctor = Doctor.ofWitness(List.of(
                optionsCheck,
                new WitnessChecks(alarms),
                new HostChecks(() -> HostResources.now(config.data()), () -> FlushTimeCheck.ofThisNode(cluster))));
        started.add("doctor", doctor);
        ClusterCommands membership = new ClusterCommands(
                cluster,
                cluster,
                files,
                XmppServiceToggle.NONE,
                restartMonitor,
                List::of,
                null,
                optionsCheck::warnAfterJoin);
        MachineCommands machines = new MachineCommands(
                cluster, cluster, address -> NodeAddressUpdater.adopt(config.node(), network, address));
        RestartSlotCommands restarts = new RestartSlotCommands(
                cluster,
                cluster.timers(),
                restartMonitor,
                InstalledConfigCheck.ofThisProcess(options.arguments())::require,
                () -> true,
                List::of);
        started.add(restarts.name(), restarts);
        restarts.start();
        List<ConsoleCommand<?>> status = CommandDefinition.bind(
                StatusCommand.definitions(),
                StatusCommand.ofWitness(
                        membership,
                        new AlarmTracker(alarms, cluster.timers()),
                        options.source().chosenPorts()));
        CommandDispatcher commands = new CommandDispatcher(
                Stream.concat(
                                Stream.concat(
                                                CommandDefinition.bind(ClusterCommands.definitions(), membership)
                                                        .stream(),
                                                CommandDefinition.bind(MachineCommands.definitions(), machines)
                                                        .stream())
                                        .filter(command -> CLUSTER_COMMANDS.contains(
                                                command.path().get(2))),
                                Stream.of(
                                                CommandDefinition.bind(RestartSlotCommands.definitions(), restarts),
                                                CommandDefinition.bind(Doctor.definitions(), doctor),
                                                status)
                                        .flatMap(List::stream))
                        .toList(),
                OTHER_COMMAND);
        started.add("console", ConsoleServer.open(config.data(), config.console(), commands));
        log.info("witness {} runs with its data in {}", config.node().name(), config.data());
        startup.start(cluster::status, cluster.timers());
        started.add("readiness", cluster.onServing(hasQuorum -> {
            if (hasQuorum) {
                log.info("READY node={} id={}", config.node().name(), cluster.self());
                startup.markServing();
            }
        }));
        return commands;
    }

    private static List<AlarmTracker.Source> alarms(
            NodeOptions options, ClusterNode cluster, StarvationMonitor starvation, RestartMonitor restarts) {
        return List.of(
                new ClusterAlarms(
                        cluster, new MemberStartCommandCache(cluster, options.startCommand()), member -> null),
                new WitnessAlarms(cluster),
                restarts,
                ConfiguredSecrets.watch(options, cluster.timers()::nanos),
                starvation,
                new ClockAlarms(cluster, cluster.time(), () -> null));
    }

    /** The other members would count on this node's copies of archives and files, which a witness does not serve. */
    private static void requireNoStore(Path data) throws StartException {
        if (Files.exists(data.resolve(NodeRuntime.STORE_DIRECTORY))) {
            throw new StartException(
                    "trestle.cluster.witness is set, but " + data + " belongs to a node that has a store. "
                            + "If that node is in a cluster, start it without the option and run \"xmpp cluster remove\". "
                            + "Then " + NewNodeAdvice.SET_ASIDE);
        }
    }

    private static ClusterNode openCluster(NodeOptions options, ReverseOrderCloser started)
            throws StartException, ConsoleException {
        Path data = options.node().data();
        EventLoopGroup loops = NettyTransportSelector.group(1, "loop");
        started.add("event loops", () -> NodeRuntime.shutDown(loops));
        EventLoop loop = loops.next();
        MeterRegistry metrics = new SimpleMeterRegistry();
        ClusterNode cluster = NodeRuntime.await(ClusterNode.open(
                options.cluster().settings(options.node()).withTables(Capabilities.catalog()),
                loops,
                loop,
                new SystemTimers(loop, new BackgroundTaskHealth("timers", metrics)::failed),
                new AtomixLogFactory(metrics),
                metrics,
                CommittedStoreWriteSink.NONE));
        started.add("cluster", () -> NodeRuntime.await(cluster.close()));
        started.add(
                "disk stall detection",
                DiskStallDetector.start(
                        options.cluster().diskStall(),
                        List.of(data),
                        () -> cluster.logThreads().stream()
                                .map(thread -> new DiskThread(thread, data))
                                .toList(),
                        cluster::diskCondition));
        return cluster;
    }
}
