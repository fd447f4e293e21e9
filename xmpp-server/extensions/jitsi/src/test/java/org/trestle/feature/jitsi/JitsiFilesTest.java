package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.json;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.sendToService;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;

/** Tests file sharing in a meeting. Alice is a moderator; bob is not. */
final class JitsiFilesTest {
    private static final BareJid ROOM = Conference.room("standup");
    private static final String SERVICE = "filesharing";
    private static final String ADDRESS = SERVICE + "." + Conference.DOMAIN;

    private Conference meet;
    private Peer alice;
    private Peer bob;

    @BeforeEach
    void start() throws Exception {
        meet = new Conference(3);
        alice = meet.participant(1, "standup");
        bob = meet.participant(2, "standup");
        meet.meet("standup", alice, bob);
        meet.makeModerator(alice, ROOM);
        bob.drained();
    }

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    private static Element add(Object... members) {
        return Element.of("file-sharing", JitsiProtocolConstants.NAMESPACE)
                .attribute("type", "add")
                .text(Json.text(Json.of(members)))
                .build();
    }

    private static Element remove(@Nullable String id) {
        return Element.of("file-sharing", JitsiProtocolConstants.NAMESPACE)
                .attribute("type", "remove")
                .attribute("fileId", id)
                .build();
    }

    @Test
    void participantsReceiveChangesAndJoinersTheList() throws Exception {
        sendToService(
                alice, SERVICE, add("fileId", "a", "fileSize", 7, "authorParticipantId", nick(bob), "deep", List.of()));
        Map<String, Object> file = Map.of(
                "fileId",
                "a",
                "fileSize",
                7,
                "authorParticipantId",
                nick(alice),
                "authorParticipantJid",
                alice.jid.toString(),
                "authorParticipantName",
                "",
                "conferenceFullName",
                ROOM.toString());
        assertEquals(Map.of("type", "file-sharing", "event", "add", "file", file), json(bob, SERVICE));
        sendToService(alice, SERVICE, add("fileId", "b"));
        json(bob, SERVICE);
        meet.cluster.settle();
        sendToService(alice, SERVICE, remove("b"));
        assertEquals(Map.of("type", "file-sharing", "event", "remove", "fileId", "b"), json(bob, SERVICE));
        alice.expectNothing();
        meet.focus.expectNothing();

        Peer carol = meet.participant(0, "standup");
        enter(carol, ROOM, nick(carol));
        assertEquals(Map.of("type", "file-sharing", "event", "list", "files", Map.of("a", file)), json(carol, SERVICE));
    }

    @Test
    void refusesInvalidAndForbiddenRequests() throws Exception {
        for (Element each : List.of(add("fileId", "a"), remove("a"))) {
            sendToService(bob, SERVICE, each).expectError(Condition.FORBIDDEN, ADDRESS);
        }
        for (Element each : List.of(add(), add("fileId", 1), add("fileId", "x".repeat(4000)), remove(null))) {
            sendToService(alice, SERVICE, each).expectError(Condition.BAD_REQUEST, ADDRESS);
        }
        bob.expectNothing();
    }
}
