package org.trestle.bridge.janus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.trestle.bridge.janus.api.JanusMessage;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.xml.Element;

/** The signaling of a call between the pages and Janus. */
final class JanusRoomTest {
    private final JanusCallFixture call = new JanusCallFixture();

    @Test
    void everyoneInAFullCallReceivesAllOthers() {
        for (int user = 0; user < JanusCallFixture.CAPACITY; user++) {
            call.connect("user" + user);
        }
        for (int user = 0; user < JanusCallFixture.CAPACITY; user++) {
            assertEquals(1, call.received("user" + user, "offer").size(), "an offer waits for the previous answer");
            assertEquals("result", call.answer("user" + user));
            List<Element> offers = call.received("user" + user, "offer");
            List<String> feeds = feeds(offers.get(offers.size() - 1));
            assertEquals(JanusCallFixture.CAPACITY - 1, feeds.size());
            assertEquals(-1, feeds.indexOf(call.feed("user" + user)));
        }
        assertEquals(1, call.janus.bodies("create").size());
    }

    private static List<String> feeds(Element offer) {
        return offer.children().stream()
                .map(stream -> stream.attribute("feed"))
                .filter(Objects::nonNull)
                .distinct()
                .toList();
    }

    @Test
    void screenIsReceivedBesideTheCameraOnlyWhileItIsShared() {
        call.connect("ann");
        call.connect("ben");
        assertEquals(List.of("microphone", "camera"), answeredSources("ann"));
        call.share("ben", true);
        assertEquals(List.of("microphone", "camera", "screen", "screen-audio"), answeredSources("ann"));
        for (boolean screen : List.of(false, true, false)) {
            call.share("ben", screen);
        }
        assertEquals(2, call.received("ann", "offer").size(), "quick changes cause no offers");
        call.advance(JanusParticipant.SCREEN_LINGER);
        assertEquals(List.of("microphone", "camera"), answeredSources("ann"));
    }

    @Test
    void screenThatWasNeverOfferedIsNotSubscribed() {
        call.connect("ann");
        call.connect("ben", SampleSdp.OFFER);
        call.answer("ann");
        call.share("ben", true);
        assertEquals(1, call.received("ann", "offer").size());
    }

    @Test
    void screensAreLimited() {
        call.connect("ann");
        for (int user = 0; user <= FeedSubscription.MAX_SCREENS; user++) {
            call.connect("user" + user);
            call.share("user" + user, true);
        }
        call.answer("ann");
        assertEquals(
                FeedSubscription.MAX_SCREENS,
                answeredSources("ann").stream().filter("screen"::equals).count());
    }

    @Test
    void secondOfferWaitsUntilTheConnectionIsEstablished() {
        call.janus.connectsReceivers = false;
        call.connect("ann");
        call.connect("ben");
        call.connect("cyd");
        call.answer("ann");
        assertEquals(1, call.received("ann", "offer").size());
        List<JanusMessage> messages = call.janus.ofType("message");
        call.janus.connect(messages.get(messages.size() - 1).number("handle_id"));
        call.janus.answerAll();
        assertEquals(2, call.received("ann", "offer").size());
    }

    @Test
    void freedSectionsAreOfferedAsInactiveBeforeTheyAreReused() {
        call.connect("ben");
        call.connect("cyd");
        call.connect("ann");
        call.answer("ann");
        call.leave("ben");
        assertEquals(1, call.received("ann", "offer").size());
        call.connect("dan");
        assertEquals(
                List.of(call.feed("cyd")), feeds(call.received("ann", "offer").get(1)));
        call.answer("ann");
        assertTrue(feeds(call.received("ann", "offer").get(2)).contains(call.feed("dan")));
    }

    /** Answers the latest offer, and returns the sources of its streams. */
    private List<String> answeredSources(String user) {
        List<Element> offers = call.received(user, "offer");
        assertEquals("result", call.answer(user));
        return offers.get(offers.size() - 1).children().stream()
                .map(stream -> stream.attribute("source"))
                .filter(Objects::nonNull)
                .toList();
    }

    @Test
    void duplicateRequestsReachJanusOnce() {
        call.connect("ann");
        call.connect("ben");
        assertEquals("result", call.publish("ann", SampleSdp.OFFER));
        assertEquals("result", call.answer("ann"));
        assertEquals("result", call.answer("ann"));
        assertEquals(2, call.janus.bodies("joinandconfigure").size());
        assertEquals(1, call.janus.bodies("start").size());
    }

    @Test
    void endlessDuplicatesOfAnOfferAreRefused() {
        call.connect("ann");
        for (int sent = 1; sent < JanusParticipant.MAX_PUBLISH_REQUESTS; sent++) {
            assertEquals("result", call.publish("ann", SampleSdp.OFFER));
        }
        assertEquals("bad-request", call.publish("ann", SampleSdp.OFFER));
    }

    @Test
    void ownersMuteIsAppliedInJanusUntilTheParticipantUnmutes() {
        call.connect("owner");
        call.connect("ben");
        Element mute = Element.of("moderate", CallProtocol.NAMESPACE)
                .attribute("action", "mute")
                .attribute("nickname", "ben")
                .build();
        assertEquals("result", call.iq("owner", mute));
        assertEquals(List.of(call.feed("ben") + " 0 true"), moderations());
        call.presence("ben", true, "camera");
        assertEquals(call.feed("ben") + " 0 false", moderations().get(1));
    }

    @Test
    void participantWhoJoinsMutedIsMutedInJanus() {
        call.join("ben", false);
        assertEquals("result", call.publish("ben", SampleSdp.OFFER));
        assertEquals(List.of(call.feed("ben") + " 0 true"), moderations());
    }

