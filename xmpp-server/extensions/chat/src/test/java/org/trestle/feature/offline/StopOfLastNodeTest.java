package org.trestle.feature.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.endpoint.ComponentTraffic;
import org.trestle.xmpp.endpoint.ReturnCause;

/** The only node delivers or returns each message for a component before it stops. */
@Tag("slow")
@Tag("selection")
final class StopOfLastNodeTest {
    private static final Jid CALL = Jid.of("call@cb1.trestle.test");

    private TestCluster cluster;
    private Peer alice;
    private Peer bridge;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(1);
        TestCluster.await(cluster.node(0).accounts.add("alice@trestle.test", "a password that is good", false));
        alice = cluster.node(0).client("alice", "a");
        bridge = cluster.node(0).component("cb1");
    }

    @AfterEach
    void close() throws Exception {
        cluster.close();
    }

    private CompletableFuture<Void> stop() throws Exception {
        cluster.settle();
        CompletableFuture<Void> ready =
                cluster.node(0).internals().transferForShutdown().toCompletableFuture();
        cluster.settle();
        return ready;
    }

    private void pass(int seconds) throws Exception {
        for (int i = 0; i < 4 * seconds; i++) {
            cluster.timers.advance(Duration.ofMillis(250));
            cluster.settle();
        }
    }

    private static void expectReturned(Peer sender) throws Exception {
        Stanza error = sender.expectError(StanzaError.Condition.RECIPIENT_UNAVAILABLE, CALL.toString());
        assertTrue(ReturnCause.isOfStop(error), error.content().xml());
    }

    @Test
    void aBridgeThatHasReadEverythingCausesNoError() throws Exception {
        alice.chat(CALL, "read");
        bridge.expectMessage("read");
        CompletableFuture<Void> ready = stop();
        bridge.send(((Iq) bridge.expect()).result());
        pass(1);
        assertTrue(ready.isDone());
        alice.expectNothing();
    }

    @Test
    void whatABridgeHasNotReadIsReturned() throws Exception {
        alice.chat(CALL, "in its socket");
        bridge.expectMessage("in its socket");
        bridge.blockWrites();
        alice.chat(CALL, "in the queue");
        CompletableFuture<Void> ready = stop();
        pass(4);
        alice.expectNothing();
        pass(2);
        expectReturned(alice);
        alice.chat(CALL, "too late");
        expectReturned(alice);
        assertFalse(ready.isDone());
        pass(3);
        expectReturned(alice);
        pass(2);
        bridge.breakConnection();
        pass(1);
        assertTrue(ready.isDone());
    }

    @Test
    void aSenderThatHasLeftGetsTheErrorAtItsNextLogin() throws Exception {
        bridge.blockWrites();
        alice.chat(CALL, "in the queue");
        alice.closeStream();
        stop();
        pass(6);
        Stanza stored = cluster.node(0).client("alice", "b").available(0).expect();
        assertTrue(ReturnCause.isOfStop(stored), stored.content().xml());
        assertEquals(CALL, stored.from());
    }

    @Test
    void messagesBeyondThoseThatCanBeReturnedAreCounted() throws Exception {
        alice.closeStream();
        Peer gateway = cluster.node(0).component("cb2");
        int messages = 4000;
        for (int i = 0; i < messages; i++) {
            gateway.send(Message.of(
                    Message.Type.CHAT,
                    Jid.of("sms@cb2.trestle.test"),
                    CALL,
                    Element.of("body", Namespaces.CLIENT).build()));
        }
        stop();
        pass(4);
        double untracked = cluster.node(0).counted(ComponentTraffic.UNTRACKED_METER, "bridge", CALL.domain());
        long returned = gateway.inbox.stream().filter(ReturnCause::isOfStop).count();
        assertTrue(untracked > 0);
        assertEquals(messages, untracked + (double) returned);
    }
}
