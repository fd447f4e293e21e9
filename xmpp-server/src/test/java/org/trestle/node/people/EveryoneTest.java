package org.trestle.node.people;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;

final class EveryoneTest {
    private static final NodeId FIRST = new NodeId("1111111111111111");
    private static final NodeId SECOND = new NodeId("2222222222222222");
    private static final NodeId THIRD = new NodeId("3333333333333333");

    private static Everyone answering(NodeId self, FakeQuestions questions, String answer) {
        Everyone everyone = new Everyone(TestMembers.named(number -> "debian", self, questions, FIRST, SECOND, THIRD));
        everyone.answer("key", () -> List.of(List.of(answer)));
        return everyone;
    }

    @Test
    void machinesOfOneNameAreToldApart() {
        FakeQuestions second = new FakeQuestions(Map.of());
        answering(SECOND, second, "two");
        Everyone.Answers answers = answering(FIRST, new FakeQuestions(Map.of(SECOND, second)), "one")
                .ask("key")
                .toCompletableFuture()
                .join();
        assertEquals(
                Map.of(
                        "debian-1111111111111111",
                        List.of(List.of("one")),
                        "debian-2222222222222222",
                        List.of(List.of("two"))),
                answers.rows());
        assertEquals(List.of("debian-3333333333333333"), answers.silent());
    }
}
