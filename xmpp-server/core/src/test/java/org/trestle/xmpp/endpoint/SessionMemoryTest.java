package org.trestle.xmpp.endpoint;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.SessionMemoryFixture;
import org.trestle.xmpp.policy.SessionBudgets;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** No peer can make a node hold more for sessions than its budgets, and the least trusted consumers pay first. */
@Tag("slow")
final class SessionMemoryTest extends SessionMemoryFixture {

    @ParameterizedTest
    @CsvSource({"0, 200000, 5", "2, 200000, 5", "2, 1, 1200"})
    void detachedAnonymousSessionsAreShedBeforeAnybodyElse(int senderNode, int bytes, int count) throws Exception {
        Peer alice = account(0, "alice");
        Peer bob = account(1, "bob");
        Peer participant = anonymous(0);
        String aliceId = detach(alice);
        String participantId = detach(participant);
        flood(bob, alice.jid, 10, 200_000);
        flood(bob, participant.jid, 5, 2_000);

        Peer sender = anonymous(senderNode);
        List<Peer> hostile = detachedAnonymous(40);
        for (Peer each : hostile) {
            flood(sender, each.jid, count, bytes);
            assertTrue(used(0, SessionBudgets.SESSION_MEMORY) <= Priority.ANONYMOUS.shareOf(MEMORY.sessions()));
            assertTrue(used(1, SessionBudgets.SESSION_REPLICAS) <= MEMORY.replicas());
        }

        assertTrue(hostile.stream().anyMatch(each -> !isAlive(each)));
        assertTrue(cluster.node(0).counted(ResourceBudget.REFUSED_METER, ResourceBudget.TAG, "session-memory") > 0);
        assertFalse(sender.isEnded());
        assertEquals(0, bob.drained());
        // Both also have their replicas, although the flood has exceeded the replica budget.
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        assertEquals(10, resume(alice, 1, aliceId).drained());
        assertEquals(5, resume(participant, 2, participantId).drained());
    }

    @Test
    void everyMessageOfAShedSessionIsReturned() throws Exception {
        Peer bob = account(1, "bob");
        List<Peer> hostile = detachedAnonymous(6);
        for (Peer each : hostile) {
            flood(bob, each.jid, 15, 200_000);
        }
        assertTrue(hostile.stream().anyMatch(each -> !isAlive(each)));
        cluster.timers.advance(RESUMPTION.plusSeconds(1));
        cluster.settle();
        assertEquals(6 * 15, bob.drained());
    }

    @Test
    void longIdsCountLikePayloads() throws Exception {
        Peer sender = anonymous(0);
        Peer recipient = anonymous(0);
        detach(recipient);
        for (int i = 0; i < 20; i++) {
            sender.send(new Message(Message.Type.CHAT, recipient.jid, null, "i".repeat(100_000), null, Payload.EMPTY));
            cluster.settle();
        }
        sender.expectError(StanzaError.Condition.RESOURCE_CONSTRAINT, recipient.jid.toString());
    }

