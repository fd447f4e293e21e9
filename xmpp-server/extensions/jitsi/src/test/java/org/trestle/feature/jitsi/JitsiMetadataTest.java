package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.json;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.sendToService;
import static org.trestle.feature.jitsi.Conference.until;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Service;

/** Tests the room metadata of meetings. */
final class JitsiMetadataTest {
    private static final BareJid ROOM = Conference.room("standup");
    private static final String SERVICE = "metadata." + Conference.DOMAIN;

    private Conference meet;
    private Peer alice;
    private Peer bob;

    @BeforeEach
    void start() throws Exception {
        meet = new Conference(3);
        alice = meet.participant(0, "standup");
        bob = meet.participant(1, "standup");
    }

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    private static Element metadataElement(String json) {
        return Element.of("room_metadata", JitsiProtocolConstants.NAMESPACE)
                .attribute("room", ROOM.toString())
                .text(json)
                .build();
    }

    @Test
    void serviceIsDiscoverable() throws Exception {
        alice.send(Iq.of(
                Iq.Type.GET,
                null,
                Jid.of(Conference.DOMAIN),
                "info",
                Element.of("query", "http://jabber.org/protocol/disco#info").build()));
        String info = alice.expectIq(Iq.Type.RESULT, "info").content().xml();
        assertTrue(info.contains("type='room_metadata' name='" + SERVICE + "'"), info);
    }

    @Test
    void metadataAndRelaysPrecedeSelfPresence() throws Exception {
        meet.cluster.services.are(
                new Service("stun", "udp", "192.0.2.1", 3478), new Service("turns", "tcp", "192.0.2.1", 5349));
        meet.meet("standup", alice);
        meet.makeModerator(alice, ROOM);
        sendToService(alice, "metadata", metadataElement("{\"key\":\"startMuted\",\"data\":{\"audio\":true}}"));
        json(alice, "metadata");
        enter(bob, ROOM, nick(bob));
        List<Stanza> before = until(bob, ROOM + "/" + nick(bob));
        Stanza last = before.get(before.size() - 1);
        assertEquals(Jid.of(SERVICE), last.from());
        Map<?, ?> metadata = (Map<?, ?>) json(last).get("metadata");
        assertNotNull(metadata);
        assertEquals(Map.of("audio", true), metadata.get("startMuted"));
        List<?> services = (List<?>) metadata.get("services");
        assertNotNull(services);
        assertEquals(Map.of("type", "stun", "transport", "udp", "host", "192.0.2.1", "port", "3478"), services.get(0));
        assertEquals("password of " + bob.jid.bare(), ((Map<?, ?>) services.get(1)).get("password"));
    }

    @Test
    void ipv6RelaysHaveBracketsBecauseJitsiCopiesThemIntoUrls() throws Exception {
        meet.cluster.services.are(new Service("stun", "udp", "2001:db8::1", 3478));
        bob.send(Iq.of(
                Iq.Type.GET,
                null,
                Jid.of(bob.jid.domain()),
                "relays",
                Element.of("services", "urn:xmpp:extdisco:2").build()));
        Element listed = bob.expectIq(Iq.Type.RESULT, "relays").child("services", "urn:xmpp:extdisco:2");
        assertNotNull(listed);
        assertEquals("[2001:db8::1]", listed.children().get(0).attribute("host"));

        meet.meet("standup", alice);
        enter(bob, ROOM, nick(bob));
        List<Stanza> before = until(bob, ROOM + "/" + nick(bob));
        String metadata = json(before.get(before.size() - 1)).toString();
        assertTrue(metadata.contains("host=[2001:db8::1]"), metadata);
    }

    @Test
    void changesAreBroadcastAfterANodeFailure() throws Exception {
        Peer carol = meet.participant(2, "standup");
        meet.meet("standup", alice, bob, carol);
        meet.makeModerator(bob, ROOM);
        sendToService(
                bob, "metadata", metadataElement("{\"key\":\"startMuted\",\"data\":{\"audio\":true,\"video\":false}}"));
        for (Peer each : List.of(alice, bob, carol, meet.focus)) {
            Map<String, Object> received = json(each, "metadata");
            assertEquals("room_metadata", received.get("type"));
            assertEquals(Map.of("startMuted", Map.of("audio", true, "video", false)), received.get("metadata"));
        }
        meet.cluster.kill(meet.cluster.node(2));
        meet.cluster.declareLost(meet.cluster.node(2));
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(2));
        sendToService(
                bob, "metadata", metadataElement("{\"key\":\"recording\",\"data\":{\"isTranscribingEnabled\":true}}"));
        Map<?, ?> received = (Map<?, ?>) json(alice, "metadata").get("metadata");
        assertNotNull(received);
        assertEquals(List.of("startMuted", "recording"), List.copyOf(received.keySet()));
    }

    @Test
    void refusesInvalidAndForbiddenRequests() throws Exception {
        meet.meet("standup", alice, bob);
        meet.makeModerator(alice, ROOM);
        meet.cluster.settle();
        bob.drained();
        sendToService(alice, "metadata", metadataElement("{\"key\":")).expectError(Condition.BAD_REQUEST, SERVICE);
        sendToService(alice, "metadata", metadataElement("{\"key\":7,\"data\":1}"))
                .expectError(Condition.BAD_REQUEST, SERVICE);
        sendToService(alice, "metadata", metadataElement("{\"key\":\"moderators\",\"data\":7}"))
                .expectError(Condition.NOT_ALLOWED, SERVICE);
        sendToService(bob, "metadata", metadataElement("{\"key\":\"startMuted\",\"data\":{}}"))
                .expectError(Condition.FORBIDDEN, SERVICE);
        String largeValue = "x".repeat(140_000);
        sendToService(alice, "metadata", metadataElement("{\"key\":\"much\",\"data\":\"" + largeValue + "\"}"))
                .expectError(Condition.RESOURCE_CONSTRAINT, SERVICE);
        Peer dave = meet.participant(2, "standup");
        sendToService(dave, "metadata", metadataElement("{\"key\":\"a\",\"data\":1}"))
                .expectError(Condition.NOT_ACCEPTABLE, SERVICE);
    }
}