    private List<String> moderations() {
        return call.janus.bodies("moderate").stream()
                .map(body -> body.text("id") + " " + body.text("mid") + " "
                        + body.members().get("mute"))
                .toList();
    }

    @Test
    void layerFollowsTheTileAndTheLoss() {
        call.connect("ann");
        call.connect("ben");
        call.answer("ann");
        view(700, 0);
        view(700, 0);
        view(700, 20);
        view(0, 0);
        assertEquals(
                List.of("0 true", "2 true", "1 true", "0 false"),
                call.janus.bodies("configure").stream()
                        .map(body -> body.objects("streams").get(0))
                        .map(stream -> stream.number("substream") + " "
                                + stream.members().get("send"))
                        .toList());
    }

    private String view(int height, int loss) {
        Element tile = JanusParticipant.element("tile")
                .attribute("feed", call.feed("ben"))
                .attribute("height", String.valueOf(height))
                .build();
        return call.request(
                "ann",
                JanusParticipant.element("view")
                        .attribute("loss", String.valueOf(loss))
                        .child(tile));
    }

    @Test
    void candidatesTravelBothWaysAfterTheOfferAndAreLimited() {
        call.join("ann", true);
        assertEquals("bad-request", candidate());
        call.janus.hung = true;
        assertEquals("pending", call.publish("ann", SampleSdp.OFFER));
        for (int i = 0; i < MediaConnection.MAX_CANDIDATES; i++) {
            assertEquals("result", candidate());
        }
        assertEquals("policy-violation", candidate());
        call.janus.hung = false;
        call.janus.answerAll();
        List<JanusMessage> requests = call.janus.requests;
        List<JanusMessage> trickles = call.janus.ofType("trickle");
        assertEquals(MediaConnection.MAX_CANDIDATES, trickles.size());
        assertFalse(requests.get(requests.indexOf(trickles.get(0)) - 1).sdp().isEmpty());

        call.janus.event(call.feed("ann"), "trickle", Map.of("candidate", Map.of("candidate", "candidate:9")));
        assertEquals("candidate:9", call.received("ann", "candidate").get(0).text());
    }

    private String candidate() {
        return call.request(
                "ann",
                JanusParticipant.element("candidate")
                        .attribute("connection", "send")
                        .text(SampleSdp.CANDIDATE));
    }

    @Test
    void malformedRequestsNeverReachJanusAndAreRateLimited() {
        call.join("ann", true);
        call.join("ben", true);
        int before = call.janus.requests.size();
        assertEquals("bad-request", view(-1, 0));
        assertEquals("bad-request", view(100, 101));
        assertEquals(
                "bad-request",
                call.request("ann", JanusParticipant.element("answer").attribute("version", "1")));
        for (int i = 0; i < 7; i++) {
            assertEquals("bad-request", call.publish("ann", "v=0\nnonsense"));
        }
        assertEquals("policy-violation", call.publish("ann", SampleSdp.OFFER));
        assertEquals(before, call.janus.requests.size());
    }

    @Test
    void requestOfAnEarlierStayIsRefused() {
        call.connect("ann");
        Element late = JanusParticipant.element("publish")
                .attribute("session", call.feed("ann"))
                .text(SampleSdp.OFFER)
                .build();
        call.join("ann", true);
        assertEquals("conflict", call.iq("ann", late));
        assertEquals(1, call.janus.ofType("detach").size());
    }

    @Test
    void eachConnectionGetsTheFirstUdpRelaysUnderItsOwnNameUntilItEnds() {
        call.services = "<service type='stun' host='10.0.0.9' port='3478'/>" + relay("10.0.0.1", "tcp")
                + relay("fd00::1", "udp") + relay("10.0.0.1", "udp") + relay("10.0.0.2", "udp")
                + relay("10.0.0.3", "udp");
        call.connect("ann");
        String connection = call.janus.ofType("attach").get(1).text("opaque_id");
        JanusMessage answer = JanusMessage.parse(Objects.requireNonNull(call.relays.answer(connection)));
        assertEquals(
                Map.of(
                        "username",
                        connection + "@cb1.example.com",
                        "password",
                        "own",
                        "uris",
                        List.of("turn:10.0.0.1:3478?transport=udp", "turn:10.0.0.2:3478?transport=udp")),
                answer.members());
        call.leave("ann");
        assertNull(call.relays.answer(connection));
    }

    @Test
    void relaysOnLoopbackAreReachedOverTcp() {
        call.services = relay("127.0.0.1", "udp")
                + relay("127.0.0.1", "tcp")
                + relay("127.0.0.1", "tcp")
                + relay("127.0.0.2", "tcp");
        call.relays.prepare("connection");
        JanusMessage answer = JanusMessage.parse(Objects.requireNonNull(call.relays.answer("connection")));
        assertEquals(
                List.of("turn:127.0.0.1:3478?transport=tcp", "turn:127.0.0.2:3478?transport=tcp"),
                answer.members().get("uris"));
    }

    private static String relay(String host, String transport) {
        return "<service type='turn' host='" + host + "' port='3478' transport='" + transport
                + "' username='shared' password='shared'/>";
    }

    @Test
    void emptyCallLeavesNothingInJanus() {
        call.connect("ann");
        call.connect("ben");
        call.leave("ann");
        call.leave("ben");
        assertEquals(4, call.janus.ofType("detach").size());
        assertEquals(
                call.janus.bodies("create").get(0).text("room"),
                call.janus.bodies("destroy").get(0).text("room"));
    }
}
