package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.json;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.sendToService;
import static org.trestle.feature.jitsi.Conference.until;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests polls and speaker statistics. Alice, bob and carol are in a meeting, each on a different node. */
final class JitsiPollsTest {
    private static final BareJid ROOM = Conference.room("standup");
    private static final String POLLS = "polls." + Conference.DOMAIN;
    private static final String ASKED = "{\"type\":\"polls\",\"command\":\"new-poll\",\"pollId\":\"p1\","
            + "\"question\":\"tea?\",\"answers\":[{\"name\":\"yes\",\"x\":1},{\"name\":\"no\"}]}";

    private Conference meet;
    private Peer alice;
    private Peer bob;
    private Peer carol;

    @BeforeEach
    void start() throws Exception {
        meet = new Conference(new TestCluster(3).withReplication());
        alice = meet.participant(0, "standup");
        bob = meet.participant(1, "standup");
        carol = meet.participant(2, "standup");
        meet.meet("standup", alice, bob, carol);
    }

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    private static Element jsonMessage(String json) {
        return Element.of("json-message", JitsiProtocolConstants.NAMESPACE)
                .text(json)
                .build();
    }

    private static Element answers(String answers) {
        return jsonMessage(
                "{\"type\":\"polls\",\"command\":\"answer-poll\",\"pollId\":\"p1\",\"answers\":" + answers + "}");
    }

    @Test
    void pollsReachParticipantsAndJoinersAfterANodeFailure() throws Exception {
        sendToService(alice, "polls", jsonMessage(ASKED));
        for (Peer each : List.of(alice, bob, carol)) {
            Map<String, Object> poll = json(each, "polls");
            assertEquals("new-poll", poll.get("command"));
            assertEquals("tea?", poll.get("question"));
            assertEquals(nick(alice), poll.get("senderId"));
            assertEquals(List.of(Map.of("name", "yes"), Map.of("name", "no")), poll.get("answers"));
        }
        sendToService(bob, "polls", answers("[true,false]"));
        Map<String, Object> answer = json(carol, "polls");
        assertEquals("answer-poll", answer.get("command"));
        assertEquals(nick(bob), answer.get("senderId"));
        assertEquals(List.of(true, false), answer.get("answers"));
        meet.cluster.kill(meet.cluster.node(2));
        meet.cluster.declareLost(meet.cluster.node(2));
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(2));
        sendToService(bob, "polls", answers("[false,true]")); // Bob changes his vote.
        json(alice, "polls");
        assertEquals(List.of(false, true), json(alice, "polls").get("answers"));

