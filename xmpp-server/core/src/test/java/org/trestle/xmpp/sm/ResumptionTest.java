package org.trestle.xmpp.sm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.ResumptionFixture;
import org.trestle.server.ServerInternals;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Tests acknowledgements and resumption (XEP-0198) above the stream layer. */
final class ResumptionTest extends ResumptionFixture {

    @Test
    void stanzasAreCountedFromTheMomentItIsEnabled() throws Exception {
        bob.chat(alice.jid, "before");
        alice.expectMessage("before");
        enabled(bob);
        assertEquals(0, bob.handled());
        bob.chat(alice.jid, "after");
        alice.expectMessage("after");
        assertEquals(1, bob.handled());
        assertNull(bob.acknowledge(0));
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        assertNull(bob.acknowledge(1));
        StreamError error = bob.acknowledge(2);
        assertNotNull(error);
        assertEquals(StreamError.Condition.UNDEFINED_CONDITION, error.condition());
        Element exact = error.application();
        assertNotNull(exact);
        assertTrue(exact.is("handled-count-too-high", "urn:xmpp:sm:3"));
        assertEquals("2", exact.attribute("h"));
        assertEquals("1", exact.attribute("send-count"));
        assertNotNull(bob.acknowledge(0));
    }

    @Test
    void anAcknowledgementIsRequestedAfterManyStanzasOrOneSecond() throws Exception {
        enabled(bob);
        alice.chat(bob.jid, "0");
        bob.expectMessage("0");
        assertTrue(bob.requests.isEmpty());
        cluster.timers.advance(ServerInternals.TICK);
        assertNotNull(bob.requests.poll(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS));
        assertNull(bob.acknowledge(1));
        for (int i = 1; i <= 16; i++) {
            alice.chat(bob.jid, Integer.toString(i));
            bob.expectMessage(Integer.toString(i));
        }
        assertNotNull(bob.requests.poll(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS));
        assertTrue(bob.requests.isEmpty());
    }

    @Test
    void presenceOfSeveralSecondsSharesOneAcknowledgementRequest() throws Exception {
        enabled(bob);
        for (int second = 0; second < 5; second++) {
            assertTrue(bob.requests.isEmpty(), "after " + second + " s");
            alice.send(Presence.of(Presence.Type.AVAILABLE, null, bob.jid));
            bob.expect();
            cluster.timers.advance(ServerInternals.TICK);
            cluster.settle();
            assertFalse(bob.isStalled(), "a client is not expected to acknowledge unasked");
        }
        assertNotNull(bob.requests.poll(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS));
        cluster.timers.advance(ServerInternals.TICK.multipliedBy(2));
        cluster.settle();
        assertTrue(bob.isStalled());
        assertNull(bob.acknowledge(5));
    }

    /** RFC 6120 4.9.3.16: the stream and its security context end, but the session survives. */
    @Test
    void aSessionSurvivesTheExpiryOfItsCertificate() throws Exception {
        String id = enabled(bob);
        bob.validUntil = cluster.timers.now().plusSeconds(3);
        cluster.timers.advance(Duration.ofSeconds(2));
        bob.expectNothing();
        cluster.timers.advance(Duration.ofSeconds(1));
        assertEquals(StreamError.Condition.RESET, bob.ended().condition());
        alice.chat(bob.jid, "meanwhile");
        alice.expectNothing();
        Peer again = fresh("bob");
        resumed(bob, again, id, 1);
        again.expectMessage("meanwhile");
    }

