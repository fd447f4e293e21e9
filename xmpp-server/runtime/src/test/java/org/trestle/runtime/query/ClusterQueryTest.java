package org.trestle.runtime.query;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;
import org.trestle.operations.sessions.FakeNodeRpc;

final class ClusterQueryTest {
    private static final NodeId FIRST = new NodeId("1111111111111111");
    private static final NodeId SECOND = new NodeId("2222222222222222");
    private static final NodeId THIRD = new NodeId("3333333333333333");

    private static ClusterQuery answering(NodeId self, FakeNodeRpc questions, String answer) {
        ClusterQuery everyone =
                new ClusterQuery(TestMembers.named(number -> "debian", self, questions, FIRST, SECOND, THIRD));
        everyone.register("key", () -> List.of(List.of(answer)));
        return everyone;
    }

    @Test
    void distinguishesHostsWithTheSameName() {
        FakeNodeRpc second = new FakeNodeRpc(Map.of());
        answering(SECOND, second, "two");
        ClusterQuery.Replies answers = answering(FIRST, new FakeNodeRpc(Map.of(SECOND, second)), "one")
                .query("key")
                .toCompletableFuture()
                .join();
        assertEquals(
                Map.of(
                        "debian-1111111111111111",
                        List.of(List.of("one")),
                        "debian-2222222222222222",
                        List.of(List.of("two"))),
                answers.rows());
        assertEquals(List.of("debian-3333333333333333"), answers.unresponsive());
    }
}
