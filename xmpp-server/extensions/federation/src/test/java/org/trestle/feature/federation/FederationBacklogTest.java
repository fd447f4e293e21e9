package org.trestle.feature.federation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.TestCluster.await;
import static org.trestle.server.TestCluster.awaitCondition;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.federation.FederatedNetwork.Site;
import org.trestle.feature.federation.policy.FederationLimit;
import org.trestle.server.Wire;

/** Tests that a link tells a peer with a rate limit from one that has stalled. */
@Tag("slow")
final class FederationBacklogTest {
    private static final int MESSAGES = 250;
    private static final int BODY_BYTES = 2_000;

    private static Wire sendBacklog(FederatedNetwork network, FakeRemoteServer peer) throws Exception {
        network.connector = peer;
        Site site = network.site("a.test", 1);
        await(site.settings.setLimit(FederationLimit.QUEUE_SECONDS, 1));
        Wire alice = site.client(0, "alice");
        for (int i = 0; i < MESSAGES; i++) {
            alice.send(
                    "<message to='bob@b.test' id='m" + i + "'><body>" + "x".repeat(BODY_BYTES) + "</body></message>");
        }
        return alice;
    }

    @Test
    void aSlowPeerGetsABacklogOnceAlthoughThatTakesLongerThanTheTimeout() throws Exception {
        FakeRemoteServer peer = new FakeRemoteServer(200_000);
        try (FederatedNetwork network = new FederatedNetwork();
                Wire alice = sendBacklog(network, peer)) {
            awaitCondition("the backlog is read", () -> peer.received.size() >= MESSAGES || peer.streams.get() > 1);
            assertEquals(IntStream.range(0, MESSAGES).mapToObj(i -> "m" + i).toList(), peer.received);
            assertTrue(peer.maxUnreadBytes.get() < MESSAGES * BODY_BYTES / 2, peer.maxUnreadBytes + " bytes in flight");
            alice.send("<iq type='get' id='last' to='a.test'><ping xmlns='urn:xmpp:ping'/></iq>");
            assertEquals("last", alice.until(" id=.(m\\d+|last)").group(1), "nothing is bounced");
        }
    }

    @Test
    void aStalledPeerIsSentOneWindowAndTheBacklogIsBounced() throws Exception {
        FakeRemoteServer peer = new FakeRemoteServer(0);
        try (FederatedNetwork network = new FederatedNetwork();
                Wire alice = sendBacklog(network, peer)) {
            for (int i = 0; i < MESSAGES; i++) {
                assertEquals(
                        "m" + i,
                        alice.until(" id=.(m\\d+).*?<remote-server-timeout").group(1));
            }
            assertEquals(List.of(), peer.received);
            assertTrue(peer.maxUnreadBytes.get() <= 32 * 1024, peer.maxUnreadBytes + " bytes in flight");
        }
    }
}
