package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError;

/** Draining components and sessions that cannot be resumed. {@link SessionTransferTest} covers resumable sessions. */
final class StreamDrainerTest extends StreamDrainerFixture {

    @Test
    void aClientIsRedirectedAfterAcknowledgingItsStanzas() throws Exception {
        Peer alice = leaving.client("alice", "phone");
        Peer plain = leaving.client("carol", "desk");
        Peer bob = cluster.node(1).client("bob", "desk");
        alice.enable(false, 0);
        bob.chat(alice.jid, "one");
        alice.expectMessage("one");
        leave();
        assertRedirected(plain);
        pass(Duration.ofSeconds(2));
        assertFalse(alice.isEnded(), "alice has not acknowledged the message");
        assertNotNull(alice.requests.poll(), "an acknowledgement was requested");
        alice.acknowledge(1);
        pass(STEP);
        assertRedirected(alice);
        assertEquals(DrainProgress.NOTHING, leaving.core.remaining());
        Peer again = cluster.node(2).client("alice", "phone");
        bob.chat(again.jid, "two");
        again.expectMessage("two");
        bob.expectNothing();
    }

    @Test
    void componentConnectionsAreRedirectedOneAtATime() throws Exception {
        Peer older = leaving.component("cb1");
        cluster.timers.advance(Duration.ofMillis(1));
        Peer newer = leaving.component("cb1");
        Peer second = leaving.component("cb2");
        Peer alice = cluster.node(1).client("alice", "phone");
        leave();
        pass(Duration.ofSeconds(1));
        assertRedirected(older);
        assertFalse(
                newer.isEnded() || second.isEnded(),
                "the other connections stay open until cb1 has connected elsewhere");
        assertEquals("cb1.trestle.test", leaving.core.remaining().moving());
        alice.chat(newer.jid, "meanwhile");
        newer.expectMessage("meanwhile");
        Peer moved = cluster.node(1).component("cb1");
        pass(Duration.ofSeconds(1));
        assertRedirected(newer);
        pass(Duration.ofSeconds(1));
        assertRedirected(second);
        Peer there = cluster.node(2).component("cb2");
        pass(Duration.ofSeconds(1));
        assertEquals(DrainProgress.NOTHING, leaving.core.remaining());
        alice.chat(moved.jid, "one");
        alice.chat(there.jid, "two");
        moved.expectMessage("one");
        there.expectMessage("two");
    }

    @Test
    void stanzasForACallBridgeAreBufferedUntilItReconnects() throws Exception {
        Peer bridge = leaving.component("cb1");
        Peer far = cluster.node(1).client("alice", "phone");
        Peer other = cluster.node(2).component("cb2");
        leave();
        pass(Duration.ofSeconds(1));
        assertRedirected(bridge);
        for (int i = 0; i < 20; i++) {
            far.message(Message.Type.NORMAL, "cb1.trestle.test", "alice " + i);
            other.message(Message.Type.NORMAL, "cb1.trestle.test", "cb2 " + i);
        }
        cluster.settle();
        Peer moved = cluster.node(1).component("cb1");
        far.message(Message.Type.NORMAL, "cb1.trestle.test", "alice 20");
        other.message(Message.Type.NORMAL, "cb1.trestle.test", "cb2 20");
        int ofAlice = 0;
        int ofBridge = 0;
        for (int i = 0; i < 42; i++) {
            Message received = (Message) moved.expect();
            boolean isAlice = String.valueOf(received.from()).startsWith("alice");
            String number = Integer.toString(isAlice ? ofAlice++ : ofBridge++);
            assertEquals(
                    Peer.body((isAlice ? "alice " : "cb2 ") + number).xml(),
                    received.content().xml());
        }
        far.expectNothing();
    }

    @Test
    void bufferedStanzasAreBouncedIfTheCallBridgeDoesNotReconnect() throws Exception {
        TestCluster.await(leaving.callBridges.setGracePeriod("cb1", Duration.ofSeconds(5)));
        Peer bridge = leaving.component("cb1");
        Peer alice = cluster.node(1).client("alice", "phone");
        leave();
        pass(Duration.ofSeconds(1));
        assertRedirected(bridge);
        alice.message(Message.Type.NORMAL, "cb1.trestle.test", "hello");
        alice.expectNothing();
        pass(Duration.ofSeconds(11));
        alice.expectError(StanzaError.Condition.RECIPIENT_UNAVAILABLE, "cb1.trestle.test");
        assertNull(leaving.core.remaining().moving(), "the next component does not wait for cb1");
    }
}
