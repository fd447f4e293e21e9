package org.trestle.bridge.janus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.trestle.bridge.janus.api.JanusSession;
import org.trestle.protocol.xml.Element;

/** What happens to a call when Janus, one of its connections or a page fails. */
final class JanusRecoveryTest {
    private final JanusCallFixture call = new JanusCallFixture();

    private int rejoins(String user) {
        return call.received(user, "rejoin").size();
    }

    @Test
    void participantsRejoinAtOnceAndWaitForTheNextJanus() {
        call.connect("ann");
        call.connect("ben");
        call.janus.session.close("killed");
        assertEquals(List.of(1, 1), List.of(rejoins("ann"), rejoins("ben")));
        call.join("ann", true);
        assertEquals("pending", call.publish("ann", SampleSdp.OFFER));
        call.startJanus();
        assertEquals(1, call.janus.bodies("create").size());
        assertEquals(
                "answer for " + call.feed("ann"),
                call.received("ann", "answer").get(1).text());
    }

    @Test
    void idleJanusIsKeptAliveButAHungOneIsGivenUp() {
        call.connect("ann");
        call.advance(Duration.ofMinutes(1));
        assertTrue(call.janus.ofType("keepalive").size() > 1);
        assertEquals(0, rejoins("ann"));
        call.janus.hung = true;
        call.advance(JanusSession.ANSWER_TIMEOUT.plusSeconds(3));
        assertEquals(1, rejoins("ann"));
    }

    @Test
    void newCallsUseTheMeshOnlyWhileJanusCannotStart() {
        call.janus.session.close("killed");
        assertEquals("janus", call.backend.mode());
        call.backend.failedToStart();
        assertEquals("mesh 6", call.backend.mode() + " " + call.backend.capacity());
        call.startJanus();
        assertEquals("janus 12", call.backend.mode() + " " + call.backend.capacity());
    }

    @Test
    void aRunningCallFallsBackToTheMeshOnlyWhenJanusCannotRestart() {
        call.connect("ann");
        call.janus.session.close("killed");
        call.registry.closeLostCalls();
        call.join("ann", true);
        assertEquals("pending", call.publish("ann", SampleSdp.OFFER), "the call waits for Janus");

        call.backend.failedToStart();
        call.registry.closeLostCalls();
        call.join("ann", true);
        assertEquals("service-unavailable", call.publish("ann", SampleSdp.OFFER), "a mesh call has no such request");
    }

    @Test
    void lostConnectionAffectsOnlyItsParticipant() {
        call.connect("ann");
        call.connect("ben");
        call.janus.event(call.feed("ben"), "hangup", Map.of("reason", "ICE failed"));
        assertEquals(List.of(0, 1), List.of(rejoins("ann"), rejoins("ben")));
    }

    private String replacement(String user, String name, int generation) {
        return call.request(
                user,
                JanusParticipant.element(name)
                        .attribute("generation", String.valueOf(generation))
                        .text(name.equals("publish") ? SampleSdp.OFFER : ""));
    }

    private void connectBoth() {
        call.connect("ann");
        call.connect("ben");
        call.answer("ann");
        call.answer("ben");
    }

    @Test
    void othersKeepTheOldFeedUntilThePageSwitchesToItsReplacement() {
        connectBoth();
        assertEquals("result", replacement("ben", "publish", 1));
        call.janus.event(call.feed("ben") + ".1", "webrtcup", Map.of());
        call.janus.answerAll();
        List<Element> offers = call.received("ben", "offer");
        assertEquals("1", offers.get(1).attribute("generation"));
        assertEquals(
                List.of(call.feed("ann")),
                feedsOf(offers.get(1)),
                "the replacement does not receive its own participant");
        assertEquals(1, call.received("ann", "offer").size());
        assertEquals(0, call.janus.ofType("detach").size());

        call.janus.hung = true;
        assertEquals("result", replacement("ben", "switch", 1));
        assertEquals("result", replacement("ben", "switch", 1), "a failover can duplicate the request");
        call.janus.hung = false;
        int before = call.janus.requests.size();
        call.janus.answerAll();
        assertEquals("unpublish", call.janus.requests.get(before).object("body").text("request"));
        assertEquals(2, call.janus.ofType("detach").size());
        call.answer("ann");
        assertEquals(
                call.feed("ben") + ".1",
                call.janus.bodies("subscribe").get(0).objects("streams").get(0).text("feed"));
        Element offer = call.received("ann", "offer").get(2);
        assertEquals(List.of(call.feed("ben")), feedsOf(offer));
        assertEquals(3, offer.children().size(), "two streams and the SDP");
        assertEquals("conflict", replacement("ben", "publish", 0));
        assertEquals(List.of(0, 0), List.of(rejoins("ann"), rejoins("ben")));
    }

