package org.trestle.operations.floating;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.runtime.network.TestHosts.host;
import static org.trestle.runtime.network.TestHosts.ip;

import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;
import org.trestle.runtime.network.HostNetwork;

/** Two running nodes, the first of which has a floating address with one connection. */
final class AddressMoveHandlerTest {
    private static final String ADDRESS = "192.0.2.31";
    private static final Duration MOMENT = Duration.ofSeconds(2);
    private static final TcpEndpoints CONNECTION = new TcpEndpoints(
            new InetSocketAddress(ip(ADDRESS), 5223), new InetSocketAddress(ip("192.0.2.200"), 40_000));

    private long nanos;
    private int queries;
    private final Node first = new Node("000000000000000a");
    private final Node second = new Node("000000000000000b");
    private final EmbeddedChannel socket = new EmbeddedChannel();

    private final class Node {
        final NodeId id;
        final List<TcpEndpoints> probed = new ArrayList<>();
        final EndpointReplicaStore replicas = new EndpointReplicaStore(node -> 1);
        final EndpointReplicator replicator;
        final AddressMoveHandler handler;
        boolean hasAddress;

        Node(String name) {
            id = new NodeId(name);
            replicator = new EndpointReplicator(
                    () -> id,
                    () -> true,
                    (node, update) ->
                            CompletableFuture.completedFuture(other().replicas.apply(update)));
            handler = new AddressMoveHandler(new AddressMoveHandler.Dependencies(
                    () -> id,
                    replicator,
                    replicas,
                    this::network,
                    this::network,
                    AddressMoveHandlerTest.this::query,
                    (node, connections) -> probed.addAll(connections),
                    () -> nanos));
        }

        Node other() {
            return equals(first) ? second : first;
        }

        HostNetwork network() {
            return host("eth0 192.0.2.1/24" + (hasAddress ? "; eth0:vip " + ADDRESS + "/32" : ""));
        }

        void step() {
            replicator.flush(1, Map.of(other().id, 1L), nanos);
            handler.step();
            socket.runPendingTasks();
        }
    }

    private CompletableFuture<FloatingAddresses> query() {
        queries++;
        return CompletableFuture.completedFuture(new FloatingAddresses(
                Map.of(
                        first.id, new HostReport(first.network().floating(), List.of(), true, true),
                        second.id, new HostReport(second.network().floating(), List.of(), true, true)),
                List.of()));
    }

    private void run(Duration time, Node... nodes) {
        for (long end = nanos + time.toNanos(); nanos < end; nanos += ProbeScheduler.STEP.toNanos()) {
            List.of(nodes).forEach(Node::step);
        }
    }

    private void giveAddress(boolean toFirst, boolean toSecond) {
        first.hasAddress = toFirst;
        second.hasAddress = toSecond;
    }

    @BeforeEach
    void connect() {
        giveAddress(true, false);
        first.replicator.opened(CONNECTION, socket);
        first.handler.track(CONNECTION, socket);
        run(MOMENT, first, second);
    }

    @Test
    void whileNothingMovesNoNodeIsAskedAndAClosedConnectionIsForgotten() {
        assertEquals(1, second.replicas.size());
        socket.close();
        run(MOMENT, first, second);
        assertEquals(0, second.replicas.size());
        assertEquals(0, queries);
    }

    @Test
    void theNewHolderProbesOnceEvenIfTheFormerOneHasClosedItsSideLongBefore() {
        giveAddress(false, true);
        run(Duration.ofSeconds(30), first);
        assertFalse(socket.isOpen());
        run(ProbeScheduler.RETENTION, first, second);
        assertEquals(List.of(CONNECTION), second.probed);
        assertEquals(List.of(), first.probed);
        assertEquals(0, second.replicas.size());
    }

    @Test
    void aConnectionContinuesWhileNoHostOrBothHostsHaveTheAddress() {
        giveAddress(false, false);
        run(MOMENT, first, second);
        giveAddress(true, true);
        run(MOMENT, first, second);
        assertTrue(socket.isOpen());
        assertEquals(List.of(), second.probed);

        giveAddress(false, true);
        run(MOMENT, first, second);
        assertFalse(socket.isOpen());
        assertEquals(List.of(CONNECTION), second.probed);
    }

    @Test
    void theFormerHolderProbesIfTheAddressReturnsBeforeTheOtherNodeHasNoticedIt() {
        giveAddress(false, true);
        run(MOMENT, first);
        giveAddress(true, false);
        run(MOMENT, first, second);
        assertEquals(List.of(CONNECTION), first.probed);
        assertEquals(0, second.replicas.size());
    }
}
