package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.BareJid;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** A node and its standby cannot reach each other, so one of them is about to be declared lost. */
final class SilentStandbyTest {
    private TestCluster cluster;
    private TestCluster.Node node;
    private Peer alice;
    private Peer bob;
    private String id;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3).withReplication();
        node = cluster.node(0);
        alice = node.client("alice", "a");
        bob = cluster.node(2).client("bob", "b");
        id = alice.enable(true, 0);
        cluster.settle();
        node.standbyAcksBlocked = true;
        cluster.node(1).silence = Duration.ofSeconds(1);
        node.dropsFrames = FrameType::isReplication;
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    /** Advances the clock by a second and returns how many stanzas Alice has received. */
    private int aSecond() throws Exception {
        cluster.settle();
        for (int i = 0; i < 5; i++) {
            cluster.timers.advance(Duration.ofMillis(200));
            cluster.settle();
        }
        return alice.drained();
    }

    private Peer resumed() throws Exception {
        node.serve(false);
        cluster.settle();
        cluster.cutOff(node);
        cluster.declareLost(node);
        Peer again = new Peer(cluster.loop(), BareJid.of("alice@trestle.test"));
        assertInstanceOf(ResumeResult.Resumed.class, alice.resume(cluster.node(2), again, id, 0));
        return again;
    }

    @Test
    void aNodeWithoutAQuorumDeliversNoUnreplicatedStanzas() throws Exception {
        cluster.log().cut(node.id, true);
        cluster.node(2).keepsDeliveredFrames = true;
        bob.chat(alice.jid, "1");
        assertEquals(0, aSecond());

        Peer again = resumed();
        again.expectMessage("1");
        again.expectNothing();
    }

    @Test
    void aNodeWithAQuorumContinuesWithoutItsStandby() throws Exception {
        bob.chat(alice.jid, "1");
        bob.chat(alice.jid, "2");
        cluster.settle();
        assertEquals(0, alice.drained());
        assertEquals(2, aSecond());
    }

    @Test
    void theWaitForAResponsiveStandbyIsBounded() throws Exception {
        cluster.node(1).silence = Duration.ZERO;
        bob.chat(alice.jid, "1");
        assertEquals(0, aSecond() + aSecond() + aSecond() + aSecond());
        assertEquals(1, aSecond() + aSecond());
    }

    @Test
    void nothingWaitsForALostStandby() throws Exception {
        bob.chat(alice.jid, "1");
        cluster.settle();
        cluster.kill(cluster.node(1));
        cluster.declareLost(cluster.node(1));
        alice.expectMessage("1");
    }

    /** The standby has received the first stanza, but its acknowledgement is lost. */
    @Test
    void stanzasThatCannotBeResentFollowWhenTheNodeRecovers() throws Exception {
        Peer bridge = node.component("cb1");
        cluster.log().cut(node.id, true);
        node.dropsFrames = frame -> false;
        bridge.chat(alice.jid, "1");
        cluster.settle();
        node.dropsFrames = FrameType::isReplication;
        bridge.chat(alice.jid, "2");
        assertEquals(0, aSecond());

        Peer again = resumed();
        again.expectMessage("1");
        again.expectNothing();
        cluster.log().cut(node.id, false);
        node.lanes.get(0).execute(() -> node.onReturned(node.id));
        again.expectMessage("2");
        again.expectNothing();
    }

    @Test
    void sessionsSurviveABriefLossOfQuorum() throws Exception {
        String bobs = bob.enable(true, 0);
        cluster.node(1).client("carol", "c");
        cluster.node(2).keepsDeliveredFrames = true;
        cluster.node(2).marksDeliveredFrames = true; // Bob's message is acknowledged, so he will not resend it.
        bob.chat(alice.jid, "1");
        cluster.settle();
        cluster.nodes.forEach(each -> each.serve(false));
        cluster.settle();
        node.standbyAcksBlocked = false;
        node.dropsFrames = frame -> false;
        for (TestCluster.Node each : cluster.nodes) {
            each.startNewEpoch();
        }
        cluster.node(2).lanes.get(0).execute(() -> cluster.node(2).onReturned(node.id));

        // Alice's standby started a new epoch after her session was assigned to it; Bob's standby did so before.
        Peer her = new Peer(cluster.loop(), BareJid.of("alice@trestle.test"));
        assertInstanceOf(ResumeResult.Resumed.class, alice.resume(node, her, id, 0));
        her.expectMessage("1");
        Peer him = new Peer(cluster.loop(), BareJid.of("bob@trestle.test"));
        assertInstanceOf(ResumeResult.Resumed.class, bob.resume(cluster.node(1), him, bobs, 0));
        him.chat(alice.jid, "2");
        her.expectMessage("2");
        assertNull(node.directory.binding("carol@trestle.test", "c"), "alice could not resume");
    }

    /** The node on which Alice resumes has not yet seen her old node start a new epoch. */
    @Test
    void aSessionJustAssignedToTheStandbyIsResumed() throws Exception {
        TestCluster.Node next = cluster.node(2);
        cluster.log().lag(next.id, true);
        node.serve(false);
        cluster.settle();
        node.startNewEpoch();
        int asked = next.questions.get();
        FutureTask<ResumeResult> result = new FutureTask<>(
                () -> alice.resume(next, new Peer(cluster.loop(), BareJid.of("alice@trestle.test")), id, 0));
        new Thread(result).start();
        while (next.questions.get() == asked) {
            cluster.settle();
        }
        cluster.settle();
        cluster.log().lag(next.id, false);
        while (!result.isDone()) {
            cluster.timers.advance(Duration.ofMillis(50));
            cluster.settle();
        }
        assertInstanceOf(ResumeResult.Resumed.class, result.get());
    }

    @Test
    void aStanzaThatAFencedNodeReroutesIsNotRepeatedByItsReplay() throws Exception {
        node.standbyAcksBlocked = false;
        node.dropsFrames = frame -> false;
        String bobs = bob.enable(true, 0);
        cluster.settle();
        node.barriersBlocked = true;
        cluster.kill(cluster.node(2));
        alice.chat(bob.jid, "once");
        cluster.settle();
        cluster.declareLost(cluster.node(2));
        cluster.settle();

        node.serve(false);
        cluster.settle();
        node.startNewEpoch();
        Peer again = new Peer(cluster.loop(), bob.jid.bare());
        assertInstanceOf(ResumeResult.Resumed.class, bob.resume(cluster.node(1), again, bobs, 0));
        again.expectMessage("once");
        Peer moved = new Peer(cluster.loop(), alice.jid.bare());
        assertEquals(1, ((ResumeResult.Resumed) alice.resume(cluster.node(1), moved, id, 0)).handled());
        again.expectNothing();
    }
}
