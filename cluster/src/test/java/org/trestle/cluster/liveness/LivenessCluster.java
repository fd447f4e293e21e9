package org.trestle.cluster.liveness;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.trestle.base.loop.WatchedThread;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.StandbyAssignment;
import org.trestle.cluster.bus.PeerTransportNodeBus;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.sim.StateMachineCluster;
import org.trestle.cluster.sim.TestNode;
import org.trestle.cluster.transport.SuspendableTransport;

/** A simulated cluster in which every process runs failure detection and the bus. */
final class LivenessCluster {
    static final LeaseTiming LEASE =
            new LeaseTiming(Duration.ofSeconds(2), Duration.ofMillis(500), Duration.ofMillis(250));

    /** One process. */
    record Process(
            TestNode node,
            Liveness liveness,
            BrokenLinkHandler links,
            PeerTransportNodeBus bus,
            List<String> received,
            List<Boolean> serving) {}

    final StateMachineCluster cluster;
    /** The commands that declare a node lost wait for this stage. */
    CompletionStage<Void> declarationsPass = CompletableFuture.completedFuture(null);

    /** Makes the leader look to its {@link BrokenLinkHandler} as if it had not committed its first entry. */
    boolean isLeaderUnsettled;

    /** These nodes have not noticed that they were deposed. The production engine can need longer for that than the stand-in. */
    final Set<NodeId> staleLeaders = new HashSet<>();

    /** The nodes that have forced an election. */
    final Set<NodeId> resigned = new HashSet<>();

    private final Map<NodeId, Process> processes = new HashMap<>();

    LivenessCluster(long seed, int size) {
        cluster = new StateMachineCluster(seed).form(size);
        cluster.nodes().forEach(this::watch);
    }

    /** Returns the current process of the node with this number. */
    Process at(int number) {
        Process process = processes.get(StateMachineCluster.id(number));
        if (process == null) {
            throw new IllegalArgumentException("no node " + number);
        }
        return process;
    }

    Collection<Process> all() {
        return List.copyOf(processes.values());
    }

    /** Returns a cluster whose nodes all serve, and have not recorded any change of that yet. */
    static LivenessCluster serving(long seed, int size) {
        LivenessCluster watched = new LivenessCluster(seed, size);
        assertTrue(watched.within(Duration.ofSeconds(3), watched::allServe), "all nodes serve");
        watched.advance(Duration.ofSeconds(1));
        watched.all().forEach(process -> process.serving().clear());
        return watched;
    }

    /** Returns the leader's process, followed by the others. */
    List<Process> byRole() {
        return all().stream()
                .sorted(Comparator.comparing(
                        process -> !process.node().log().status().leading()))
                .toList();
    }

    void advance(Duration time) {
        cluster.timers().advance(time);
    }

    /** Starts a killed node again. */
    void restart(int number) {
        watch(cluster.restart(StateMachineCluster.id(number)));
    }

    void kill(int number) {
        cluster.kill(StateMachineCluster.id(number));
    }

    boolean allServe() {
        return processes.values().stream()
                .allMatch(process -> process.liveness().serving());
    }

    boolean within(Duration limit, BooleanSupplier condition) {
        return cluster.timers().advanceUntil(condition, limit);
    }

    private void watch(TestNode node) {
        View view = new View(node);
        Liveness liveness = Liveness.start(
                node.transport(),
                withStaleLeadership(node),
                view,
                announcer(node),
                LEASE,
                node.process(),
                node.process(),
                Runnable::run);
        List<Boolean> serving = new ArrayList<>();
        liveness.onServing(serving::add);
        PeerTransportNodeBus bus = new PeerTransportNodeBus(
                new SuspendableTransport(node.transport(), liveness::isLeaseInDoubt),
                view,
                liveness::epoch,
                node.state()::appliedIndex,
                node.process(),
                new SimpleMeterRegistry());
        List<String> received = new ArrayList<>();
        bus.receive((from, frame) ->
                received.add(frame.readCharSequence(frame.readableBytes(), java.nio.charset.StandardCharsets.US_ASCII)
                        .toString()));
        BrokenLinkHandler links = new BrokenLinkHandler(
                node.transport(),
                withUnsettledLeader(node.log()),
                view,
                StandbyAssignment.NONE,
                liveness,
                node.process(),
                node.process(),
                suspended -> {
                    if (suspended) {
                        resigned.add(node.id());
                    }
                });
        processes.put(node.id(), new Process(node, liveness, links, bus, received, serving));
    }

    /** Lets a process watch a thread. */
    StuckThreadHandler watch(Process process, WatchedThread thread, BooleanSupplier acceptsClients) {
        TestNode node = process.node();
        return new StuckThreadHandler(
                node.transport(),
                node.log(),
                new View(node),
                process.liveness(),
                node.process(),
                List.of(thread),
                acceptsClients,
                suspended -> {});
    }

    private ReplicatedLog withUnsettledLeader(ReplicatedLog log) {
        return (ReplicatedLog) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ReplicatedLog.class}, (proxy, method, arguments) -> {
                    if (!isLeaderUnsettled) {
                        return method.invoke(log, arguments);
                    }

                    return method.getName().equals("status")
                            ? withLeading(log.status(), false)
                            : CompletableFuture.failedFuture(
                                    new ClusterUnavailableException("no follower has caught up"));
                });
    }

    private ReplicatedLog withStaleLeadership(TestNode node) {
        return (ReplicatedLog) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ReplicatedLog.class},
                (proxy, method, arguments) -> method.getName().equals("status") && staleLeaders.contains(node.id())
                        ? withLeading(node.log().status(), true)
                        : method.invoke(node.log(), arguments));
    }

    private static LogStatus withLeading(LogStatus real, boolean leading) {
        return new LogStatus(
                leading,
                real.term(),
                real.leader(),
                real.commitIndex(),
                real.appliedIndex(),
                real.lastQuorumContact(),
                real.members(),
                0);
    }

    private LivenessCommands announcer(TestNode node) {
        return new LivenessCommands() {
            @Override
            public CompletionStage<Long> announce() {
                return node.nodes()
                        .up(node.record())
                        .thenCompose(result -> result.done()
                                ? CompletableFuture.completedFuture(result.index())
                                : CompletableFuture.failedFuture(new ClusterUnavailableException(result.detail())));
            }

            @Override
            public CompletionStage<Void> declareLost(NodeId lost, long epoch) {
                return declarationsPass
                        .thenCompose(open -> node.nodes().lost(lost, epoch))
                        .thenAccept(result -> {});
            }
        };
    }

    private record View(TestNode node) implements MemberEpochView {
        @Override
        public Collection<NodeId> members() {
            return node.log().status().members().stream()
                    .map(member -> member.id())
                    .toList();
        }

        @Override
        public long epoch(NodeId id) {
            return node.state().epochs().epoch(id);
        }

        @Override
        public boolean isIdle() {
            return node.state().isIdle();
        }

        @Override
        public boolean ended(NodeId id, long epoch) {
            return !node.state().epochs().accepts(id, epoch);
        }
    }
}
