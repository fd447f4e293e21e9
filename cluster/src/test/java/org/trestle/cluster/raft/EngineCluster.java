package org.trestle.cluster.raft;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.MemberTopology;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.sim.SimNetwork;
import org.trestle.cluster.sim.SimProcess;
import org.trestle.cluster.transport.PeerTransport;

/**
 * A cluster of real engines on real files, with simulated time and network. Must be loaded by {@link SimulatedTime}.
 */
final class EngineCluster {
    private static final int SEGMENT = 128 << 10;
    private static final int ENTRY = 48 << 10;

    /** One node, whose process may be gone. */
    static final class Node {
        final NodeId id;
        final int number;
        SimProcess process;
        PeerTransport transport;
        AgreementCheckingMachine ledger;

        @Nullable
        AtomixLog log;

        Node(int number, SimProcess process, PeerTransport transport, AgreementCheckingMachine ledger) {
            this.transport = transport;
            this.number = number;
            this.id = new NodeId(String.format("%016x", number));
            this.process = process;
            this.ledger = ledger;
        }

        AtomixLog log() {
            return java.util.Objects.requireNonNull(log, "not running");
        }

        boolean alive() {
            return log != null;
        }

        @Override
        public String toString() {
            return "n" + number;
        }
    }

    final SimTimers timers = SimWorld.timers;
    final SimNetwork network;
    private final Path root;
    private final LogTuning tuning;
    final Map<NodeId, NodeAddress> addressBook = new HashMap<>();
    final Map<Integer, Node> nodes = new LinkedHashMap<>();
    /** Whether the cluster is idle, which slows heartbeats down. */
    boolean atRest;

    /** The commands with which the nodes that start afterwards must agree. */
    Map<Long, Long> common = AgreementCheckingMachine.common();

    /** Receives each node that reports a divergence, however briefly. */
    Consumer<Node> onDivergence = node -> {};

    /** Receives each node that stops itself, with the reason. */
    BiConsumer<Node, String> onHalt = (node, why) -> {
        throw new AssertionError(node + " halted: " + why);
    };

    /** Wraps the transports of the nodes that start afterwards. */
    UnaryOperator<PeerTransport> wrapper = UnaryOperator.identity();

    /** Multiplies the sizes of segments and entries for the nodes that start afterwards. */
    double sizeFactor = 1;

    /** Applies to the nodes that start afterwards. */
    MemberTopology topology = MemberTopology.FLAT;

    /** Returns the duration of a node's next flush. */
    Function<Node, Duration> flushTime = node -> Duration.ZERO;

    final Map<Node, SimDisk> disks = new HashMap<>();

    EngineCluster(Path root, LogTuning tuning, long seed) {
        this.root = root;
        this.tuning = tuning;
        this.network = new SimNetwork(timers, seed);
    }

    Node start(int number, Start start) {
        SimProcess process = new SimProcess(timers);
        AgreementCheckingMachine ledger = new AgreementCheckingMachine(common, () -> atRest);
        NodeId id = new NodeId(String.format("%016x", number));
        NodeAddress address = new NodeAddress("10.0.0." + number, 5290);
        PeerTransport transport = wrapper.apply(network.open(process, id, address));
        Node node = nodes.computeIfAbsent(number, each -> new Node(each, process, transport, ledger));
        node.process = process;
        node.ledger = ledger;
        addressBook.put(node.id, address);
        node.transport = transport;
        nodes.values().forEach(each -> each.transport.addresses(addressBook));
        SimWorld.process = process;
        SimDisk disk = new SimDisk(process, () -> flushTime.apply(node));
        disks.put(node, disk);
        AtomixLogFactory engine = new AtomixLogFactory(new AtomixLogFactory.Options(
                (int) (SEGMENT * sizeFactor),
                (int) (ENTRY * sizeFactor),
                Duration.ofSeconds(30),
                why -> onHalt.accept(node, why),
                () -> Long.MAX_VALUE,
                () -> disk));
        CompletionStage<ReplicatedLog> opened =
                engine.open(node.id, directory(node), start, transport, ledger, tuning, process);
        node.log = (AtomixLog) await("the start of " + node, opened, Duration.ofSeconds(30));
        AtomixLog log = node.log();
        log.setTopology(topology);
        log.load();
        log.onChange(status -> {
            if (!log.divergences().isEmpty()) {
                onDivergence.accept(node);
            }
        });
        return node;
    }

    /** Forms a cluster of three nodes. */
    void form() {
        start(1, Start.BOOTSTRAP);
        for (int i = 2; i <= 3; i++) {
            Node node = start(i, Start.JOIN);
            await("a join", node.log().join(List.of(alive().get(0).id)), Duration.ofMinutes(1));
        }
    }

    Path directory(Node node) {
        return root.resolve(node.toString());
    }

    /** Ends the process between two of its tasks. Everything that it wrote is preserved. */
    void kill(Node node) {
        network.kill(node.id);
        CompletableFuture<Void> closed = new CompletableFuture<>();
        node.log().finish(closed);
        closed.join();
        node.log = null;
    }

    /** Ends the process, and loses the entries that it has not flushed. */
    void cutPower(Node node) {
        disks.get(node).loseUnflushedEntries();
        kill(node);
    }

    List<Node> alive() {
        return nodes.values().stream().filter(Node::alive).toList();
    }

    /** Advances time until the stage completes. Fails if that exceeds the limit. */
    <T> T await(String what, CompletionStage<T> stage, Duration limit) {
        CompletableFuture<T> future = stage.toCompletableFuture();
        if (!timers.advanceUntil(future::isDone, limit)) {
            throw new AssertionError(what + " did not complete within " + limit.toMillis() + " ms: " + describe());
        }
        return future.join();
    }

    String describe() {
        StringBuilder text = new StringBuilder();
        for (Node node : alive()) {
            RaftContext raft = node.log().context();
            text.append(String.format(
                    "%n    %s %s term %d leader %s last %d committed %d applied %d %s configuration %d %s",
                    node,
                    raft.getRole(),
                    raft.getTerm(),
                    raft.getLeader(),
                    raft.getLogWriter().getLastIndex(),
                    raft.getCommitIndex(),
                    raft.getLastApplied(),
                    raft.getState(),
                    raft.getCluster().getConfiguration().index(),
                    raft.getCluster().getMembers()));
            if (raft.getRole() == RaftServer.Role.LEADER) {
                raft.getCluster()
                        .getRemoteMemberStates()
                        .forEach(state -> text.append("\n        ").append(state));
            }
        }
        return text.toString();
    }
}
