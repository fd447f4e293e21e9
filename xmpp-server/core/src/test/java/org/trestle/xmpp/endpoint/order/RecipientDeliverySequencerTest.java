package org.trestle.xmpp.endpoint.order;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RecipientDeliverySequencerTest {
    private final RecipientDeliverySequencer order = new RecipientDeliverySequencer();
    private final List<String> delivered = new ArrayList<>();

    private void fromLog(String name) {
        delivered.add(name);
        order.logDelivered();
    }

    @Test
    void aDirectStanzaWaitsOnlyForTheLogDeliveriesThatWereQueuedBeforeIt() {
        order.logQueued();
        long early = order.position();
        order.logQueued();
        // The later stanza comes from the recipient's own event loop, and therefore gets here first.
        order.deliver(order.position(), () -> delivered.add("late"));
        order.deliver(early, () -> delivered.add("early"));
        assertEquals(List.of(), delivered);

        fromLog("first");
        fromLog("second");
        assertEquals(List.of("first", "early", "second", "late"), delivered);
        assertTrue(order.isDue(order.position()));
    }

    @Test
    void aStanzaThatADeliveryCausesGoesBehindTheWaitingOnes() {
        order.logQueued();
        order.deliver(order.position(), () -> {
            assertFalse(order.isDue(order.position()));
            order.deliver(order.position(), () -> delivered.add("caused"));
        });
        order.deliver(order.position(), () -> delivered.add("waiting"));
        fromLog("log");
        assertEquals(List.of("log", "waiting", "caused"), delivered);
    }
}
