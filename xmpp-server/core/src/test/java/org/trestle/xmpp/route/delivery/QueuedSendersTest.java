package org.trestle.xmpp.route.delivery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.endpoint.Endpoint;

final class QueuedSendersTest {
    private final QueuedSenders queued = new QueuedSenders();

    @Test
    void aStanzaThatWaitsOnTheRecipientsLoopHoldsBackTheOtherSendersButNotTheServer() throws Exception {
        try (TestCluster cluster = new TestCluster(1)) {
            Peer gateway = cluster.node(0).component("cb1");
            Endpoint recipient = gateway.endpoint();

            List<Boolean> waits = gateway.on(() -> {
                queued.execute(recipient, "previous", () -> {});
                return List.of(queued.contains(recipient, "next"), queued.contains(recipient, ""));
            });

            assertEquals(List.of(true, false), waits);
            assertFalse(gateway.on(() -> queued.contains(recipient, "next")));
        }
    }
}