    private static List<String> feedsOf(Element offer) {
        return offer.children().stream()
                .filter(child -> child.name().equals("stream"))
                .map(stream -> String.valueOf(stream.attribute("feed")))
                .distinct()
                .toList();
    }

    @Test
    void aReplacementThatIsDiscardedSupersededOrFailedDisturbsNobody() {
        connectBoth();
        replacement("ben", "publish", 1);
        assertEquals("result", replacement("ben", "discard", 1));
        assertEquals("conflict", replacement("ben", "switch", 1));
        replacement("ben", "publish", 2);
        replacement("ben", "publish", 3);
        assertEquals("conflict", replacement("ben", "publish", 2));
        call.janus.event(call.feed("ben") + ".3", "hangup", Map.of("reason", "ICE failed"));
        assertEquals("conflict", replacement("ben", "discard", 0));
        assertEquals("bad-request", replacement("ben", "publish", -1));
        assertEquals(6, call.janus.ofType("detach").size());
        assertEquals(1, call.received("ann", "offer").size());
        assertEquals(List.of(0, 0), List.of(rejoins("ann"), rejoins("ben")));
    }

    @Test
    void aReplacementIsMutedWithItsParticipantAndEndsWithIt() {
        connectBoth();
        replacement("ben", "publish", 1);
        call.presence("ben", false, "camera");
        assertEquals(
                List.of(call.feed("ben"), call.feed("ben") + ".1"),
                call.janus.bodies("moderate").stream()
                        .map(body -> body.text("id"))
                        .toList());
        call.leave("ben");
        assertEquals(4, call.janus.ofType("detach").size());
    }

    @Test
    void replacementsAreRateLimited() {
        call.connect("ben");
        int generation = 1;
        while (generation < 100 && replacement("ben", "publish", generation).equals("result")) {
            generation++;
        }
        assertEquals("policy-violation", replacement("ben", "publish", generation + 1));
    }

    @Test
    void pageThatDoesNotAnswerAnOfferIsAskedToRejoin() {
        call.connect("ann");
        call.connect("ben");
        call.answer("ann");
        call.advance(FeedSubscription.ANSWER_TIMEOUT);
        assertEquals(List.of(0, 1), List.of(rejoins("ann"), rejoins("ben")));
    }

    @Test
    void subscriptionIsRetriedWithoutAFeedThatHasJustEnded() {
        call.connect("ben");
        call.connect("cyd");
        call.answer("ben");
        call.join("ann", true);
        call.janus.hung = true;
        call.publish("ann", SampleSdp.OFFER);
        call.leave("cyd");
        call.janus.refusals.put("join", 428);
        call.janus.hung = false;
        call.janus.answerAll();
        assertEquals(0, rejoins("ann"));
        assertEquals(
                call.feed("ben"),
                call.received("ann", "offer").get(0).children().get(0).attribute("feed"));
        assertEquals(3, call.received("ann", "offer").get(0).children().size(), "two streams and the SDP");
    }

    @Test
    void feedThatJanusForgetsBeforeItReportsTheEndCostsOthersNoRejoin() {
        call.connect("ben");
        call.connect("cyd");
        call.janus.refusals.put("join", 428);
        call.connect("ann");
        call.janus.event(call.feed("cyd"), "hangup", Map.of("reason", "ICE failed"));
        call.advance(Duration.ofSeconds(1));
        assertEquals(0, rejoins("ann"));
        assertEquals(3, call.received("ann", "offer").get(0).children().size(), "two streams and the SDP");
    }

    @Test
    void offerThatJanusRejectsIsABadRequest() {
        call.join("ann", true);
        call.janus.refusals.put("joinandconfigure", 437);
        assertEquals("bad-request", call.publish("ann", SampleSdp.OFFER));
        assertEquals(1, call.janus.ofType("detach").size());
    }
}
