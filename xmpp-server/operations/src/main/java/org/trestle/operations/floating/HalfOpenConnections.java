package org.trestle.operations.floating;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;
import org.trestle.net.ServerSockets;
import org.trestle.runtime.network.HostAddress;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.network.HostNetworkMonitor;

/**
 * Ends the connections that another node has left half-open, once this host has their address. Every node records the connections at
 * its floating addresses, and the others probe them when the log ends its epoch. The lease has then made that node close them,
 * even if it is only cut off. The records are independent of sessions and of the directory, which change at the loss.
 * {@link AddressMoveHandler} covers an address that leaves a running node.
 *
 * <p>The class is thread-safe. Its own thread starts only when this node records a connection or receives a record.
 */
public final class HalfOpenConnections implements AutoCloseable {
    private static final Duration MEMBERS_REFRESH = Duration.ofSeconds(1);

    private final Cluster cluster;
    private final HostNetworkMonitor network;
    private final MeterRegistry metrics;
    private final BackgroundTaskHealth health;
    private final EndpointReplicator replicator;
    private final EndpointReplicaStore replicas;
    private final SocketProber prober;
    private final ProbeScheduler scheduler;
    private final AddressMoveHandler moves;
    private final AtomicBoolean started = new AtomicBoolean();
    private final ScheduledExecutorService thread = new ScheduledThreadPoolExecutor(
            1, new DefaultThreadFactory("floating", true), new ThreadPoolExecutor.DiscardPolicy());

    // These are confined to the thread.
    private List<NodeId> servers = List.of();
    private long serversReadNanos;

    public HalfOpenConnections(
            Cluster cluster,
            ServerSockets sockets,
            HostNetworkMonitor network,
            FloatingAddressQuery holders,
            MeterRegistry metrics) {
        this.cluster = cluster;
        this.network = network;
        this.metrics = metrics;
        health = new BackgroundTaskHealth("floating-addresses", metrics);
        replicator = new EndpointReplicator(
                cluster::self,
                cluster::hasValidLease,
                (node, update) -> cluster.rpc().call(node, EndpointUpdate.SUBJECT, update.encode()));
        replicas = new EndpointReplicaStore(node -> cluster.standbys().epochOf(node));
        prober = new SocketProber(sockets, address -> network.refresh().isReachableAt(address), metrics);
        scheduler = new ProbeScheduler(prober);
        moves = new AddressMoveHandler(new AddressMoveHandler.Dependencies(
                cluster::self,
                replicator,
                replicas,
                network::current,
                network::refresh,
                holders::query,
                this::schedule,
                System::nanoTime));
        Gauge.builder("floating.connections", replicas, EndpointReplicaStore::size)
                .register(metrics);
        cluster.rpc().register(EndpointUpdate.SUBJECT, this::receive);
        sockets.onAccepted(this::record);
    }

    private void record(Channel socket) {
        if (socket.localAddress() instanceof InetSocketAddress server
                && socket.remoteAddress() instanceof InetSocketAddress peer
                && canOutliveHost(server.getAddress(), peer.getAddress(), network.current())) {
            TcpEndpoints connection = new TcpEndpoints(server, peer);
            if (replicator.opened(connection, socket)) {
                moves.track(connection, socket);
                start();
            } else {
                metrics.counter("floating.unrecorded").increment();
            }
        }
    }

    /**
     * Returns whether another host could take over this server address, and would find the peer still running. An unknown address counts
     * as floating, because the peers arrive as soon as this host has taken it over, and so before the next poll of its addresses.
     */
    static boolean canOutliveHost(InetAddress server, InetAddress peer, HostNetwork host) {
        return !server.isLoopbackAddress()
                && !server.isLinkLocalAddress()
                && !server.equals(peer)
                && host.find(server)
                        .map(HostAddress::isFloating)
                        .orElse(!host.addresses().isEmpty());
    }

    private CompletionStage<byte[]> receive(byte[] request) {
        if (!replicas.apply(EndpointUpdate.decode(request))) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("the update does not continue this node's records; send all again"));
        }
        start();
        return CompletableFuture.completedFuture(new byte[0]);
    }

    private void start() {
        if (started.compareAndSet(false, true)) {
            thread.scheduleWithFixedDelay(this::step, 0, ProbeScheduler.STEP.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void step() {
        try {
            replicate(System.nanoTime());
            replicas.removeEnded().forEach(this::schedule);
            moves.step();
            scheduler.step(System.nanoTime());
            if (scheduler.size() == 0) {
                prober.release();
            }
            health.succeeded();
        } catch (RuntimeException internalError) {
            health.failed(internalError);
        }
    }

    /** Ignores a node that is not a member, because its epoch also seems to end when this node leaves the cluster. */
    private void schedule(NodeId former, Set<TcpEndpoints> connections) {
        cluster.status().servers().stream()
                .filter(peer -> peer.id().equals(former))
                .forEach(peer -> scheduler.add(peer.name(), connections, System.nanoTime()));
    }

    private void replicate(long nowNanos) {
        if (servers.isEmpty() || nowNanos - serversReadNanos >= MEMBERS_REFRESH.toNanos()) {
            servers = cluster.status().servers().stream().map(Peer::id).toList();
            serversReadNanos = nowNanos;
        }
        Map<NodeId, Long> others = new HashMap<>();
        for (NodeId node : servers) {
            long epoch = cluster.standbys().epochOf(node);
            if (epoch != 0 && !node.equals(cluster.self())) {
                others.put(node, epoch);
            }
        }
        replicator.flush(cluster.standbys().epochOf(cluster.self()), others, nowNanos);
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
