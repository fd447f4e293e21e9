package org.trestle.xmpp.component;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.endpoint.ComponentTraffic;
import org.trestle.xmpp.endpoint.ResponseTimes;
import org.trestle.xmpp.endpoint.TrafficSummary;

final class ComponentTrafficTest {
    private static final Jid BRIDGE = Jid.of("cb1.trestle.test");
    private static final Element QUERY = Element.of("query", "urn:example").build();

    private TestCluster cluster;
    private Peer alice;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(2).withReplication();
        alice = cluster.node(0).client("alice", "a");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private TrafficSummary traffic() throws Exception {
        cluster.settle();
        TrafficSummary sum = TrafficSummary.NONE;
        for (TestCluster.Node node : cluster.nodes) {
            sum = sum.plus(TrafficSummary.decode(TestCluster.await(node.rpc()
                    .call(
                            node.self(),
                            TrafficSummary.RPC.subject(),
                            BRIDGE.domain().getBytes(UTF_8)))));
        }
        return sum;
    }

    private void passSeconds(int seconds) throws Exception {
        for (int i = 0; i < seconds; i++) {
            cluster.timers.advance(Duration.ofSeconds(1));
            cluster.settle();
        }
    }

    @Test
    void aRequestIsTimedAlthoughItsAnswerTakesAnotherNode() throws Exception {
        Peer sending = cluster.node(0).component("cb1");
        Peer receiving = cluster.node(1).component("cb1");
        alice.chat(BRIDGE, "hello").send(Iq.of(Iq.Type.GET, null, BRIDGE, "slow", QUERY));
        receiving.expectMessage("hello");
        Iq request = (Iq) receiving.expect();
        passSeconds(3);
        sending.send(request.result());
        alice.expect();
        sending.send(Iq.of(Iq.Type.GET, null, Jid.of(TestCluster.DOMAIN), "own", QUERY));
        sending.expect();

        TrafficSummary traffic = traffic();
        assertEquals(List.of(2L, 1L), List.of(traffic.toBridge(), traffic.fromBridge()));
        assertEquals(1, traffic.iqs().answered());
        assertEquals(3000, traffic.iqs().percentileMillis(0.5));
    }

    @Test
    void returnedStanzasAreCountedByCauseAndAreNoAnswers() throws Exception {
        alice.send(Iq.of(Iq.Type.GET, null, BRIDGE, "early", QUERY));
        assertTrue(alice.expect().isError());
        Peer bridge = cluster.node(1).component("cb1");
        bridge.send(Iq.of(Iq.Type.GET, null, Jid.of("alice@trestle.test/gone"), "late", QUERY));
        assertTrue(bridge.expect().isError());

        TrafficSummary traffic = traffic();
        assertEquals(Map.of("not-connected", 1L), traffic.returned());
        assertEquals(Map.of("service-unavailable", 1L), traffic.returnedToBridge());
        assertEquals(0, traffic.iqs().answered());
    }

    @Test
    void aRequestWithoutAnAnswerIsCounted() throws Exception {
        Peer bridge = cluster.node(1).component("cb1");
        alice.send(Iq.of(Iq.Type.GET, null, BRIDGE, "ignored", QUERY));
        bridge.expect();
        passSeconds(29);
        assertEquals(0, traffic().iqs().unanswered());
        passSeconds(2);
        assertEquals(1, traffic().iqs().unanswered());
    }

    @Test
    void percentilesAreCloseAndOldMinutesAreForgotten() {
        for (long millis = 0; millis < 31_000; millis += 1 + millis / 9) {
            ComponentTraffic traffic = new ComponentTraffic("cb1", List.of(), new SimpleMeterRegistry());
            traffic.onAnswered(TimeUnit.MILLISECONDS.toNanos(millis));
            traffic.onAnswered(TimeUnit.SECONDS.toNanos(40));
            for (int minute = 0; minute < ResponseTimes.WINDOW_MINUTES; minute++) {
                traffic.startMinute();
            }
            long median = traffic.summary().iqs().percentileMillis(0.5);
            assertTrue(median >= millis && median <= millis * 1.07, median + " for " + millis);
            assertEquals(40_000, traffic.summary().iqs().percentileMillis(1));
            traffic.startMinute();
            assertNull(traffic.summary().iqs().percentileMillis(0.5));
        }
    }
}
