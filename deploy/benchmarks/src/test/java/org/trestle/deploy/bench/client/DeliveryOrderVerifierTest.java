package org.trestle.deploy.bench.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DeliveryOrderVerifierTest {
    private static List<String> failuresOf(int... numbers) {
        List<String> failures = new ArrayList<>();
        DeliveryOrderVerifier sequence = new DeliveryOrderVerifier("bob", failures::add);
        sequence.accept("<presence/>");
        for (int number : numbers) {
            sequence.accept(OneToOneChatTraffic.message("bob", "chat", number));
        }
        return failures;
    }

    @Test
    void reportsDuplicatesAndGapsOnly() {
        assertEquals(List.of(), failuresOf(1, 2, 3));
        assertEquals(List.of("a duplicate: bob received message 2 after 2"), failuresOf(1, 2, 2, 3));
        assertEquals(List.of("a loss or a change of order: bob received message 3 after 1"), failuresOf(1, 3, 2));
    }
}
