package org.trestle.xmpp.route.delivery;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.TestCluster.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.route.bus.RouteMeters;

final class LeaseFenceTest {
    private static final Jid BRIDGE = Jid.of("cb1." + TestCluster.DOMAIN);
    private static final Jid REMOTE_USER = Jid.of("bob@elsewhere.example");

    @Test
    void aFormerInstancesMessageForAnotherServerPassesOnlyIfItMayBeAcknowledged() throws Exception {
        try (TestCluster cluster = new TestCluster(1)) {
            ConnectorLeases leases = new ConnectorLeases(cluster.node(0), cluster.timers);
            LeaseFence fence = new LeaseFence(leases, new RouteMeters(new SimpleMeterRegistry()));
            cluster.node(0).connector("cb1", "former", false);
            Instant sent = cluster.timers.now().minusMillis(1);
            await(leases.update(
                    BRIDGE.domain(), lease -> lease.vacated(Lease.Cause.SWITCHED, cluster.timers.now(), "")));
            cluster.settle();
            cluster.node(0).connector("cb1", "successor", false);

            Message message = Message.of(Message.Type.CHAT, BRIDGE, REMOTE_USER);
            assertTrue(fence.discards(message, sent, false));
            assertFalse(fence.discards(message, sent, true));
            assertTrue(fence.discards(Presence.of(Presence.Type.AVAILABLE, BRIDGE, REMOTE_USER), sent, true));
        }
    }
}
