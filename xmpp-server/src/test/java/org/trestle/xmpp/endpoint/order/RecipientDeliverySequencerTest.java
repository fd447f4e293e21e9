package org.trestle.xmpp.endpoint.order;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RecipientDeliverySequencerTest {
    private final RecipientDeliverySequencer queued = new RecipientDeliverySequencer();
    private final List<Integer> delivered = new ArrayList<>();

    @Test
    void anArchivedMessageDoesNotOvertakeQueuedDirectStanzas() {
        Runnable first = queued.direct(() -> delivered.add(1), false);
        Runnable second = queued.direct(() -> delivered.add(2), false);
        Runnable archived = queued.fromLog(() -> delivered.add(3));
        Runnable later = queued.direct(() -> delivered.add(4), false);
        List.of(archived, first, second, later).forEach(Runnable::run);
        assertEquals(List.of(1, 2, 3, 4), delivered);
    }

    @Test
    void stanzasOnTheLoopAreQueuedUntilTheEarlierOnesHaveRun() {
        assertFalse(queued.mustQueue());
        Runnable archived = queued.fromLog(() -> delivered.add(1));
        assertTrue(queued.mustQueue());
        Runnable direct = queued.direct(() -> delivered.add(2), true);
        archived.run();
        assertTrue(queued.mustQueue());
        direct.run();
        assertFalse(queued.mustQueue());
    }
}
