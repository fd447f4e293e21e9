package org.trestle.xmpp.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.trestle.feature.jitsi.Conference;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.server.FakeConnector;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** A request that an instance has read gets an error when its lease ends without an answer. The instances are on the first node. */
final class TakeoverRequestsTest {
    private static final Jid BRIDGE = Jid.of("cb1.trestle.test");
    private static final Element QUERY =
            Element.of("query", "urn:example:query").build();

    private final TestCluster cluster = new TestCluster(3).withReplication();
    private final Conference meet = new Conference(cluster, new FakeConnector("first", "first"));

    TakeoverRequestsTest() throws Exception {}

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    private Peer bridge(String name) throws Exception {
        return connector("cb1", 0, name);
    }

    private Peer connector(String bridge, int node, String name) throws Exception {
        return cluster.node(node).connector(bridge, name, false);
    }

    private static Iq nextIq(Peer peer) throws Exception {
        return peer.next() instanceof Iq iq ? iq : nextIq(peer);
    }

    /** Returns the request as the responder has received it. */
    private static Iq ask(Peer requester, Jid to, String id, Peer responder) throws Exception {
        requester.send(Iq.of(Iq.Type.GET, null, to, id, QUERY));
        return nextIq(responder);
    }

    private void pass(int seconds) throws Exception {
        cluster.settle();
        for (int i = 0; i < seconds; i++) {
            cluster.timers.advance(Duration.ofSeconds(1));
            cluster.settle();
        }
    }

    private void assertOnlyError(Peer requester, Jid from, String id) throws Exception {
        pass(5);
        Iq error = nextIq(requester);
        assertEquals(List.of(Iq.Type.ERROR, from, id), List.of(error.type(), error.from(), error.id()));
        requester.expectNothing();
    }

    @Test
    void aRequestThroughARoomGetsItsErrorAlthoughTheFocusHasLeft() throws Exception {
        Peer alice = meet.participant(2, "standup");
        meet.meet("standup", alice);
        Jid occupant = Conference.room("standup").withResource("focus");
        meet.focus.send(ask(alice, occupant, "answered", meet.focus).result());
        assertEquals("answered", nextIq(alice).id());
        ask(alice, occupant, "open", meet.focus);
        meet.focus.closeStream();
        assertOnlyError(alice, occupant, "open");
    }

    @Test
    void aConferenceRequestIsAnsweredSoThatTheClientRepeatsIt() throws Exception {
        Peer alice = meet.participant(2, "standup");
        Element conference = Element.of("conference", "http://jitsi.org/protocol/focus")
                .attribute("room", Conference.room("standup").toString())
                .build();
        alice.send(Iq.of(Iq.Type.SET, null, Jid.of("focus." + Conference.DOMAIN), "start", conference));
        nextIq(meet.focus);
        meet.focus.closeStream();
        pass(5);
        assertEquals("false", nextIq(alice).children().get(0).attribute("ready"));
        alice.expectNothing();
    }

    @Test
    void aRequestOutlivesItsSendersNode() throws Exception {
        Peer bridge = bridge("first");
        Peer alice = cluster.node(2).client("alice", "desk");
        String resumptionId = alice.enable(true, 60);
        ask(alice, BRIDGE, "a=b", bridge);
        for (int i = 0; i < 20; i++) {
            bridge.send(ask(alice, BRIDGE, "answered" + i, bridge).result());
            nextIq(alice);
        }
        confirm(bridge, 21);
        pass(1);
        assertEquals(21, TestCluster.await(alice.safe()));
        cluster.kill(cluster.node(2));
        cluster.declareLost(cluster.node(2));
        Peer resumed = new Peer(cluster.loop(), alice.jid);
        assertInstanceOf(ResumeResult.Resumed.class, alice.resume(cluster.node(1), resumed, resumptionId, 20));
        exit(bridge, 21);
        assertOnlyError(resumed, BRIDGE, "a=b");
    }

    @Test
    void anUnconfirmedRequestGoesToTheSuccessorInstead() throws Exception {
        Peer first = bridge("first");
        Peer alice = cluster.node(2).client("alice", "desk");
        ask(alice, BRIDGE, "confirmed", first);
        ask(alice, BRIDGE, "unconfirmed", first);
        exit(first, 1);
        assertOnlyError(alice, BRIDGE, "confirmed");
        assertEquals("unconfirmed", nextIq(bridge("second")).id());
    }

