package org.trestle.xmpp.component;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.RedirectTargets;
import org.trestle.server.StreamDrainerFixture;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.DrainingNodes;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** When a direct component loses its only connection, its messages and its presence last for the same time. */
final class ComponentGracePeriodTest extends StreamDrainerFixture {
    private static final Duration GRACE = Duration.ofSeconds(5);
    private static final Jid OCCUPANT = Jid.of("call@cb1.trestle.test/bob");

    /** A drain with these targets redirects no connection. */
    private static final RedirectTargets NO_OTHERS = new RedirectTargets() {
        @Override
        public boolean hasNodes() {
            return false;
        }

        @Override
        public List<String> forClient(ConnectionPeer client) {
            return List.of();
        }

        @Override
        public List<String> forComponent(ConnectionPeer component, boolean verifiesHost) {
            return List.of();
        }
    };

    private enum Cause {
        DRAIN,
        /** A load balancer cuts the connection before the node has redirected it. */
        CUT_IN_DRAIN,
        STOP,
        LOST_NODE,
        /** The node is fenced, and can still commit the end of the connection. */
        FENCED_NODE,
        RESET,
        /** A load balancer stops, and its kernel closes the connection. */
        STOPPED_PROXY
    }

    private Peer alice;
    private Peer bridge;

    private void beginCall(TestCluster.Node ofAlice) throws Exception {
        pass(Duration.ofSeconds(1));
        alice = ofAlice.client("alice", "a");
        bridge = leaving.component("cb1").send(Presence.of(Presence.Type.AVAILABLE, OCCUPANT, alice.jid));
        alice.expectPresence(Presence.Type.AVAILABLE, OCCUPANT);
        TestCluster.await(leaving.callBridges.setGracePeriod("cb1", GRACE));
        cluster.settle();
    }

    private void endConnection(Cause cause) throws Exception {
        switch (cause) {
            case DRAIN -> leave();
            case CUT_IN_DRAIN -> {
                leaving.drain(NO_OTHERS);
                bridge.breakConnection();
            }
            case STOP -> leaving.internals().transferForShutdown();
            case LOST_NODE -> {
                cluster.kill(leaving);
                cluster.declareLost(leaving);
            }
            case FENCED_NODE -> leaving.serve(false);
            case RESET -> {
                bridge.wasReset = true;
                bridge.breakConnection();
            }
            case STOPPED_PROXY -> {
                bridge.path = ConnectionPeer.Path.BALANCER;
                bridge.breakConnection();
            }
        }
        cluster.settle();
        pass(Duration.ofMillis(500));
        assertEquals(List.of(), cluster.node(1).directory.attachments(OCCUPANT.domain()));
    }

