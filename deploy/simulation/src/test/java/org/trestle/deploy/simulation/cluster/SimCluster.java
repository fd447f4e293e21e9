package org.trestle.deploy.simulation.cluster;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.Secret;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.raft.ProductionLog;
import org.trestle.cluster.sim.MemoryEngine;
import org.trestle.deploy.simulation.runtime.SimChannel;
import org.trestle.deploy.simulation.runtime.SimFabric;
import org.trestle.deploy.simulation.runtime.SimLoop;
import org.trestle.deploy.simulation.runtime.SimSocket;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.deploy.simulation.workload.SecondDevice;
import org.trestle.feature.federation.connect.RemoteServerDialer;
import org.trestle.feature.federation.policy.DomainRule;
import org.trestle.feature.federation.policy.FederationMode;
import org.trestle.feature.federation.policy.FederationStore;
import org.trestle.server.SimulatedServer;

/** The nodes that serve one domain. As a dialer, it connects other servers to these nodes. */
public final class SimCluster implements RemoteServerDialer {
    /**
     * @param wasWaiting whether the session has moved from a replica, and not from a node that served it
     */
    public record Move(String user, String to, boolean wasWaiting, long micros) {}

    /** A session begins to wait on a standby for its client. */
    public record Suspension(String user, String standby, long micros) {}

    /** A node's process ends, or the node is fenced or declared lost. */
    public record Failure(String node, long micros) {}

    /** A connection that the other server has opened, with this cluster's end of it. */
    public record InboundLink(SimNode node, SimSocket socket) {}

    final World world;
    final SimFabric fabric;
    private final Engine engine;
    private final MemoryEngine standIn;
    final ArchiveModel archives;
    private final String domain;
    private final Layout layout;
    private final List<SimNode> members = new ArrayList<>();
    private final List<SimNode> nodes;
    private final List<BiConsumer<SimNode, Long>> lossListeners = new ArrayList<>();
    private final List<Failure> failures = new ArrayList<>();
    private final Set<Long> losses = new HashSet<>();
    private final Map<Long, Move> moves = new TreeMap<>();
    private final Map<String, Suspension> suspensions = new TreeMap<>();
    private final Set<Long> withdrawnVersions = new HashSet<>();
    private final List<InboundLink> inboundLinks = new ArrayList<>();
    private Consumer<SimNode> withdrawalListener = node -> {};
    private Consumer<SimNode> moveListener = node -> {};
    private LinkObserver links;
    private SimCluster remote = this;

    public SimCluster(World world, String domain, String prefix, Layout layout) {
        this(world, domain, prefix, layout, Engine.STAND_IN);
    }

    /** @param prefix the name of the nodes, without their numbers */
    public SimCluster(World world, String domain, String prefix, Layout layout, Engine engine) {
        this.engine = engine;
        this.layout = layout;
        this.world = world;
        this.domain = domain;
        fabric = new SimFabric(world);
        standIn = new MemoryEngine(world.random().nextLong());
        standIn.compactAfter(Integer.MAX_VALUE);
        archives = new ArchiveModel(world);
        links = new LinkObserver(world);
        for (Placement placement : layout.placements()) {
            int number = members.size() + 1;
            SimNode member = new SimNode(this, prefix + number, number, placement);
            members.add(member);
            fabric.locate(member.id(), placement.site());
        }
        nodes = members.stream().filter(member -> !member.placement().witness()).toList();
    }

    /** Returns the log for the node's new process. */
    NodeLog newLog(SimNode node) {
        return engine == Engine.PRODUCTION
                ? new ProductionLog(world, node.host(), node.transport())
                : new StandInLog(world, standIn, node);
    }

    /** Lets the two clusters find each other. */
    public void federateWith(SimCluster other) {
        remote = other;
        other.remote = this;
        other.links = links;
    }

    SimCluster remote() {
        return remote;
    }

    /** Starts and joins the nodes, and creates the accounts and a component. Advances the time until that is done. */
    public void form(List<String> users, String bridge, String secret, boolean isGateway) {
        SimNode first = nodes.get(0);
        first.start(ReplicatedLogFactory.Start.BOOTSTRAP);
        await("the first node starts", first::isReady);
        for (SimNode node : members.subList(1, members.size())) {
            node.start(ReplicatedLogFactory.Start.JOIN);
            await(node, () -> node.member().log().join(List.of(first.id())));
        }
        await("all nodes serve", () -> members.stream().allMatch(SimNode::isReady));
        Tables tables = first.member().tables();
        await(first, () -> {
            List<CompletionStage<?>> changes = new ArrayList<>();
            changes.add(new ClusterKey(tables, new SecureRandom()).ensure());
            users.forEach(user -> changes.add(first.accounts().add(user + "@" + domain, "password", false)));
            changes.add(commitComponent(bridge, secret, isGateway));
            if (remote != this) {
                FederationStore federation = new FederationStore(tables);
                DomainRule.Route route = new DomainRule.Route(remote.domain, 5269, true);
                changes.add(federation.setMode(FederationMode.OPEN));
                changes.add(federation.setRule(new DomainRule(remote.domain, true, route, true, world.chance(50))));
            }
            return CompletableFuture.allOf(
                    changes.stream().map(CompletionStage::toCompletableFuture).toArray(CompletableFuture[]::new));
        });
        fabric.delayBetweenSites(layout.siteDelay());
    }

    /** Creates a further component, and opens it to the other server if it is a gateway. Advances the time until that is done. */
    public void addComponent(String name, String secret, boolean isGateway) {
        await(nodes.get(0), () -> commitComponent(name, secret, isGateway));
        if (isGateway) {
            await(
                    nodes.get(0),
                    () -> nodes.get(0).callBridges().gateways().update(name, old -> old.withFederation(true)));
        }
        long index = nodes.get(0).member().directory().appliedIndex();
        await(
                "all nodes know " + name,
                () -> nodes.stream().allMatch(node -> node.member().directory().appliedIndex() >= index));
    }