    @Test
    void aRequestThatHasWaitedForAVacantLeaseGetsItsError() throws Exception {
        Peer alice = cluster.node(2).client("alice", "desk");
        exit(bridge("first"), 0);
        pass(1);
        alice.send(Iq.of(Iq.Type.GET, null, BRIDGE, "waiting", QUERY));
        cluster.settle();
        Peer second = bridge("second");
        assertEquals("waiting", nextIq(second).id());
        exit(second, 1);
        assertOnlyError(alice, BRIDGE, "waiting");
    }

    @Test
    void aRequestForASessionWhoseLinkBindsAgainGetsItsError() throws Exception {
        Peer requester = meet.serviceAccount(2, "jvb");
        Jid focus = meet.focus.jid;
        cluster.settle();
        cluster.kill(cluster.node(0));
        InetSocketAddress peer = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
        var claim = new ConnectorLeases.Claim(focus.toString(), "next", meet.focus.connector.leaseRequest(), peer);
        ConnectorLeases leases = new ConnectorLeases(cluster.node(1), cluster.timers);
        assertEquals(ConnectorLeases.Verdict.GRANTED, TestCluster.await(leases.claim(claim, () -> false)));
        cluster.settle();

        requester.send(Iq.of(Iq.Type.GET, null, focus, "open", QUERY));

        assertOnlyError(requester, focus, "open");
    }

    @Test
    void aComponentGetsNoErrorAfterAnAnswerOverItsOtherConnection() throws Exception {
        Peer sending = cluster.node(1).component("cb2");
        Peer receiving = cluster.node(2).component("cb2");
        Peer bridge = bridge("first");
        bridge.send(ask(sending, BRIDGE, "answered", bridge).result());
        assertEquals("answered", nextIq(receiving).id());
        ask(sending, BRIDGE, "open", bridge);
        exit(bridge, 2);
        assertOnlyError(receiving, BRIDGE, "open");
    }

    @Test
    void aRequestThatItsConnectorWillResendGetsNoError() throws Exception {
        Peer bridge = bridge("first");
        Peer sending = connector("cb2", 1, "sender");
        ask(sending, BRIDGE, "unconfirmed", bridge);
        cluster.node(1).serve(false);
        cluster.settle();
        bridge.breakConnection();
        cluster.node(1).startNewEpoch();
        cluster.settle();
        Peer reconnected = cluster.node(1).connector("cb2", "sender", true);
        pass(4);
        reconnected.expectNothing();
    }

    @Test
    void aBridgeThatAnswersNothingTakesNoRoomFromTheRequestsForAnother() throws Exception {
        Peer silent = bridge("first");
        Peer healthy = connector("cb2", 1, "healthy");
        Peer alice = cluster.node(2).client("alice", "desk");
        String padding = "x".repeat(8_000);
        int requests = 0;
        while (alice.next() == null) {
            assertTrue(requests < 2_000, "the records have no limit");
            for (int i = 0; i < 20; i++) {
                alice.send(Iq.of(Iq.Type.GET, null, BRIDGE, padding + requests++, QUERY));
            }
            cluster.settle();
            confirm(silent, silent.inbox.size());
        }
        alice.drained();

        alice.send(Iq.of(Iq.Type.GET, null, Jid.of("cb2.trestle.test"), padding + "other", QUERY));
        cluster.settle();
        alice.expectNothing();
        assertEquals(padding + "other", nextIq(healthy).id());
    }

    private static void confirm(Peer bridge, int stanzas) throws Exception {
        assertTrue(bridge.isNonzaHandled(Element.of("received", ConnectorProtocol.NAMESPACE)
                .attribute("count", Integer.toString(stanzas))
                .build()));
    }

    private void exit(Peer bridge, int confirmedStanzas) throws Exception {
        confirm(bridge, confirmedStanzas);
        assertTrue(bridge.isNonzaHandled(ConnectorProtocol.RELEASE));
        bridge.breakConnection();
    }
}