    @Test
    void aSessionResumesOnAnotherConnection() throws Exception {
        alice.available(0);
        String id = enabled(bob);
        bob.send(Presence.of(Presence.Type.AVAILABLE, null, alice.jid));
        alice.expectPresence(Presence.Type.AVAILABLE, bob.jid);
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        alice.chat(bob.jid, "2");
        bob.expectMessage("2");
        bob.breakConnection();
        alice.chat(bob.jid, "3");
        alice.expectNothing();
        cluster.settle();
        Peer again = fresh("bob");
        ResumeResult.Resumed resumed = resumed(bob, again, id, 1);
        assertEquals(1, resumed.handled());
        again.expectMessage("2");
        again.expectMessage("3");
        alice.chat(bob.jid, "4");
        again.expectMessage("4");
        assertNull(again.acknowledge(4));
        again.chat(alice.jid, "5");
        assertEquals(bob.jid, alice.expectMessage("5").from());
        assertEquals(2, again.handled());
        alice.expectNothing();
        assertEquals(1, counted("lost"));
        assertEquals(1, counted("resumed"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "stanza", "acknowledgement"})
    void messagesThatCameWithTheBindResultAreKeptUntilTheClientReacts(String reaction) throws Exception {
        enabled(bob);
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        Peer second = replace(bob);
        second.expectMessage("1");
        enabled(second);
        alice.chat(bob.jid, "2");
        second.expectMessage("2");
        switch (reaction) {
            case "stanza" -> second.chat(alice.jid, "here");
            case "acknowledgement" -> second.acknowledge(0);
            default -> second.breakConnection();
        }

        Peer third = replace(second);

        if (reaction.equals("nothing")) {
            third.expectMessage("1");
        }
        third.expectMessage("2");
        third.expectNothing();
    }

    /** On the same event loop, the previous session's queue arrives before the result of the binding. */
    private Peer replace(Peer previous) throws Exception {
        FullJid jid = (FullJid) previous.jid;
        return Peer.bind(cluster.node(1), previous.endpoint().loop(), jid.bareJid(), jid.resource());
    }

    @Test
    void aConnectionThatSeemsOpenIsReplaced() throws Exception {
        String id = enabled(bob);
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        Peer again = fresh("bob");
        resumed(bob, again, id, 0);
        StreamError error = bob.ended();
        assertNotNull(error);
        assertEquals(StreamError.Condition.CONFLICT, error.condition());
        again.expectMessage("1");
        bob.chat(alice.jid, "nobody hears this");
        again.chat(alice.jid, "2");
        alice.expectMessage("2");
        Peer third = fresh("bob");
        resumed(again, third, id, 1);
        alice.chat(bob.jid, "3");
        third.expectMessage("3");
    }

    @Test
    void stanzasOfAnExpiredSessionAreRerouted() throws Exception {
        Peer phone = cluster.node(0).client("bob", "phone").available(1);
        String id = enabled(bob);
        bob.breakConnection();
        alice.chat(bob.jid, "chat");
        alice.message(Message.Type.NORMAL, bob.jid.toString(), "normal");
        alice.send(Iq.of(
                Iq.Type.GET,
                null,
                bob.jid,
                "ask",
                Element.of("ping", "urn:xmpp:ping").build()));
        cluster.settle();
        alice.expectNothing();
        cluster.timers.advance(TIME.minusSeconds(2));
        alice.expectNothing();
        phone.expectNothing();
        cluster.timers.advance(Duration.ofSeconds(4));
        Message chat = phone.expectMessage("chat");
        Element delay = chat.child("delay", "urn:xmpp:delay");
        assertNotNull(delay);
        assertEquals("trestle.test", delay.attribute("from"));
        assertNotNull(delay.attribute("stamp"));
        alice.expectError(StanzaError.Condition.SERVICE_UNAVAILABLE, bob.jid.toString());
        alice.expectError(StanzaError.Condition.SERVICE_UNAVAILABLE, bob.jid.toString());
        alice.expectNothing();
        assertEquals(1, counted("too-late"));
        ResumeResult.Failed failed =
                assertInstanceOf(ResumeResult.Failed.class, bob.resume(cluster.node(1), fresh("bob"), id, 0));
        assertEquals(StanzaError.Condition.ITEM_NOT_FOUND, failed.condition());
        assertEquals(0, failed.handled());
    }

    @Test
    void expirySendsUnavailablePresence() throws Exception {
        alice.available(0);
        enabled(bob);
        bob.send(Presence.of(Presence.Type.AVAILABLE, null, alice.jid));
        alice.expectPresence(Presence.Type.AVAILABLE, bob.jid);
        bob.breakConnection();
        cluster.timers.advance(TIME.minusSeconds(2));
        alice.expectNothing();
        cluster.timers.advance(Duration.ofSeconds(4));
        alice.expectPresence(Presence.Type.UNAVAILABLE, bob.jid);
    }

    @Test
    void aClientMayRequestAShorterTimeout() throws Exception {
        alice.available(0);
        assertNotNull(bob.enable(true, 10));
        bob.send(Presence.of(Presence.Type.AVAILABLE, null, alice.jid));
        alice.expectPresence(Presence.Type.AVAILABLE, bob.jid);
        bob.breakConnection();
        cluster.timers.advance(Duration.ofSeconds(11));
        alice.expectPresence(Presence.Type.UNAVAILABLE, bob.jid);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSessionThatCannotBeResumedEndsWithItsConnection(boolean clean) throws Exception {
        assertEquals(clean, bob.enable(clean, 0) != null);
        alice.message(Message.Type.NORMAL, bob.jid.toString(), "not acknowledged");
        bob.expectMessage("not acknowledged");
        if (clean) {
            bob.closeStream();
        } else {
            bob.breakConnection();
        }
        alice.expectError(StanzaError.Condition.SERVICE_UNAVAILABLE, bob.jid.toString());
        assertEquals(0, counted("lost"));
    }

    @Test
    void aNewSessionOfTheSameJidGetsWhatTheOldOneMissed() throws Exception {
        enabled(bob);
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        bob.breakConnection();
        Peer again = cluster.node(0).client("bob", "b");
        assertNotNull(again.expectMessage("1").child("delay", "urn:xmpp:delay"));
        alice.chat(bob.jid, "2");
        again.expectMessage("2");
    }

    @Test
    void nobodyElseCanResumeIt() throws Exception {
        String id = enabled(bob);
        bob.breakConnection();
        Peer eve = fresh("eve");
        ResumeResult.Failed failed =
                assertInstanceOf(ResumeResult.Failed.class, eve.resume(cluster.node(1), fresh("eve"), id, 0));
        assertNull(failed.handled());
        assertInstanceOf(ResumeResult.Failed.class, bob.resume(cluster.node(1), fresh("bob"), id + "x", 0));
        ResumeResult.Broken broken =
                assertInstanceOf(ResumeResult.Broken.class, bob.resume(cluster.node(1), fresh("bob"), id, 1));
        assertEquals(StreamError.Condition.UNDEFINED_CONDITION, broken.error().condition());
        resumed(bob, fresh("bob"), id, 0);
        assertEquals(2, counted("refused"));
    }

    @Test
    void theQueueOfADetachedSessionIsBounded() throws Exception {
        enabled(bob);
        bob.breakConnection();
        for (int i = 0; i < MAX_COUNT; i++) {
            alice.message(Message.Type.NORMAL, bob.jid.toString(), Integer.toString(i));
        }
        for (int i = 0; i < MAX_COUNT; i++) {
            alice.expectError(StanzaError.Condition.SERVICE_UNAVAILABLE, bob.jid.toString());
        }
        assertEquals(1, counted("crowded"));
        assertTrue(alice.readingUnchanged());
    }

    @Test
    void aPausedClientNeedNotAnswerInTime() throws Exception {
        enabled(bob);
        bob.loop
                .submit(() -> bob.endpoint().pauseReadingFor(Duration.ofHours(1)))
                .get();
        alice.chat(bob.jid, "unacknowledged");
        bob.expectMessage("unacknowledged");
        for (int i = 0; i < 20; i++) {
            cluster.timers.advance(Duration.ofSeconds(10));
            cluster.settle();
        }
        assertFalse(bob.isEnded());
    }

    @Test
    void aClientThatAcknowledgesNothingIsSlow() throws Exception {
        enabled(bob);
        for (int i = 0; i < MAX_COUNT; i++) {
            alice.chat(bob.jid, Integer.toString(i));
        }
        assertFalse(alice.reading());
        for (int i = 0; i < MAX_COUNT; i++) {
            bob.expectMessage(Integer.toString(i));
        }
        assertNull(bob.acknowledge(MAX_COUNT));
        assertTrue(alice.reading());
    }

    @Test
    void aClientThatDoesNotAnswerLosesItsConnectionAndNotItsSession() throws Exception {
        String id = enabled(bob);
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        cluster.timers.advance(Duration.ofSeconds(2));
        assertNotNull(bob.requests.poll(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS));
        cluster.timers.advance(ANSWER.plusSeconds(2));
        StreamError error = bob.ended();
        assertNotNull(error);
        assertEquals(StreamError.Condition.CONNECTION_TIMEOUT, error.condition());
        Peer again = fresh("bob");
        resumed(bob, again, id, 0);
        again.expectMessage("1");
    }

    @Test
    void aMessageThatAnotherResourceReceivedIsNotRerouted() throws Exception {
        Peer phone = cluster.node(0).client("bob", "phone").available(0);
        enabled(bob);
        bob.available(0);
        phone.expectPresence(Presence.Type.AVAILABLE, bob.jid);
        bob.expectPresence(Presence.Type.AVAILABLE, phone.jid);
        alice.message(Message.Type.CHAT, "bob@trestle.test", "both");
        phone.expectMessage("both");
        bob.expectMessage("both");
        bob.breakConnection();
        cluster.timers.advance(TIME.plusSeconds(2));
        phone.expectPresence(Presence.Type.UNAVAILABLE, bob.jid);
        // Wait until the session's event loop has finished ending it.
        bob.on(() -> true);
        phone.expectNothing();
        alice.expectNothing();
        assertEquals(Jid.of("bob@trestle.test/phone"), phone.jid);
        assertEquals(1, cluster.node(1).counted("xmpp.route.dropped", "why", "elsewhere"));
    }
}
