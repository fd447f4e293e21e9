package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.present;
import static org.trestle.feature.jitsi.Conference.until;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jose4j.jwt.JwtClaims;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.cluster.api.Change;
import org.trestle.feature.jitsi.token.TokenSettings;
import org.trestle.feature.jitsi.token.Tokens;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.ConferenceUrlParameters;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Tests the permissions to record and dial out. Alice is a moderator; bob is not. */
final class JitsiPermissionsTest {
    private static final BareJid ROOM = Conference.room("standup");
    private static final String FOCUS = ROOM + "/focus";

    private Conference meet;
    private Peer alice;
    private Peer bob;

    @BeforeEach
    void start() throws Exception {
        meet = new Conference(new TestCluster(3).withReplication());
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

    private static Element dial(String number, BareJid room) {
        return Element.parse("<dial xmlns='urn:xmpp:rayo:1' to='" + number + "'><header name='JvbRoomName' value='"
                + room + "'/></dial>");
    }

    private static Element recorder(String action, @Nullable String mode) {
        return Element.of("jibri", "http://jitsi.org/protocol/jibri")
                .attribute("action", action)
                .attribute("recording_mode", mode)
                .build();
    }

    private void passes(Peer who, Element request) throws Exception {
        meet.cluster.settle();
        meet.focus.drained();
        who.send(Iq.of(Iq.Type.SET, null, Jid.of(FOCUS), "may", request));
        assertEquals("may", meet.focus.expect().id());
    }

    private static void isRefused(Peer who, Element request) throws Exception {
        who.send(Iq.of(Iq.Type.SET, null, Jid.of(FOCUS), "not", request)).expectError(Condition.FORBIDDEN, FOCUS);
    }

    private static Peer sendPresence(Peer who, Element... content) {
        return who.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(ROOM + "/" + nick(who)), content));
    }

    private static List<String> permitted(Peer reader, Peer whom) throws Exception {
        return present(reader, ROOM + "/" + nick(whom)).content().elements().stream()
                .filter(each -> each.is("permissions", JitsiProtocolConstants.NAMESPACE))
                .flatMap(each -> each.children().stream())
                .filter(each -> "true".equals(each.attribute("val")))
                .map(each -> String.valueOf(each.attribute("name")))
                .sorted()
                .toList();
    }

    @Test
    void permissionsAppearOnlyInSelfPresence() throws Exception {
        assertTrue(permitted(sendPresence(alice), alice).containsAll(List.of("recording", "outbound-call")));
        assertEquals(List.of(), permitted(bob, alice));
    }

    @Test
    void onlyModeratorsRecordAndDial() throws Exception {
        for (Element each : List.of(dial("123", ROOM), recorder("start", "file"), recorder("stop", null))) {
            isRefused(bob, each);
            passes(alice, each);
        }
        isRefused(alice, dial("123", Conference.room("other")));
    }

    @Test
    void forgedPermissionsAreRemoved() throws Exception {
        sendPresence(
                bob,
                Element.parse("<permissions xmlns='" + JitsiProtocolConstants.NAMESPACE
                        + "'><p name='recording' val='true'/></permissions>"));
        assertEquals(List.of(), permitted(bob, bob));
        isRefused(bob, recorder("start", "file"));
    }

    /** The session is on node 1. A token for another meeting must not lift the restrictions of this one. */
    @ParameterizedTest
    @CsvSource({"1, standup, true", "2, standup, true", "2, other, false"})
    @Tag("slow")
    @Tag("selection")
    void aRefreshedTokenForTheMeetingAppliesAtOnce(int node, String room, boolean applies) throws Exception {
        TestCluster.await(meet.cluster
                .node(0)
                .tables
                .commit(TokenSettings.put(
                                Change.of(),
                                Conference.DOMAIN,
                                new TokenSettings("desk", TokenSettings.KeyType.SECRET, "s", true, false))
                        .build()));
        Peer carol = withFeature("standup", "recording");
        String stream = carol.enable(true, 0);
        until(enter(carol, ROOM, nick(carol)), ROOM + "/" + nick(carol));
        meet.cluster.settle();

        Peer back = withFeature(room, "outbound-call");
        assertInstanceOf(ResumeResult.Resumed.class, carol.resume(meet.cluster.node(node), back, stream, 0));
        meet.cluster.settle();
        back.drained();
        passes(back, applies ? dial("123", ROOM) : recorder("start", "file"));
        isRefused(back, applies ? recorder("start", "file") : dial("123", ROOM));
        assertEquals(List.of(applies ? "outbound-call" : "recording"), permitted(sendPresence(back), back));
    }

    private Peer withFeature(String room, String feature) throws Exception {
        JwtClaims claims = Tokens.claims(room, 300);
        claims.setClaim("context", Map.of("features", Map.of(feature, true)));
        return Peer.bind(
                meet.cluster.node(1),
                meet.cluster.loop(),
                BareJid.of(UUID.randomUUID() + "@" + Conference.DOMAIN),
                null,
                new ConferenceUrlParameters("standup", "", Tokens.of(claims, "s"), ""));
    }

    @Test
    void tokenFeaturesOverrideTheRole() throws Exception {
        JwtClaims claims = Tokens.claims("standup", 300);
        claims.setClaim(
                "context",
                Map.of("features", Map.of("recording", true, "transcription", "true", "outbound-call", false)));
        Peer carol = Peer.bind(
                meet.cluster.node(1),
                meet.cluster.loop(),
                BareJid.of(UUID.randomUUID() + "@" + Conference.DOMAIN),
                null,
                new ConferenceUrlParameters("standup", "", Tokens.of(claims, "known to the desk"), ""));
        until(enter(carol, ROOM, nick(carol)), ROOM + "/" + nick(carol));
        passes(carol, recorder("start", "file"));
        passes(carol, recorder("stop", null));
        passes(carol, dial("jitsi_meet_transcribe", ROOM));
        meet.makeModerator(carol, ROOM);
        assertEquals(List.of("recording", "transcription"), permitted(sendPresence(carol), carol));
        isRefused(carol, dial("123", ROOM));
        isRefused(carol, recorder("start", "stream"));
    }
}
