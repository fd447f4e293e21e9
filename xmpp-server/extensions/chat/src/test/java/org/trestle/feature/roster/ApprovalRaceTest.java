package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.feature.mam.ArchiveFixture;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.server.TestEventLoops;

/** Only the change that approves a subscription sends the first presence, which therefore follows the approval. */
final class ApprovalRaceTest extends ArchiveFixture {
    @Test
    void aRequestThatFinishesAfterItsApprovalSendsNoPresence() throws Exception {
        TestCluster.Node node = cluster.node(2);
        Peer gateway = node.component("cb1");
        assertNotSame(alice.loop, gateway.loop);
        Jid contact = Jid.of("user@cb1." + TestCluster.DOMAIN);
        cluster.settle();
        cluster.log().stall(node.id);
        gateway.send(Presence.of(Presence.Type.SUBSCRIBE, contact, alice.jid.bare()));
        TestCluster.awaitCondition(
                "the request is submitted", () -> cluster.log().held(node.id) == 1);
        CompletableFuture<Void> approved = new CompletableFuture<>();
        TestEventLoops.block(gateway.loop, approved);
        try {
            cluster.log().release(node.id);
            alice.expectPresence(Presence.Type.SUBSCRIBE, contact);
            int entries = cluster.log().size();
            alice.send(Presence.of(Presence.Type.SUBSCRIBED, null, contact));
            TestCluster.awaitCondition(
                    "the approval is committed", () -> cluster.log().size() > entries);
        } finally {
            approved.complete(null);
        }

        gateway.expectPresence(Presence.Type.SUBSCRIBED, alice.jid.bare());
        gateway.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        cluster.settle();
        assertNull(gateway.next());
    }
}