    private void resumeAlice(TestCluster.Node node, String id) throws Exception {
        Peer resumed = new Peer(cluster.loop(), alice.jid.bare());
        assertInstanceOf(ResumeResult.Resumed.class, alice.resume(node, resumed, id, 0));
        alice = resumed;
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void aBridgeThatReturnsInTimeKeepsItsCall(Cause cause) throws Exception {
        beginCall(cluster.node(2));
        endConnection(cause);
        alice.chat(OCCUPANT, "meanwhile");
        pass(GRACE.minusMillis(500));
        cluster.node(1).component("cb1").expectMessage("meanwhile");
        pass(Duration.ofSeconds(3));
        alice.expectNothing();
    }

    @ParameterizedTest
    @EnumSource(names = {"DRAIN", "LOST_NODE", "RESET"})
    @Tag("slow")
    void theStanzasAndThePresenceOfABridgeThatStaysAwayEndTogether(Cause cause) throws Exception {
        beginCall(cluster.node(2));
        endConnection(cause);
        alice.chat(OCCUPANT, "meanwhile");
        pass(GRACE.multipliedBy(cause == Cause.RESET ? 1 : 2).minusMillis(500));
        alice.expectNothing();
        pass(Duration.ofSeconds(1));
        assertEquals(
                List.of(true, false),
                Stream.of(alice.next(), alice.next())
                        .map(each -> each instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE)
                        .sorted(Comparator.reverseOrder())
                        .toList());
        assertEquals(1, cluster.node(2).counted("xmpp.route.component-away"));
    }

    @Test
    @Tag("slow")
    void theDefaultFitsWhackAndRequestsAreAnsweredMeanwhile() throws Exception {
        beginCall(cluster.node(2));
        TestCluster.await(leaving.callBridges.setGracePeriod("cb1", null));
        endConnection(Cause.RESET);
        alice.chat(OCCUPANT, "meanwhile");
        alice.send(Iq.of(
                Iq.Type.GET,
                null,
                OCCUPANT.bare(),
                "request",
                Element.of("query", "urn:example").build()));
        alice.send(Iq.of(
                Iq.Type.GET,
                null,
                OCCUPANT,
                "self-ping",
                Element.of("ping", "urn:xmpp:ping").build()));
        pass(Duration.ofSeconds(9));
        alice.expectNothing();

        pass(Duration.ofSeconds(2));
        assertEquals(2, alice.inbox.size());
        alice.expectError(
                StanzaError.Condition.RECIPIENT_UNAVAILABLE, OCCUPANT.bare().toString());
        alice.expectError(StanzaError.Condition.REMOTE_SERVER_TIMEOUT, OCCUPANT.toString());

        pass(Duration.ofSeconds(90));
        cluster.node(1).component("cb1").expectMessage("meanwhile");
        alice.expectNothing();
    }

    @Test
    @Tag("slow")
    void theAbsenceOfItsNodeExtendsTheGracePeriodByTwiceItsLength() throws Exception {
        beginCall(cluster.node(2));
        endConnection(Cause.DRAIN);
        pass(Duration.ofSeconds(8));
        TestCluster.await(new DrainingNodes(leaving.tables).remove(leaving.id));

        pass(GRACE.plusSeconds(2 * 8 - 1));
        alice.expectNothing();
        pass(Duration.ofSeconds(4));
        alice.expectPresence(Presence.Type.UNAVAILABLE, OCCUPANT);
    }

    @Test
    @Tag("slow")
    void aBridgeWithoutAGracePeriodIsWithdrawnAtOnce() throws Exception {
        beginCall(cluster.node(2));
        TestCluster.await(leaving.callBridges.setGracePeriod("cb1", Duration.ZERO));

        endConnection(Cause.DRAIN);

        assertEquals(1, alice.inbox.size());
        alice.expectPresence(Presence.Type.UNAVAILABLE, OCCUPANT);
    }

    @Test
    void aDrainEndsNoCallButTheEndOfTheProgramDoes() throws Exception {
        beginCall(cluster.node(2));
        endConnection(Cause.DRAIN);
        Peer again = cluster.node(1).component("cb1");
        cluster.settle();
        alice.expectNothing();
        again.breakConnection();
        alice.expectPresence(Presence.Type.UNAVAILABLE, OCCUPANT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void aProgramThatClosesItsStreamIsWithdrawnAtOnce(boolean isDraining) throws Exception {
        beginCall(cluster.node(2));
        if (isDraining) {
            TestCluster.await(new DrainingNodes(leaving.tables).add(leaving.id, Instant.EPOCH));
            leaving.drain(NO_OTHERS);
        }
        bridge.closeStream();
        alice.expectPresence(Presence.Type.UNAVAILABLE, OCCUPANT);
    }

    @Test
    @Tag("slow")
    void aConnectorDoesNotInheritThePresenceOfADirectBridge() throws Exception {
        beginCall(cluster.node(2));
        endConnection(Cause.LOST_NODE);
        cluster.node(1).connector("cb1", "link", false);
        alice.expectPresence(Presence.Type.UNAVAILABLE, OCCUPANT);
    }

    @Test
    @Tag("slow")
    void aStopWaitsUntilTheBridgeHasClosed() throws Exception {
        beginCall(cluster.node(2));
        CompletableFuture<Void> ready =
                leaving.internals().transferForShutdown().toCompletableFuture();
        cluster.settle();
        assertFalse(ready.isDone());
        bridge.chat(alice.jid, "in flight");
        alice.expectMessage("in flight");
        pass(Duration.ofSeconds(1));
        assertEquals(StreamError.Condition.CONNECTION_TIMEOUT, bridge.ended().condition());
        assertTrue(ready.isDone());
    }

    @Test
    @Tag("slow")
    void aSessionThatMovesToANewNodeKeepsThePresence() throws Exception {
        beginCall(cluster.node(2));
        String id = alice.enable(true, 0);
        endConnection(Cause.DRAIN);
        resumeAlice(cluster.addNode(), id);
        pass(GRACE.minusSeconds(1));
        alice.expectNothing();
        pass(Duration.ofSeconds(2));
        alice.expectPresence(Presence.Type.UNAVAILABLE, OCCUPANT);
    }

    @Test
    @Tag("slow")
    void aNewNodeLetsStanzasWaitForABridgeWhoseConnectionHasBroken() throws Exception {
        leaving.component("cb1").breakConnection();
        cluster.settle();
        cluster.addNode().client("alice", "a").chat(OCCUPANT, "meanwhile").expectNothing();
        cluster.node(1).component("cb1").expectMessage("meanwhile");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("slow")
    void anOutageExtendsTheGracePeriodByTwiceItsLength(int nodes) throws Exception {
        cluster.close();
        cluster = new TestCluster(nodes).withReplication();
        leaving = cluster.node(0);
        beginCall(cluster.node(nodes - 1));
        String id = alice.enable(true, 0);
        pass(Duration.ofSeconds(1));
        cluster.nodes.forEach(node -> node.serve(false));
        pass(Duration.ofSeconds(12));
        for (TestCluster.Node node : cluster.nodes) {
            node.recover();
        }
        resumeAlice(cluster.node(nodes - 1), id);
        pass(GRACE.plusSeconds(2 * 12 - 2));
        alice.expectNothing();
        pass(Duration.ofSeconds(4));
        alice.expectPresence(Presence.Type.UNAVAILABLE, OCCUPANT);
    }
}
