package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.json;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.sendToService;
import static org.trestle.feature.jitsi.Conference.until;
import static org.trestle.feature.jitsi.Conference.user;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;

/**
 * Tests audio and video moderation and ending a meeting. Alice is a moderator; bob and carol are not. Each uses a
 * different node.
 */
final class JitsiAvModerationTest {
    private static final BareJid ROOM = Conference.room("standup");
    private static final String SERVICE = "avmoderation";
    private static final String ADDRESS = SERVICE + "." + Conference.DOMAIN;

    private Conference meet;
    private Peer alice;
    private Peer bob;
    private Peer carol;

    @BeforeEach
    void start() throws Exception {
        meet = new Conference(3);
        alice = meet.participant(0, "standup");
        bob = meet.participant(1, "standup");
        carol = meet.participant(2, "standup");
        meet.meet("standup", alice, bob, carol);
        meet.makeModerator(alice, ROOM);
        bob.drained();
        carol.drained();
    }

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    private static Element moderation(String name, String value, String media) {
        return Element.of("av_moderation", Namespaces.CLIENT)
                .attribute(name, value)
                .attribute("mediaType", media)
                .build();
    }

    private static String at(Peer who) {
        return ROOM + "/" + nick(who);
    }

    /** Returns the startMuted value of the next metadata update. */
    private static Object startMuted(Peer who) throws Exception {
        Map<?, ?> metadata = (Map<?, ?>) json(who, "metadata").get("metadata");
        assertNotNull(metadata);
        return metadata.get("startMuted");
    }

    @Test
    void anApprovalEndsWhenItsParticipantLeaves() throws Exception {
        sendToService(alice, SERVICE, moderation("enable", "true", "audio"));
        assertEquals(true, json(bob, SERVICE).get("enabled"));
        meet.cluster.settle();
        sendToService(alice, SERVICE, moderation("jidToWhitelist", at(bob), "audio"));
        assertEquals(true, json(bob, SERVICE).get("approved"));
        bob.send(Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(at(bob))));
        Conference.present(meet.focus, at(bob));
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofMillis(1));
        assertEquals(
                Map.of("audio", List.of(at(alice))), json(meet.focus, SERVICE).get("whitelists"));
    }

    @Test
    void approvalListSurvivesANodeFailure() throws Exception {
        sendToService(alice, SERVICE, moderation("enable", "true", "audio"));
        for (Peer each : List.of(bob, carol, meet.focus)) {
            Map<String, Object> received = json(each, SERVICE);
            assertEquals(true, received.get("enabled"));
            assertEquals("audio", received.get("mediaType"));
            assertEquals(ROOM.toString(), received.get("room"));
            assertEquals(at(alice), received.get("actor"));
        }
        assertEquals(
                Map.of("audio", List.of(at(alice))),
                json(meet.focus, SERVICE).get("whitelists"),
                "the focus mutes the others");

        meet.cluster.kill(meet.cluster.node(2));
        meet.cluster.declareLost(meet.cluster.node(2));
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(2));
        sendToService(alice, SERVICE, moderation("jidToWhitelist", at(bob), "audio"));
        assertEquals(true, json(bob, SERVICE).get("approved"));
        assertEquals(
                Map.of("audio", List.of(at(alice), at(bob))),
                json(meet.focus, SERVICE).get("whitelists"));
        sendToService(alice, SERVICE, moderation("jidToBlacklist", at(bob), "audio"));
        assertEquals(true, json(bob, SERVICE).get("removed"));
        Map<String, Object> less = json(meet.focus, SERVICE);
        assertEquals(true, less.get("removed"));
        assertEquals(Map.of("audio", List.of(at(alice))), less.get("whitelists"));

        sendToService(alice, SERVICE, moderation("enable", "false", "audio"));
        assertEquals(false, json(bob, SERVICE).get("enabled"));
    }

    @Test
    void lateJoinerReceivesTheStateAndStartsMuted() throws Exception {
        sendToService(alice, SERVICE, moderation("enable", "true", "audio"));
        assertEquals(Map.of("audio", true), startMuted(bob));
        Peer dave = meet.participant(1, "standup");
        enter(dave, ROOM, nick(dave));
        until(dave, at(dave)); // The client listens from this point on.
        Map<String, Object> received = json(dave, SERVICE);
        assertEquals(true, received.get("enabled"));
        sendToService(alice, SERVICE, moderation("enable", "false", "audio"));
        assertEquals(Map.of("audio", false), startMuted(bob));
    }

    @Test
    void newModeratorIsApproved() throws Exception {
        sendToService(alice, SERVICE, moderation("enable", "true", "video"));
        json(meet.focus, SERVICE);
        json(meet.focus, SERVICE);
        meet.makeModerator(bob, ROOM);
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        assertEquals(
                Map.of("video", List.of(at(alice), at(bob))),
                json(meet.focus, SERVICE).get("whitelists"));
    }

    @Test
    void moderatorAsksAParticipantToUnmute() throws Exception {
        sendToService(alice, SERVICE, moderation("jidToWhitelist", at(carol), "audio"));
        Map<String, Object> received = json(carol, SERVICE);
        assertEquals(true, received.get("approved"));
        assertEquals(at(alice), received.get("from"));
    }

    @Test
    void refusesInvalidAndForbiddenRequests() throws Exception {
        sendToService(bob, SERVICE, moderation("enable", "true", "audio")).expectError(Condition.FORBIDDEN, ADDRESS);
        sendToService(alice, SERVICE, moderation("enable", "true", "smell"))
                .expectError(Condition.BAD_REQUEST, ADDRESS);
        sendToService(alice, SERVICE, moderation("jidToWhitelist", ROOM + "/nobody", "audio"))
                .expectError(Condition.ITEM_NOT_FOUND, ADDRESS);
        Element end = Element.of("end_conference", Namespaces.CLIENT).build();
        sendToService(bob, "endconference", end).expectError(Condition.FORBIDDEN, "endconference." + Conference.DOMAIN);
    }

    @Test
    void aModeratorEndsTheMeetingForAll() throws Exception {
        sendToService(
                alice,
                "endconference",
                Element.of("end_conference", Namespaces.CLIENT).build());
        for (Peer each : List.of(alice, bob, carol)) {
            Presence gone = each.expectPresence(Presence.Type.UNAVAILABLE, Jid.of(at(each)));
            Element destroy = user(gone).child("destroy", Conference.MUC + "#user");
            assertNotNull(destroy, gone::toString);
            assertEquals(
                    "The meeting has been terminated", destroy.children().get(0).text());
        }
    }
}
