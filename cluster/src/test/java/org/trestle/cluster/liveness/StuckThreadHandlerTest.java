package org.trestle.cluster.liveness;

import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.api.NodeId;

/** When a node with a stuck thread gives up its clients. The first of the three nodes is the leader. */
final class StuckThreadHandlerTest {
    private final LivenessCluster watched = LivenessCluster.serving(1, 3);
    private final List<LivenessCluster.Process> nodes = watched.byRole();
    private final List<FakeThread> threads = new ArrayList<>();
    private final List<StuckThreadHandler> handlers = new ArrayList<>();
    private boolean acceptsClients = true;

    StuckThreadHandlerTest() {
        for (LivenessCluster.Process node : nodes) {
            FakeThread thread = new FakeThread();
            threads.add(thread);
            handlers.add(watched.watch(node, thread, () -> acceptsClients));
        }
    }

    private NodeId id(int node) {
        return nodes.get(node).node().id();
    }

    private boolean isLost(int node) {
        return !nodes.get(2).node().state().epochs().up(id(node));
    }

    private void assertNoneIsFencedFor(int seconds) {
        watched.advance(ofSeconds(seconds));
        nodes.forEach(node -> assertEquals(List.of(), node.serving()));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aLeaderOrAFollowerIsLostUntilItsThreadContinues(int stuck) {
        threads.get(stuck).isBlocked = true;
        assertTrue(watched.within(ofSeconds(6), () -> isLost(stuck)));
        watched.advance(ofSeconds(30));
        assertEquals(List.of(false), nodes.get(stuck).serving());
        assertFalse(nodes.get(stuck).node().log().status().leading());
        assertFalse(nodes.get(2).liveness().up(id(stuck)));
        assertEquals("loop-1", handlers.get(2).stuckThreadOf(id(stuck)));

        threads.get(stuck).resume();
        assertTrue(watched.within(ofSeconds(4), watched::allServe));
        assertNull(handlers.get(2).stuckThreadOf(id(stuck)));
        assertEquals(List.of(), nodes.get(2).serving());
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aCauseThatMostNodesShareOnlyRaisesTheAlarm(int affected) {
        threads.subList(0, affected).forEach(thread -> thread.isBlocked = true);
        assertNoneIsFencedFor(60);
        assertEquals("loop-1", handlers.get(2).stuckThreadOf(id(0)));
    }

    @Test
    void aNodeKeepsItsClientsIfNoOtherAcceptsThem() {
        acceptsClients = false;
        threads.get(1).isBlocked = true;
        assertNoneIsFencedFor(60);
    }

    @Test
    void theLastOfThreeNodesThatGetStuckInTurnKeepsServing() {
        for (int node = 2; node >= 0; node--) {
            threads.get(node).isBlocked = true;
            watched.advance(ofSeconds(10));
        }
        assertTrue(isLost(1) && isLost(2));
        assertEquals(List.of(), nodes.get(0).serving());
    }

    @Test
    void aStuckNodeReturnsWhenNoOtherServes() {
        threads.get(1).isBlocked = true;
        assertTrue(watched.within(ofSeconds(6), () -> isLost(1)));
        acceptsClients = false;
        assertTrue(watched.within(ofSeconds(4), watched::allServe));
    }
}
