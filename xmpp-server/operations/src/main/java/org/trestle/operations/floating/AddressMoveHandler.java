package org.trestle.operations.floating;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.NodeId;
import org.trestle.runtime.network.HostNetwork;

/**
 * Ends the connections at an address that has moved between two running nodes, as after a restart of keepalived. The former holder closes
 * its side, and the new one probes the peers. Neither acts while both hosts have the address or no host has it, because the connections
 * may then continue.
 *
 * <p>A connection stays recorded until its peer can have learned of its end, so the order in which the two nodes notice the move does not
 * matter. {@link #track} is thread-safe, and {@link #step} is confined to one thread.
 */
final class AddressMoveHandler {
    static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

    private static final Logger log = LoggerFactory.getLogger(AddressMoveHandler.class);

    private final Dependencies dependencies;
    private final Map<InetAddress, Set<Channel>> open = new HashMap<>();
    private final Queue<Unnotified> closedWithoutAddress = new ConcurrentLinkedQueue<>();
    private @Nullable CompletableFuture<FloatingAddresses> holders;
    private long checkedNanos;

    /**
     * @param latestNetwork must not block
     * @param freshNetwork reads the host's addresses again
     * @param probes receives a node, and those of its connections that this node must probe
     */
    record Dependencies(
            Supplier<NodeId> self,
            EndpointReplicator replicator,
            EndpointReplicaStore replicas,
            Supplier<HostNetwork> latestNetwork,
            Supplier<HostNetwork> freshNetwork,
            Supplier<CompletionStage<FloatingAddresses>> query,
            BiConsumer<NodeId, Set<TcpEndpoints>> probes,
            Supplier<Long> nanos) {}

    /** A connection whose end could not be sent to its peer. */
    private record Unnotified(TcpEndpoints connection, Channel socket, long closedNanos) {}

    AddressMoveHandler(Dependencies dependencies) {
        this.dependencies = dependencies;
        checkedNanos = dependencies.nanos().get();
    }

    /** Follows a connection that the replicator has recorded, and removes that record in the end. */
    void track(TcpEndpoints connection, Channel socket) {
        InetAddress address = connection.server().getAddress();
        synchronized (open) {
            open.computeIfAbsent(address, first -> new HashSet<>()).add(socket);
        }
        socket.closeFuture().addListener(closed -> {
            synchronized (open) {
                open.computeIfPresent(
                        address, (key, sockets) -> sockets.remove(socket) && sockets.isEmpty() ? null : sockets);
            }
            if (has(dependencies.latestNetwork().get(), address)) {
                dependencies.replicator().closed(connection, socket);
            } else {
                closedWithoutAddress.add(
                        new Unnotified(connection, socket, dependencies.nanos().get()));
            }
        });
    }

    void step() {
        long now = dependencies.nanos().get();
        if (holders == null && now - checkedNanos >= CHECK_INTERVAL.toNanos()) {
            checkedNanos = now;
            check(now);
        }
        if (holders != null && holders.isDone()) {
            CompletableFuture<FloatingAddresses> answered = holders;
            holders = null;
            closeMoved(answered.join());
            probeMoved(answered.join());
        }
    }

    /** Asks the nodes for their addresses if this host lacks that of its own connections, or has that of another node's. */
    private void check(long now) {
        Set<InetAddress> own = ownAddresses();
        if (own.isEmpty()
                && closedWithoutAddress.isEmpty()
                && dependencies.replicas().size() == 0) {
            return;
        }
        HostNetwork host = dependencies.freshNetwork().get();
        release(host, now);
        if (dependencies.replicas().hasUnprobed(address -> has(host, address))
                || own.stream().anyMatch(address -> !has(host, address))) {
            holders = dependencies.query().get().toCompletableFuture();
        }
    }

    /** Drops the records that have waited for long enough. If their address has returned, this node probes them itself. */
    private void release(HostNetwork host, long now) {
        Set<TcpEndpoints> returned = new HashSet<>();
        closedWithoutAddress.removeIf(each -> {
            if (has(host, each.connection().server().getAddress())) {
                returned.add(each.connection());
            } else if (now - each.closedNanos() < ProbeScheduler.RETENTION.toNanos()) {
                return false;
            }
            dependencies.replicator().closed(each.connection(), each.socket());
            return true;
        });
        if (!returned.isEmpty()) {
            dependencies.probes().accept(dependencies.self().get(), returned);
        }
    }

    private void closeMoved(FloatingAddresses addresses) {
        NodeId self = dependencies.self().get();
        for (InetAddress address : ownAddresses()) {
            String text = NetUtil.toAddressString(address);
            if (addresses.hosts().keySet().stream()
                    .anyMatch(node -> !node.equals(self) && addresses.of(node).contains(text))) {
                // The sockets are listed first, so that none is closed that the address has got after a return.
                List<Channel> sockets = socketsAt(address);
                if (!has(dependencies.freshNetwork().get(), address)) {
                    log.info("{} has moved to another host; closing its connections here: {}", text, sockets.size());
                    sockets.forEach(AddressMoveHandler::abort);
                }
            }
        }
    }

    private void probeMoved(FloatingAddresses addresses) {
        HostNetwork host = dependencies.latestNetwork().get();
        addresses.hosts().forEach((node, report) -> {
            Set<TcpEndpoints> moved = dependencies
                    .replicas()
                    .takeUnprobed(
                            node,
                            address -> has(host, address)
                                    && !report.floating().contains(NetUtil.toAddressString(address)));
            if (!moved.isEmpty()) {
                dependencies.probes().accept(node, moved);
            }
        });
    }

    /** Without a linger time, the kernel forgets the socket, which would otherwise occupy the endpoints of a probe. */
    private static void abort(Channel socket) {
        socket.eventLoop().execute(() -> {
            if (socket.isOpen()) {
                socket.config().setOption(ChannelOption.SO_LINGER, 0);
                socket.close();
            }
        });
    }

    private Set<InetAddress> ownAddresses() {
        synchronized (open) {
            return Set.copyOf(open.keySet());
        }
    }

    private List<Channel> socketsAt(InetAddress address) {
        synchronized (open) {
            return new ArrayList<>(open.getOrDefault(address, Set.of()));
        }
    }

    private static boolean has(HostNetwork host, InetAddress address) {
        return host.find(address).isPresent();
    }
}