        Peer dave = meet.participant(1, "standup");
        enter(dave, ROOM, nick(dave));
        until(dave, ROOM + "/" + nick(dave));
        Map<String, Object> old = json(dave, "polls");
        assertEquals("old-polls", old.get("command"));
        Map<?, ?> poll = (Map<?, ?>) ((List<?>) old.get("polls")).get(0);
        assertEquals(
                List.of(
                        Map.of("name", "yes"),
                        Map.of("name", "no", "voters", List.of(Map.of("id", nick(bob), "name", "")))),
                poll.get("answers"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eachAddressOfAComponentIsAParticipant(boolean usesConnector) throws Exception {
        Peer phones = usesConnector
                ? meet.cluster.node(1).connector("cb1", "link", false)
                : meet.cluster.node(1).component("cb1");
        Function<String, Jid> address = name -> Jid.of(name + "@" + phones.jid + "/x");
        for (String name : List.of("ann", "ben")) {
            phones.send(Presence.of(Presence.Type.AVAILABLE, address.apply(name), ROOM.withResource(name)));
            until(alice, ROOM + "/" + name);
        }
        meet.cluster.settle();
        phones.drained();

        phones.send(Message.of(Message.Type.NORMAL, address.apply("cid"), Jid.of(POLLS), jsonMessage(ASKED)));
        assertTrue(phones.expect().isError());
        phones.send(Message.of(Message.Type.NORMAL, address.apply("ben"), Jid.of(POLLS), jsonMessage(ASKED)));
        assertEquals("ben", json(alice, "polls").get("senderId"));
        assertEquals(address.apply("ann"), phones.expect().to());
        assertEquals(address.apply("ben"), phones.expect().to());
    }

    @Test
    void refusesInvalidRequests() throws Exception {
        sendToService(alice, "polls", jsonMessage("{")).expectError(Condition.BAD_REQUEST, POLLS);
        sendToService(alice, "polls", jsonMessage(ASKED.replace("tea?", "x".repeat(4000))))
                .expectError(Condition.BAD_REQUEST, POLLS);
        sendToService(alice, "polls", jsonMessage(ASKED.replace("\"name\"", "\"noun\"")))
                .expectError(Condition.BAD_REQUEST, POLLS);
        sendToService(alice, "polls", answers("[true]")).expectError(Condition.ITEM_NOT_FOUND, POLLS);
        sendToService(alice, "polls", jsonMessage(ASKED.replace("{\"type", "{\"singleAnswer\":true,\"type")));
        json(alice, "polls");
        sendToService(alice, "polls", answers("[true]")).expectError(Condition.BAD_REQUEST, POLLS);
        sendToService(alice, "polls", answers("[true,true]")).expectError(Condition.BAD_REQUEST, POLLS);
        sendToService(alice, "polls", jsonMessage(ASKED)).expectError(Condition.NOT_ALLOWED, POLLS);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void votesKeepTheirOrderAndAreChargedByTheSizeOfTheBallot() throws Exception {
        for (int poll = 0; poll < 7; poll++) {
            String id = poll + "x".repeat(3800);
            sendToService(bob, "polls", jsonMessage(ASKED.replace("p1", id)));
            json(alice, "polls");
            sendToService(
                    alice, "polls", jsonMessage(answers("[true,false]").text().replace("p1", id)));
            json(alice, "polls");
        }
        sendToService(carol, "polls", jsonMessage(ASKED));
        json(alice, "polls");
        int affordable =
                (int) (JitsiServiceDispatcher.MEETING_DATA_BYTES.limit().burst() / (7 * 3800));
        for (int vote = 0; vote < affordable; vote++) {
            sendToService(alice, "polls", answers(vote % 2 == 0 ? "[true,false]" : "[false,true]"));
        }
        int accepted = 0;
        Stanza next = alice.expect();
        for (; !next.isError(); next = alice.expect()) {
            boolean first = accepted++ % 2 == 0;
            assertEquals(List.of(first, !first), json(next).get("answers"));
        }
        assertTrue(accepted > affordable / 2, accepted + " votes were accepted");
        assertTrue(next.children().toString().contains("resource-constraint"), next::toString);
    }

    /** All participants share the allowance of one network, and each vote once cost as much as all polls. */
    @Test
    void largePollsDoNotMakeVotesExpensive() throws Exception {
        for (int poll = 1; poll <= 15; poll++) {
            sendToService(
                    alice, "polls", jsonMessage(ASKED.replace("p1", "p" + poll).replace("tea?", "x".repeat(3800))));
            json(bob, "polls");
        }
        for (int vote = 0; vote < 200; vote++) {
            sendToService(bob, "polls", answers(vote % 2 == 0 ? "[true,false]" : "[false,true]"));
            assertEquals("answer-poll", json(bob, "polls").get("command"));
        }
    }

    private static Element speaks(String silence) {
        return Element.of("speakerstats", JitsiProtocolConstants.NAMESPACE)
                .attribute("room", ROOM.toString())
                .attribute("silence", silence)
                .build();
    }

    private void passes(int seconds) throws Exception {
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(seconds));
        meet.cluster.settle();
    }

    /**
     * Carol's node fails while she speaks. The others continue, and a later participant receives all speaking times.
     */
    @Test
    void joinerReceivesSpeakingTimes() throws Exception {
        passes(1);
        sendToService(alice, "speakerstats", speaks("false"));
        passes(5);
        sendToService(bob, "speakerstats", speaks("false"));
        passes(3);
        sendToService(bob, "speakerstats", speaks("true"));
        passes(20);
        sendToService(carol, "speakerstats", speaks("false"));
        passes(2);
        meet.cluster.kill(meet.cluster.node(2));
        meet.cluster.declareLost(meet.cluster.node(2));
        meet.cluster.settle();
        passes(2);
        passes(60);
        Peer dave = meet.participant(1, "standup");
        enter(dave, ROOM, nick(dave));
        Map<?, ?> users = (Map<?, ?>) json(dave, "speakerstats").get("users");
        assertEquals(5000, time(users, alice));
        assertEquals(3000, time(users, bob));
        long carolsTime = time(users, carol);
        assertEquals(
                true,
                carolsTime >= 2000 && carolsTime <= 4000,
                () -> "carol spoke until her node failed: " + carolsTime);
    }

    private static long time(Map<?, ?> users, Peer who) {
        return ((Number) ((Map<?, ?>) users.get(nick(who))).get("totalDominantSpeakerTime")).longValue();
    }

    @Test
    void entityLikeTextSurvivesDoubleDecoding() throws Exception {
        sendToService(alice, "polls", jsonMessage(ASKED.replace("tea?", "what is &quot;?")));
        Element received = bob.expect().content().elements().get(0);
        String asClientsDo = received.text().replace("&quot;", "\"");
        assertEquals(
                "what is &quot;?",
                Objects.requireNonNull(Json.read(asClientsDo)).get("question"));
    }
}
