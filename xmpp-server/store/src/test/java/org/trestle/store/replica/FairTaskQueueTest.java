package org.trestle.store.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.Principal;

final class FairTaskQueueTest {
    private static final Principal ALICE = Principal.account("alice@x");
    private static final Principal BOB = Principal.account("bob@x");

    private final FairTaskQueue<Principal> queue = new FairTaskQueue<>(1000);

    private int fill(Principal principal, int max) {
        int added = 0;
        for (; added < max && queue.admits(principal); added++) {
            queue.add(principal, principal);
        }
        return added;
    }

    @Test
    void thePayersOfAClassTakeTurns() {
        fill(ALICE, 3);
        fill(BOB, 2);
        assertEquals(List.of(ALICE, BOB, ALICE, BOB, ALICE), queue.drain());
    }

    @Test
    void slowTasksOfManyNetworksDelayAnAccountByOneTask() {
        IntStream.range(0, 2000).forEach(network -> fill(Principal.anonymous("a@x", "net" + network), 1));
        assertEquals(500, queue.size());
        fill(ALICE, 5);
        queue.served(Objects.requireNonNull(queue.poll()), 1000);
        for (int i = 0; i < 5; i++) {
            assertEquals(ALICE, queue.poll());
            queue.served(ALICE, 10);
        }
    }

    @Test
    void onePayerLeavesRoomForOthers() {
        assertEquals(450, fill(ALICE, 1000));
        assertEquals(225, fill(BOB, 1000));
    }
}
