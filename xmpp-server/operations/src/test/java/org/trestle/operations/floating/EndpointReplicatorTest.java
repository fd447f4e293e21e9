package org.trestle.operations.floating;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.runtime.network.TestHosts.ip;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;

/** Connects a replicator to another node's store. */
final class EndpointReplicatorTest {
    private static final NodeId SENDER = new NodeId("000000000000000a");
    private static final NodeId RECEIVER = new NodeId("000000000000000b");
    private static final Object SOCKET = new Object();

    private final List<EndpointUpdate> sent = new ArrayList<>();
    private long senderEpoch = 10;
    private long receiverEpoch = 11;
    private long nanos;
    private boolean hasLease = true;
    private boolean isReachable = true;
    private EndpointReplicaStore store = new EndpointReplicaStore(node -> senderEpoch);
    private final EndpointReplicator replicator = new EndpointReplicator(() -> SENDER, () -> hasLease, this::deliver);

    private CompletionStage<?> deliver(NodeId node, EndpointUpdate update) {
        sent.add(update);
        return isReachable && store.apply(EndpointUpdate.decode(update.encode()))
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(new IllegalStateException("not applied"));
    }

    private static TcpEndpoints connection(int number) {
        return new TcpEndpoints(
                new InetSocketAddress(ip("192.0.2.11"), 5222),
                new InetSocketAddress(ip("2001:db8::" + (1 + number / 60_000)), 1 + number % 60_000));
    }

    private void flush() {
        replicator.flush(senderEpoch, Map.of(RECEIVER, receiverEpoch), nanos);
    }

    private Set<TcpEndpoints> afterLoss() {
        senderEpoch = 0;
        return store.removeEnded().getOrDefault(SENDER, Set.of());
    }

    @Test
    void onlyTheOpenConnectionsOfALostNodeAreReturnedAndOnlyOnce() {
        replicator.opened(connection(1), SOCKET);
        replicator.opened(connection(2), SOCKET);
        flush();
        replicator.closed(connection(1), SOCKET);
        flush();
        assertEquals(Map.of(), store.removeEnded());
        assertEquals(Set.of(connection(2)), afterLoss());
        assertEquals(Map.of(), store.removeEnded());
        assertEquals(0, store.size());
    }

    @Test
    void aNodeThatRestartsBeforeItIsDeclaredLostEndsItsEarlierConnections() {
        replicator.opened(connection(1), SOCKET);
        flush();
        senderEpoch = 20;
        assertTrue(store.apply(new EndpointUpdate(SENDER, 20, 1, EndpointUpdate.NONE, Map.of(connection(2), true))));
        assertEquals(Map.of(SENDER, Set.of(connection(1))), store.removeEnded());
        assertEquals(Set.of(connection(2)), afterLoss());
    }

    @Test
    void theConnectionsThatAFencedNodeClosesStayRecorded() {
        replicator.opened(connection(1), SOCKET);
        flush();
        hasLease = false;
        replicator.closed(connection(1), SOCKET);
        flush();
        assertEquals(Set.of(connection(1)), afterLoss());
    }

    @Test
    void aLostUpdateIsRepairedAfterADelay() {
        replicator.opened(connection(1), SOCKET);
        flush();
        isReachable = false;
        replicator.closed(connection(1), SOCKET);
        replicator.opened(connection(2), SOCKET);
        flush();
        isReachable = true;
        flush();
        assertEquals(2, sent.size());
        nanos += EndpointReplicator.RETRY_DELAY.toNanos();
        flush();
        assertFalse(store.apply(sent.get(0)), "a delayed duplicate is refused");
        assertFalse(store.apply(sent.get(1)), "a delayed update is refused");
        assertEquals(Set.of(connection(2)), afterLoss());
    }

    @Test
    void aRestartedNodeGetsAllConnections() {
        replicator.opened(connection(1), SOCKET);
        flush();
        store = new EndpointReplicaStore(node -> senderEpoch);
        receiverEpoch = 30;
        flush();
        assertEquals(Set.of(connection(1)), afterLoss());
    }

    @Test
    void theLateCloseOfAnEarlierSocketKeepsTheRecordOfItsSuccessor() {
        replicator.opened(connection(1), SOCKET);
        replicator.opened(connection(1), new Object());
        replicator.closed(connection(1), SOCKET);
        flush();
        assertEquals(Set.of(connection(1)), afterLoss());
    }

    @Test
    void recordsAndUpdatesAreBounded() {
        for (int i = 0; i < EndpointReplicator.MAX_CONNECTIONS; i++) {
            assertTrue(replicator.opened(connection(i), SOCKET));
        }
        assertFalse(replicator.opened(connection(EndpointReplicator.MAX_CONNECTIONS), SOCKET));
        flush();
        assertTrue(
                sent.stream().allMatch(update -> update.changes().size() <= EndpointReplicator.MAX_CHANGES_PER_UPDATE));
        assertEquals(EndpointReplicator.MAX_CONNECTIONS, store.size());
    }
}