    @Test
    void connectedSessionsThatNeverAcknowledgeAreShed() throws Exception {
        Peer bob = account(0, "bob");
        List<Peer> hostile = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            Peer peer = anonymous(0);
            peer.enable(false, 0);
            hostile.add(peer);
            flood(bob, peer.jid, 15, 200_000);
        }
        assertTrue(used(0, SessionBudgets.SESSION_MEMORY) <= MEMORY.sessions() * 8 / 10);
        pass(3);
        assertTrue(used(0, SessionBudgets.SESSION_MEMORY) <= MEMORY.sessions() * 55 / 100);
        StreamError error =
                hostile.stream().filter(Peer::isEnded).findFirst().orElseThrow().ended();
        assertNotNull(error);
        assertEquals(StreamError.Condition.RESOURCE_CONSTRAINT, error.condition());
    }

    @Test
    void connectionsThatDoNotReadAreShedAndABridgeIsStillServed() throws Exception {
        Peer bob = account(1, "bob");
        Peer bridge = track(cluster.node(0).component("cb1")).stopsReading();
        flood(bob, bridge.jid, 10, 200_000);
        List<Peer> hostile = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            hostile.add(anonymous(0).stopsReading());
            flood(bob, hostile.get(i).jid, 10, 200_000);
        }
        assertTrue(used(0, SessionBudgets.SESSION_OUTPUT) <= MEMORY.output() * 8 / 10);
        // This fits between the 80 % above and the 90 % that an account may fill, however much has been shed so far.
        flood(bob, bridge.jid, 4, 200_000);
        pass(3);
        assertEquals(14, bridge.drained());
        assertFalse(bridge.isEnded());
        assertTrue(hostile.stream().anyMatch(Peer::isEnded));
    }

    @ParameterizedTest
    @CsvSource({"0, 200000, 30", "2, 200000, 30", "0, 1, 6000", "2, 1, 6000"})
    void anonymousSendersCannotEndOrFillAnAccountsDetachedSession(int senderNode, int bytes, int count)
            throws Exception {
        Peer alice = account(0, "alice");
        String id = detach(alice);
        for (int i = 0; i < 4; i++) {
            Peer sender = anonymous(senderNode);
            flood(sender, alice.jid, count, bytes);
            sender.expectError(StanzaError.Condition.RESOURCE_CONSTRAINT, alice.jid.toString());
        }
        Peer modest = anonymous(senderNode).chat(alice.jid, "hello");
        Peer bob = account(1, "bob");
        flood(bob, alice.jid, 5, 200_000);
        assertEquals(0, modest.drained());
        assertEquals(0, bob.drained());
        assertTrue(resume(alice, 0, id).drained() > 6);
    }

    @Test
    void anAnonymousSenderCannotEndASlowSessionWithStanzasThatCannotBounce() throws Exception {
        Peer alice = account(0, "alice").writable(false);
        Peer sender = anonymous(1);
        for (int i = 0; i < 50; i++) {
            sender.send(new Iq(Iq.Type.RESULT, alice.jid, null, "r", null, Peer.body("x".repeat(200_000))));
            sender.send(
                    new Presence(Presence.Type.AVAILABLE, alice.jid, null, null, null, Peer.body("x".repeat(200_000))));
            cluster.settle();
        }
        assertFalse(alice.isEnded());
        assertTrue(alice.drained() < 20);

        sender.send(
                new Presence(Presence.Type.UNAVAILABLE, alice.jid, null, null, null, Peer.body("x".repeat(200_000))));
        assertTrue(alice.expectPresence(Presence.Type.UNAVAILABLE, sender.jid)
                .content()
                .isEmpty());
    }

    @Test
    void aBurstAboveTheLimitDoesNotAffectPeersThatKeepUp() throws Exception {
        Peer participant = anonymous(0);
        Peer bob = account(1, "bob");
        Peer slow = anonymous(0).stopsReading();
        flood(bob, slow.jid, 1, 100_000);
        // Another connection's output stands for a fan-out that the shedder has not seen yet.
        Peer bridge = track(cluster.node(0).component("cb1"));
        bridge.reportsOutput(MEMORY.output() + MIB);

        bob.chat(participant.jid, "hello");
        participant.expectMessage("hello");
        assertNotNull(slow.ended());
    }

    @Test
    void aNewStandbyGetsMoreThanOneBatchOfReplicas() throws Exception {
        Peer bob = account(2, "bob");
        Map<String, Peer> sessions = new HashMap<>();
        for (int i = 0; i < 9; i++) {
            Peer peer = account(0, "user" + i);
            sessions.put(detach(peer), peer);
            flood(bob, peer.jid, 3, 200_000);
        }
        cluster.kill(cluster.node(1));
        cluster.declareLost(cluster.node(1));
        pass(3);
        assertTrue(used(2, SessionBudgets.SESSION_REPLICAS) > 9 * 3 * 200_000);

        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        for (Map.Entry<String, Peer> each : sessions.entrySet()) {
            assertEquals(3, resume(each.getValue(), 2, each.getKey()).drained());
        }
    }

    @Test
    void oneAccountCannotMultiplyItsQueues() throws Exception {
        Peer sender = account(1, "mallory");
        for (int i = 0; i < 6; i++) {
            Peer session = account(0, "mallory");
            detach(session);
            flood(sender, session.jid, 15, 200_000);
        }
        assertTrue(used(0, SessionBudgets.SESSION_MEMORY) < 7 * MIB);
        assertTrue(sender.drained() > 0);
    }

    @Test
    void storedPresenceIsBounded() throws Exception {
        int refused = 0;
        for (int i = 0; i < 80; i++) {
            Peer peer = anonymous(0);
            peer.send(new Presence(Presence.Type.AVAILABLE, null, null, null, null, Peer.body("x".repeat(200_000))));
            refused += peer.expect().isError() ? 1 : 0;
        }
        assertTrue(refused > 0);
        anonymous(0).available(0);
        pass(3);
        assertTrue(used(0, SessionBudgets.SESSION_MEMORY) <= MEMORY.sessions() * 55 / 100);
    }

    @Test
    void aSessionThatWasNotReplicatedUnderPressureIsReplicatedAgain() throws Exception {
        Peer bob = account(2, "bob");
        Peer reader = anonymous(0);
        String id = ReplicatedClusterFixture.enabled(reader);
        flood(bob, reader.jid, 20, 200_000);
        assertEquals(0, used(1, SessionBudgets.SESSION_REPLICAS));

        assertNull(reader.acknowledge(reader.drained()));
        pass(2);
        assertTrue(used(1, SessionBudgets.SESSION_REPLICAS) > 0);
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        Peer fresh = track(new Peer(cluster.loop(), BareJid.of(reader.jid.bare().toString())));
        assertInstanceOf(ResumeResult.Resumed.class, reader.resume(cluster.node(1), fresh, id, 20));
    }

    @Test
    void aStandbyEvictsAnonymousReplicasFirstAndGetsThemBack() throws Exception {
        Peer bob = account(2, "bob");
        Peer alice = account(0, "alice");
        String aliceId = detach(alice);
        flood(bob, alice.jid, 1, 1_000);
        Peer reader = anonymous(0);
        ReplicatedClusterFixture.enabled(reader);
        flood(bob, reader.jid, 15, 200_000);
        // This stands for the replicas of other nodes, of which the sessions' own node knows nothing.
        ResourceBudget replicas = cluster.node(1).internals().memory().replicas();
        replicas.acquire(7 * MIB);
        flood(bob, reader.jid, 2, 200_000);
        replicas.release(7 * MIB);
        long withoutReader = replicas.used();
        assertTrue(withoutReader > 1_000 && withoutReader < 10_000, "used: " + withoutReader);

        assertNull(reader.acknowledge(reader.drained()));
        pass(4);
        assertTrue(replicas.used() > withoutReader);
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        assertEquals(1, resume(alice, 1, aliceId).drained());
    }
}