    private CompletionStage<?> commitComponent(String name, String secret, boolean isGateway) {
        SimNode first = nodes.get(0);
        return isGateway
                ? first.callBridges().gateways().add(name, Secret.of(secret))
                : first.callBridges().addSecret(name, Secret.of(secret));
    }

    private void await(SimNode node, Supplier<CompletionStage<?>> step) {
        CompletableFuture<?> done = CompletableFuture.completedFuture(null)
                .thenComposeAsync(start -> step.get(), node.host().control());
        await(node + " completes its setup", done::isDone);
        done.join();
    }

    private void await(String what, BooleanSupplier condition) {
        if (!world.timers().advanceUntil(condition, Duration.ofSeconds(30))) {
            throw new IllegalStateException("timed out until " + what);
        }
    }

    /** Reports each log entry that declares a node lost, with its index, when the first node applies it. */
    public void onLost(BiConsumer<SimNode, Long> listener) {
        lossListeners.add(listener);
    }

    void lost(NodeId id, long index) {
        if (losses.add(index)) {

            failed(node(id));
            lossListeners.forEach(listener -> listener.accept(node(id), index));
        }
    }

    void failed(SimNode node) {
        failures.add(new Failure(node.toString(), world.nanos() / 1_000));
    }

    public List<Failure> failures() {
        return failures;
    }

    private SimNode node(NodeId id) {
        return members.stream().filter(node -> node.id().equals(id)).findFirst().orElseThrow();
    }

    void moved(long index, Binding before, Binding after) {
        SimNode to = node(after.node());
        Move move = new Move(userOf(after), to.toString(), before.waiting(), world.nanos() / 1_000);
        if (moves.putIfAbsent(index, move) == null) {
            moveListener.accept(to);
        }
    }

    /** Reports the new node of each session that moves, when the first node applies the move. */
    public void onMove(Consumer<SimNode> listener) {
        moveListener = listener;
    }

    void withdrew(NodeId id, long version) {
        if (withdrawnVersions.add(version)) {
            withdrawalListener.accept(node(id));
        }
    }

    /** Reports each node that stops being a standby, when the first node applies its withdrawal. */
    public void onWithdrawal(Consumer<SimNode> listener) {
        withdrawalListener = listener;
    }

    void suspended(long index, Binding after) {
        suspensions.putIfAbsent(
                index + " " + after.session(),
                new Suspension(userOf(after), node(after.node()).toString(), world.nanos() / 1_000));
    }

    private static String userOf(Binding session) {
        String user = session.account().substring(0, session.account().indexOf('@'));
        return session.resource().equals(SecondDevice.RESOURCE) ? SecondDevice.nameOf(user) : user;
    }

    public List<Suspension> suspensions() {
        return List.copyOf(suspensions.values());
    }

    /** Returns the standby on which a user's session waits, or null if it has not been suspended or has moved since. */
    public @Nullable String waitingOn(String user) {
        return suspensions.values().stream()
                .filter(waiting -> waiting.user.equals(user))
                .filter(waiting -> moves.values().stream()
                        .noneMatch(move -> move.user.equals(user) && move.micros > waiting.micros))
                .map(Suspension::standby)
                .findFirst()
                .orElse(null);
    }

    /** Returns the other server's connections that this cluster has not closed. */
    public List<InboundLink> inboundLinks() {
        return inboundLinks.stream().filter(link -> !link.socket.isClosed()).toList();
    }

    public List<Move> moves() {
        return List.copyOf(moves.values());
    }

    public LinkObserver links() {
        return links;
    }

    public String domain() {
        return domain;
    }

    public Engine engine() {
        return engine;
    }

    public Layout layout() {
        return layout;
    }

    /** Returns the members that serve clients, which are all but the witness. */
    public List<SimNode> nodes() {
        return nodes;
    }

    public List<SimNode> members() {
        return members;
    }

    /** Returns the members in the site of this node. */
    public List<SimNode> siteOf(SimNode node) {
        return members.stream()
                .filter(member -> member.placement().equals(node.placement()))
                .toList();
    }

    public SimFabric fabric() {
        return fabric;
    }

    public ArchiveModel archives() {
        return archives;
    }

    @Override
    public CompletionStage<List<Target>> targets(String name) {
        return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public CompletionStage<List<InetAddress>> addresses(String host) {
        List<InetAddress> addresses = new ArrayList<>();
        nodes.forEach(node -> addresses.add(node.address()));
        Collections.rotate(addresses, world.random().nextInt(addresses.size()));
        return CompletableFuture.completedFuture(addresses);
    }

    @Override
    public CompletionStage<Channel> connect(InetSocketAddress address, boolean throughEdge, EventLoop loop) {
        SimNode node = nodes.get(address.getAddress().getAddress()[3] - 1);
        if (!node.isReady()) {
            return CompletableFuture.failedFuture(new ConnectException("connection refused"));
        }
        SimSocket socket = node.connect(SimulatedServer::acceptServer);
        remote.nodes.stream()
                .filter(each -> each.host() == ((SimLoop) loop).host())
                .forEach(each -> each.own(socket));
        inboundLinks.add(new InboundLink(node, socket.peer()));
        links.observe(socket, ((SimLoop) loop).host().name(), node.toString());
        SimChannel channel = new SimChannel(socket);
        channel.config().setAutoRead(false);
        CompletableFuture<Channel> registered = new CompletableFuture<>();
        loop.register(channel).addListener(done -> registered.complete(channel));
        return registered;
    }
}
