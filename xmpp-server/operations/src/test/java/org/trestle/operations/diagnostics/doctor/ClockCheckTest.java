package org.trestle.operations.diagnostics.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;
import org.trestle.operations.sessions.FakeNodeRpc;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.query.TestMembers;

final class ClockCheckTest {
    private static final Instant NOW = Instant.parse("2026-11-21T15:30:00Z");
    private static final NodeId ONE = new NodeId("1f00000000000001");
    private static final NodeId TWO = new NodeId("2f00000000000002");

    private static final NodeId THREE = new NodeId("3f00000000000003");

    private static Map<String, DiagnosticFinding> seen(Instant... there) {
        NodeId[] all = there.length == 1 ? new NodeId[] {ONE, TWO} : new NodeId[] {ONE, TWO, THREE};
        Map<NodeId, FakeNodeRpc> others = new HashMap<>();
        for (int i = 0; i < there.length; i++) {
            Instant read = there[i];
            FakeNodeRpc other = new FakeNodeRpc(Map.of());
            new ClockCheck("node" + (i + 2), TestMembers.clusterQuery(all[i + 1], other, all), () -> read);
            others.put(all[i + 1], other);
        }
        ClockCheck clocks =
                new ClockCheck("node1", TestMembers.clusterQuery(ONE, new FakeNodeRpc(others), all), () -> NOW);
        return clocks.check().toCompletableFuture().join();
    }

    @Test
    void clockSkewIsReported() {
        assertEquals(Map.of(), seen(NOW.plusSeconds(2)));
        DiagnosticFinding behind = only("node2", seen(NOW.minusSeconds(94)));
        assertTrue(
                behind.description().startsWith("the clock of node2 is 1 min 34 s behind the clock of this node"),
                behind::description);
        DiagnosticFinding ahead = only("node2", seen(NOW.plusSeconds(7200), NOW));
        assertTrue(
                ahead.description().startsWith("the clock of node2 is 2 h 0 min ahead of the clock"),
                ahead::description);
    }

    @Test
    void aNodeThatDiffersFromAllOthersHasTheWrongClock() {
        DiagnosticFinding own = only("node1", seen(NOW.minusSeconds(300), NOW.minusSeconds(301)));
        assertTrue(
                own.description()
                        .startsWith("the clock of this node is 5 min 0 s ahead of the clocks of all other nodes"),
                own::description);
    }

    private static DiagnosticFinding only(String node, Map<String, DiagnosticFinding> found) {
        assertEquals(Set.of(node), found.keySet());
        return found.values().iterator().next();
    }
}
