package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;

/** Tests the server's own IQ requests to a call bridge. */
final class ComponentIqRequesterTest {
    private static final DomainJid CB1 = DomainJid.of("cb1.trestle.test");
    private static final Element QUESTION = Element.of("join", "urn:example").build();

    private TestCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(2);
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    @Test
    void onlyTheQueriedComponentCanRespond() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        Peer other = cluster.node(0).component("cb2");
        assertEquals(
                List.of(CB1, DomainJid.of("cb2.trestle.test")),
                cluster.node(0).core.activeLocalCallBridges());
        assertEquals(List.of(), cluster.node(1).core.activeLocalCallBridges());
        CompletableFuture<Iq> answer =
                cluster.node(0).core.requests().ask(CB1, QUESTION).toCompletableFuture();
        Iq asked = (Iq) bridge.expect();
        assertEquals(Jid.of("trestle.test"), asked.from());
        assertEquals(Iq.Type.SET, asked.type());
        other.send(new Iq(Iq.Type.RESULT, asked.from(), other.jid, asked.id(), null, asked.content()));
        cluster.settle();
        assertFalse(answer.isDone());
        bridge.send(new Iq(Iq.Type.RESULT, asked.from(), bridge.jid, asked.id(), null, asked.content()));
        assertEquals(
                bridge.jid,
                answer.get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS).from());
    }

    @Test
    void anUnansweredRequestTimesOut() throws Exception {
        cluster.node(0).component("cb1");
        CompletableFuture<Iq> answer =
                cluster.node(0).core.requests().ask(CB1, QUESTION).toCompletableFuture();
        cluster.timers.advance(ComponentIqRequester.RESPONSE_TIMEOUT);
        assertThrows(ExecutionException.class, () -> answer.get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS));
    }
}
