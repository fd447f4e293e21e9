package org.trestle.feature.trace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

final class StanzaTracerTest {
    private static final String BRIDGE = "cb1.trestle.test";
    private static final String ALICE = "alice@trestle.test";

    private final List<StanzaTracer> tracers = new ArrayList<>();
    private TestCluster cluster;
    private Peer alice;
    private Peer bridge;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3);
        cluster.nodes.forEach(node -> tracers.add(new StanzaTracer(node, cluster.timers)));
        alice = cluster.node(1).client("alice", "desk");
        bridge = cluster.node(2).component("cb1");
        alice.endpoint().context().tap().observeWith(tracers.get(1));
        bridge.endpoint().context().tap().observeWith(tracers.get(2));
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private StanzaTracer.Trace begin(String peer, boolean withBodies) throws Exception {
        StanzaTracer.Trace trace =
                new StanzaTracer.Trace(UUID.randomUUID().toString(), "admin", withBodies, List.of(peer));
        poll(trace);
        return trace;
    }

    private StanzaTracer.Batch poll(StanzaTracer.Trace trace) throws Exception {
        cluster.settle();
        return TestCluster.await(tracers.get(0).poll(trace, false));
    }

    private static String text(StanzaTracer.Batch batch, int limit) {
        TraceOutput output = new TraceOutput(limit);
        output.add(batch);
        return TraceOutput.FIELDS.text(output);
    }

    @Test
    void bothDirectionsOfOnePeerAreTracedFromAnotherNode() throws Exception {
        StanzaTracer.Trace ofBridge = begin(BRIDGE, false);
        StanzaTracer.Trace ofAlice = begin(ALICE, true);
        StanzaTracer.Trace ofBob = begin("bob@trestle.test", true);
        alice.message(Message.Type.NORMAL, BRIDGE, "private\nquestion");
        cluster.settle();
        bridge.message(Message.Type.NORMAL, ALICE + "/desk", "private answer");
        cluster.settle();

        assertLinesMatch(
                Stream.of(
                        ".* to " + BRIDGE + " <message.*<body>…</body>.*",
                        ".* from " + BRIDGE + " <message.*<body>…</body>.*",
                        "stanzas traced: 2"),
                text(poll(ofBridge), 10).lines());
        assertLinesMatch(
                Stream.of(
                        ".* from " + ALICE + "/desk .*private.*question.*",
                        ".* to " + ALICE + "/desk .*private answer.*",
                        "stanzas traced: 2"),
                text(poll(ofAlice), 10).lines());
        assertEquals(List.of(), poll(ofBob).lines());
    }

    @Test
    void credentialsAreOmittedEvenWithBodies() {
        for (String payload : List.of(
                "<query xmlns='jabber:iq:register'><password>SECRET</password></query>",
                "<x xmlns='jabber:x:data'><field var='password'><value>SECRET</value></field></x>",
                "<service xmlns='urn:xmpp:extdisco:2' username='SECRET' password='SECRET'/>",
                "<admit xmlns='urn:trestle:calls:0' call='SECRET' passcode='SECRET' ticket='SECRET'/>",
                "<put xmlns='urn:xmpp:http:upload:0' url='SECRET'><header>SECRET</header></put>",
                "<unknown xmlns='urn:example' id='SECRET'><body>SECRET</body></unknown>",
                "<large xmlns='urn:example'>" + "SECRET".repeat(12_000) + "</large>")) {
            String shown =
                    StanzaRedactor.format(Iq.of(Iq.Type.SET, null, null, "request", Element.parse(payload)), true);
            assertTrue(shown.contains("id='request'") && !shown.contains("SECRET"), shown);
        }
    }

    @Test
    void stanzasBeyondTheLimitsAreReported() throws Exception {
        StanzaTracer.Trace trace = begin(BRIDGE, false);
        for (int i = 0; i < 2000; i++) {
            tracers.get(2).observe(Jid.of(BRIDGE), true, Iq.of(Iq.Type.RESULT, null, null, "flood"));
        }
        StanzaTracer.Batch batch = poll(trace);
        assertEquals(2000, batch.lines().size() + batch.skipped());
        assertTrue(text(batch, 5).contains("traced: 5; the trace has reached its limit; skipped"));
    }

    @Test
    void aFifthTraceIsRefusedUntilAnotherFinishesOrExpires() throws Exception {
        StanzaTracer.Trace first = begin(BRIDGE, false);
        for (int i = 0; i < 3; i++) {
            begin(BRIDGE, false);
        }
        assertEquals(3, poll(begin(ALICE, false)).busy().size());
        TestCluster.await(tracers.get(0).poll(first, true));
        assertEquals(List.of(), poll(begin(ALICE, false)).busy());
        cluster.timers.advance(Duration.ofSeconds(30));
        assertEquals(List.of(), poll(begin(ALICE, false)).busy());
    }
}
