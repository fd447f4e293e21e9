package org.trestle.xmpp.route;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.SmallMemoryCluster;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.SessionBudgets;

/** The queues between a sender and its recipient share one budget, of which anonymous senders get only a part. */
@Tag("slow")
final class RoutingMemoryTest extends SmallMemoryCluster {
    @Test
    void anAnonymousFloodLeavesRoomForOthersWhileABridgeIsAway() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        Peer sender = anonymous(1);
        Peer alice = account(1, "alice");
        bridge.breakConnection();
        cluster.settle();
        flood(sender, bridge.jid, 30, 200_000);
        assertTrue(sender.drained() > 0);
        assertTrue(used(1, SessionBudgets.ROUTING_QUEUES) <= Priority.ANONYMOUS.shareOf(MEMORY.routing()));
        flood(alice, bridge.jid, 3, 200_000);

        Peer back = track(cluster.node(1).component("cb1"));
        cluster.settle();
        assertEquals(0, alice.drained());
        assertTrue(back.drained() > 3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void oneSenderLeavesRoomForAnotherOfItsKind(boolean registered) throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        Peer other = registered ? account(1, "alice") : anonymous(1);
        Peer flooder = registered ? account(1, "mallory") : anonymous(1);
        bridge.breakConnection();
        cluster.settle();

        flood(flooder, bridge.jid, 200, 20_000);
        assertTrue(flooder.drained() > 0);
        assertTrue(used(1, SessionBudgets.ROUTING_QUEUES) < MEMORY.routing() * 6 / 10);
        flood(other, bridge.jid, 3, 20_000);
        track(cluster.node(1).component("cb1"));
        cluster.settle();
        assertEquals(0, other.drained());
    }

    @Test
    void stanzasThatABridgeHasNotConfirmedAreBounded() throws Exception {
        Peer bridge = track(cluster.node(0).component("cb1")).blockWrites();
        Peer alice = account(1, "alice");
        flood(alice, bridge.jid, 30, 200_000);
        alice.expectError(StanzaError.Condition.RESOURCE_CONSTRAINT, bridge.jid.toString());
        assertTrue(used(1, SessionBudgets.ROUTING_QUEUES) <= MEMORY.routing());
        assertTrue(used(0, SessionBudgets.SESSION_MEMORY) > MEMORY.routing() * 4 / 10, "one account gets about half");
    }

    @Test
    void anAnonymousFloodLeavesRoomForOthersDuringAFailover() throws Exception {
        Peer alice = account(0, "alice");
        String id = ReplicatedClusterFixture.enabled(alice);
        Peer sender = anonymous(2);
        Peer bob = account(2, "bob");
        cluster.settle();
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        flood(sender, alice.jid, 30, 200_000);
        assertTrue(used(2, SessionBudgets.ROUTING_QUEUES) <= Priority.ANONYMOUS.shareOf(MEMORY.routing()));
        flood(bob, alice.jid, 1, 200_000);

        Peer back = resume(alice, 1, id);
        assertEquals(0, bob.drained());
        assertEquals(31, back.drained() + sender.drained());
    }

    @Test
    void anAnonymousSenderCannotFillThePresenceLedger() throws Exception {
        Peer bridge = track(cluster.node(0).component("cb1"));
        Peer sender = anonymous(0);
        for (int i = 0; i < 200; i++) {
            sender.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of("call" + i + "@" + bridge.jid)));
        }
        TestCluster.awaitCondition(
                "each presence is delivered or refused", () -> bridge.inbox.size() + sender.inbox.size() >= 200);
        int delivered = bridge.drained();
        assertTrue(delivered < 100);
        assertEquals(200 - delivered, sender.drained());

        Peer participant = anonymous(0).send(Presence.of(Presence.Type.AVAILABLE, null, bridge.jid));
        bridge.expectPresence(Presence.Type.AVAILABLE, participant.jid);
        participant.breakConnection();
        bridge.expectPresence(Presence.Type.UNAVAILABLE, participant.jid);
    }

    @Test
    void aClientIsNotReadWhileTooManyOfItsChangesAwaitACommit() throws Exception {
        Peer alice = account(0, "alice");
        cluster.log().stall(cluster.node(0).id);
        for (int i = 0; i < 64; i++) {
            Element priority = Element.of("priority", Namespaces.CLIENT)
                    .text(Integer.toString(i))
                    .build();
            alice.send(Presence.of(Presence.Type.AVAILABLE, null, null, priority));
        }
        assertFalse(alice.reading());
        pass(2);
        assertTrue(alice.readingUnchanged());
        assertTrue(used(0, SessionBudgets.ROUTING_QUEUES) > 0);

        cluster.log().release(cluster.node(0).id);
        assertTrue(alice.reading());
    }
}
