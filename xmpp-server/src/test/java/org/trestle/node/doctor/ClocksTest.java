package org.trestle.node.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;
import org.trestle.node.console.Finding;
import org.trestle.node.people.FakeQuestions;
import org.trestle.node.people.TestMembers;

final class ClocksTest {
    private static final Instant NOW = Instant.parse("2026-11-21T15:30:00Z");
    private static final NodeId ONE = new NodeId("1f00000000000001");
    private static final NodeId TWO = new NodeId("2f00000000000002");

    private static final NodeId THREE = new NodeId("3f00000000000003");

    private static Map<String, Finding> seen(Instant... there) {
        NodeId[] all = there.length == 1 ? new NodeId[] {ONE, TWO} : new NodeId[] {ONE, TWO, THREE};
        Map<NodeId, FakeQuestions> others = new HashMap<>();
        for (int i = 0; i < there.length; i++) {
            Instant read = there[i];
            FakeQuestions other = new FakeQuestions(Map.of());
            new Clocks("node" + (i + 2), TestMembers.everyone(all[i + 1], other, all), () -> read);
            others.put(all[i + 1], other);
        }
        Clocks clocks = new Clocks("node1", TestMembers.everyone(ONE, new FakeQuestions(others), all), () -> NOW);
        return clocks.look().toCompletableFuture().join();
    }

    @Test
    void aClockThatIsOffIsNamed() {
        assertEquals(Map.of(), seen(NOW.plusSeconds(2)));
        Finding behind = only("node2", seen(NOW.minusSeconds(94)));
        assertTrue(
                behind.words().startsWith("the clock of node2 is 1 min 34 s behind the clock of this node"),
                behind::words);
        Finding ahead = only("node2", seen(NOW.plusSeconds(7200), NOW));
        assertTrue(ahead.words().startsWith("the clock of node2 is 2 h 0 min ahead of the clock"), ahead::words);
    }

    @Test
    void whoDiffersFromAllOthersIsOffItself() {
        Finding own = only("node1", seen(NOW.minusSeconds(300), NOW.minusSeconds(301)));
        assertTrue(
                own.words().startsWith("the clock of this node is 5 min 0 s ahead of the clocks of all other nodes"),
                own::words);
    }

    private static Finding only(String node, Map<String, Finding> found) {
        assertEquals(Set.of(node), found.keySet());
        return found.values().iterator().next();
    }
}
