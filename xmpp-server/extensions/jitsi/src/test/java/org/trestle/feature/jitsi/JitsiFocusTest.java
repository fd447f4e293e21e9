package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.c2s.BindResult;

/** Clients reach Jicofo at a fixed address, regardless of the node to which it is connected. */
final class JitsiFocusTest {
    private static final String FOCUS = "http://jitsi.org/protocol/focus";
    private static final Jid ALIAS = Jid.of("focus." + Conference.DOMAIN);

    private Conference meet;
    private Peer alice;

    @BeforeEach
    void start() throws Exception {
        meet = new Conference(2);
        alice = meet.participant(1, "standup");
    }

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    private static Element conference(String ready) {
        return Element.of("conference", FOCUS)
                .attribute("room", "standup@conference." + Conference.DOMAIN)
                .attribute("ready", ready)
                .build();
    }

    private void asks() {
        alice.send(Iq.of(Iq.Type.SET, null, ALIAS, "c1", conference(null)));
    }

    private String answer() throws Exception {
        Iq answer = alice.expectIq(Iq.Type.RESULT, "c1");
        assertEquals(ALIAS, answer.from());
        Element conference = answer.child("conference", FOCUS);
        assertNotNull(conference, answer::toString);
        return String.valueOf(conference.attribute("ready"));
    }

    @Test
    void aliasForwardsRequestAndReply() throws Exception {
        asks();
        Iq asked = assertInstanceOf(Iq.class, meet.focus.expect());
        assertEquals(Jid.of(ALIAS + "/" + alice.jid), asked.from());
        assertNotNull(asked.child("conference", FOCUS));
        meet.focus.send(new Iq(Iq.Type.RESULT, asked.from(), null, asked.id(), null, Payload.of(conference("true"))));
        assertEquals("true", answer());
    }

    /** An error would make the client give up. */
    @Test
    void clientRetriesWhileNoFocusIsConnected() throws Exception {
        meet.focus.closeStream();
        meet.cluster.settle();
        asks();
        assertEquals("false", answer());
        alice.send(Iq.of(
                Iq.Type.GET,
                null,
                ALIAS,
                "p",
                Element.of("ping", "urn:xmpp:ping").build()));
        alice.expectError(Condition.SERVICE_UNAVAILABLE, ALIAS.toString());
    }

    @Test
    void clientRetriesWhenTheFocusNodeFails() throws Exception {
        meet.cluster.cutOff(meet.cluster.node(0));
        asks();
        meet.cluster.settle();
        meet.cluster.declareLost(meet.cluster.node(0));
        assertEquals("false", answer());
    }

    private CompletableFuture<BindResult> anotherLogin() {
        Peer another = new Peer(meet.cluster.loop(), BareJid.of("focus@auth." + Conference.DOMAIN));
        return another.login(meet.cluster.node(1), "focus");
    }

    private void passes(Duration time) throws Exception {
        for (long second = 0; second < time.toSeconds(); second++) {
            meet.cluster.settle();
            meet.cluster.timers.advance(Duration.ofSeconds(1));
        }
        meet.cluster.settle();
    }

    /**
     * Jicofo does not reconnect after a conflict, but it retries after a refusal. A second instance can therefore act
     * as a standby.
     */
    @Test
    void aSecondFocusWaitsUntilTheFirstIsGone() throws Exception {
        CompletableFuture<BindResult> second = anotherLogin();
        Iq alive = assertInstanceOf(Iq.class, meet.focus.expect());
        meet.focus.send(new Iq(Iq.Type.RESULT, alive.from(), null, alive.id(), null, Payload.EMPTY));
        passes(Duration.ofSeconds(4));
        BindResult.Refused refused =
                assertInstanceOf(BindResult.Refused.class, second.get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS));
        assertEquals(Condition.CONFLICT, refused.error().condition());
        asks();
        assertInstanceOf(Iq.class, meet.focus.expect());
        meet.focus.closeStream();
        meet.cluster.settle();
        assertInstanceOf(BindResult.Bound.class, anotherLogin().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS));
    }

    @Test
    void unresponsiveFocusIsReplacedAndMayReconnect() throws Exception {
        CompletableFuture<BindResult> second = anotherLogin();
        passes(Duration.ofSeconds(4));
        assertInstanceOf(BindResult.Bound.class, second.get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS));
        StreamError end = meet.focus.ended();
        assertNotNull(end);
        assertEquals(StreamError.Condition.RESET, end.condition());
    }

    @Test
    void clientsCannotImpersonateTheFocus() throws Exception {
        Peer bob = meet.participant(0, "standup");
        Jid bobForFocus = Jid.of(ALIAS + "/" + bob.jid);
        Stanza forged = Iq.of(Iq.Type.SET, null, bobForFocus, "x", conference("true"));
        alice.send(forged).expectError(Condition.ITEM_NOT_FOUND, bobForFocus.toString());
        meet.cluster.settle();
        assertNull(bob.next());
    }

    /** The focus's node commits nothing, so a change of one meeting stays unfinished. */
    @Test
    void unfinishedChangeDelaysOnlyItsMeetingAndItsParticipants() throws Exception {
        Peer bob = meet.participant(1, "review");
        meet.meet("standup", alice);
        meet.meet("review", bob);
        BareJid standup = Conference.room("standup");
        meet.cluster.log().stall(meet.cluster.node(0).id);
        meet.focus.send(Presence.of(Presence.Type.AVAILABLE, null, standup.withResource("focus"), conference("true")));
        focusAsks(standup.withResource(Conference.nick(alice)), "through the room");
        focusAsks(alice.jid, "direct");
        focusAsks(Jid.of(ALIAS + "/" + alice.jid), "through the alias");
        // More stanzas overtake the waiting ones than the window of a duplicate filter holds.
        for (int i = 0; i < 100; i++) {
            focusAsks(Conference.room("review").withResource(Conference.nick(bob)), "other " + i);
            bob.expectIq(Iq.Type.GET, "other " + i);
        }
        for (Stanza early = alice.next(); early != null; early = alice.next()) {
            assertFalse(early instanceof Iq, early::toString);
        }

        meet.cluster.log().release(meet.cluster.node(0).id);
        List<String> requests = new ArrayList<>();
        while (requests.size() < 3) {
            if (alice.expect() instanceof Iq request) {
                requests.add(request.id());
            }
        }
        assertEquals(List.of("through the room", "direct", "through the alias"), requests);
    }

    @Test
    void aChangeOfARunningMeetingOvertakesABurstOfNewMeetings() throws Exception {
        meet.meet("standup", alice);
        Jid running = Conference.room("standup").withResource("focus");
        meet.cluster.log().stall(meet.cluster.node(0).id);
        for (int i = 0; i < 30; i++) {
            Conference.enter(meet.focus, Conference.room("new" + i), "focus");
        }
        meet.focus.send(Presence.of(Presence.Type.AVAILABLE, null, running, conference("true")));
        meet.cluster.settle();
        meet.cluster.log().release(meet.cluster.node(0).id);
        List<Jid> confirmed = new ArrayList<>();
        while (confirmed.size() < 31) {
            if (meet.focus.expect() instanceof Presence presence) {
                confirmed.add(presence.from());
            }
        }
        assertTrue(confirmed.subList(0, 10).contains(running), confirmed::toString);
    }

    private void focusAsks(Jid to, String id) {
        meet.focus.send(Iq.of(
                Iq.Type.GET, null, to, id, Element.of("question", "urn:test").build()));
    }
}
