package org.trestle.xmpp.endpoint;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.stanza.Message;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.stream.InputState;
import org.trestle.xmpp.stream.c2s.BindResult;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Bob is paused. If his input exceeds the memory for reading ahead, the server does not see his acknowledgements, although he reads all his stanzas. */
final class SlowedSenderTest extends ReplicatedClusterFixture {
    private static final int LARGE_STANZAS = 200;
    private static final String BODY = "x".repeat(2 * StreamManagementLimits.DEFAULT.bytes() / LARGE_STANZAS);

    private String pauseBob() throws Exception {
        String id = enabled(bob);
        bob.readsSlowly = true;
        bob.inputState = InputState.UNREAD;
        bob.loop
                .submit(() -> bob.endpoint().pauseReadingUntil(new CompletableFuture<>()))
                .get();
        assertFalse(bob.reading());
        return id;
    }

    /** Sends Bob twice as much as his queue holds. */
    private void deliverRoomMessages() throws Exception {
        deliverRoomMessages(LARGE_STANZAS);
    }

    private void deliverRoomMessages(int count) throws Exception {

        for (int i = 0; i < count; i++) {
            alice.message(Message.Type.GROUPCHAT, bob.jid.toString(), BODY);
            bob.expectMessage(BODY);
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theQueueDoesNotOverflowAndLateAcknowledgementsAreValid() throws Exception {
        pauseBob();
        deliverRoomMessages();

        assertNull(bob.acknowledge(2));
        assertNotNull(bob.acknowledge(1));
        assertNotNull(bob.acknowledge(LARGE_STANZAS + 1));
        assertNull(bob.acknowledge(LARGE_STANZAS));
        alice.expectNothing();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @Tag("slow")
    @Tag("selection")
    void theSessionResumesWithoutAGap(int node) throws Exception {
        String id = pauseBob();
        deliverRoomMessages();
        alice.chat(bob.jid, "last");
        bob.expectMessage("last");
        bob.breakConnection();

        resumed(bob, node, id, LARGE_STANZAS, 0).expectMessage("last");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @Tag("slow")
    @Tag("selection")
    void aResumptionFailsIfThePresumedStanzasHaveNotArrived(int node) throws Exception {
        String id = pauseBob();
        deliverRoomMessages();
        bob.breakConnection();

        Peer fresh = new Peer(cluster.loop(), bob.jid.bare());
        assertInstanceOf(ResumeResult.Failed.class, bob.resume(cluster.node(node), fresh, id, 1));
        assertFalse(fresh.isEnded());
    }

    @Test
    void aMessageThatIsStoredNowhereIsNeverPresumed() throws Exception {
        String id = pauseBob();
        alice.chat(bob.jid, "only copy");
        bob.expectMessage("only copy");
        deliverRoomMessages(LARGE_STANZAS * 2 / 5);

        loseNode(1);

        resumed(bob, 2, id, 0, 0).expectMessage("only copy");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @Tag("slow")
    @Tag("selection")
    void nothingIsPresumedWhileAcknowledgementsAreReadAhead(int node) throws Exception {
        String id = pauseBob();
        bob.inputState = InputState.READ_AHEAD;
        deliverRoomMessages(LARGE_STANZAS * 2 / 5);
        assertTrue(
                bob.loop.submit(() -> bob.management().needsAcknowledgement()).get());
        bob.breakConnection();
        Peer fresh = resumed(bob, node, id, 0, 0);
        for (int i = 0; i < LARGE_STANZAS * 2 / 5; i++) {
            fresh.expectMessage(BODY);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aNewLoginWaitsForTheLastStanzasOfItsPredecessor(int node) throws Exception {
        bob.inputState = InputState.CLOSED;
        CompletableFuture<BindResult> login = new Peer(cluster.loop(), bob.jid.bare()).login(cluster.node(node), "b");
        cluster.settle();
        bob.chat(alice.jid, "last");
        alice.expectMessage("last");
        assertFalse(login.isDone());
        bob.closeStream();
        cluster.settle();
        cluster.timers.advance(Duration.ofMillis(200));
        assertInstanceOf(BindResult.Bound.class, login.get(1, TimeUnit.MINUTES));
    }

    @Test
    void aNewLoginWaitsForASlowNodeUntilItIsDown() throws Exception {
        cluster.node(1).answers.put("session-final-input", request -> new CompletableFuture<>());
        CompletableFuture<BindResult> login = new Peer(cluster.loop(), bob.jid.bare()).login(cluster.node(2), "b");
        passHalfSeconds(8);
        assertFalse(login.isDone());
        assertFalse(bob.isEnded());
        cluster.kill(cluster.node(1));
        passHalfSeconds(4);
        assertInstanceOf(BindResult.Bound.class, login.get(1, TimeUnit.MINUTES));
    }

    private void passHalfSeconds(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            cluster.settle();
            cluster.timers.advance(Duration.ofMillis(500));
        }
        cluster.settle();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aComponentsInputWaitsOnlyForAConnectionThatHasEnded(int node) throws Exception {
        Peer first = cluster.node(1).component("cb1");
        first.inputState = InputState.READ_AHEAD;
        assertTrue(cluster.node(node).component("cb1").readingUnchanged());
        first.inputState = InputState.DISCONNECTED;
        assertTrue(cluster.node(node).component("cb2").readingUnchanged());
        Peer next = cluster.node(node).component("cb1");
        assertFalse(next.reading());
        cluster.timers.advance(Duration.ofMillis(200));
        cluster.settle();
        assertTrue(next.readingUnchanged());

        first.breakConnection();
        cluster.settle();
        cluster.timers.advance(Duration.ofMillis(200));
        assertTrue(next.reading());
    }

    @Test
    void aClientThatHasLeftDuringItsLoginTakesNothingFromALaterOne() throws Exception {
        String id = enabled(bob);
        Peer script = new Peer(cluster.loop(), bob.jid.bare());
        script.leftDuringLogin = true;
        script.adopt(assertInstanceOf(BindResult.Bound.class, script.bind(cluster.node(2), "b")));
        assertNull(script.enable(true, 0));
        script.chat(alice.jid, "sent ahead");
        alice.expectMessage("sent ahead");
        assertInstanceOf(ResumeResult.NotNow.class, bob.resume(cluster.node(2), script, id, 0));
        assertFalse(bob.isEnded());
    }

    @Test
    void theStanzasForAClientThatHasLeftDuringItsLoginAreRerouted() throws Exception {
        bob.available(0);
        Peer script = new Peer(cluster.loop(), bob.jid.bare());
        script.leftDuringLogin = true;
        script.adopt(assertInstanceOf(BindResult.Bound.class, script.bind(cluster.node(2), "script")));
        alice.chat(script.jid, "queued");
        script.expectMessage("queued");
        script.breakConnection();
        bob.expectMessage("queued");
    }
}
