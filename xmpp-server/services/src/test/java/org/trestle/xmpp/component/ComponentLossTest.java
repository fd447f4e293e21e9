package org.trestle.xmpp.component;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.FakeConnector;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Stanzas for a call bridge whose connection or node is lost are delivered once and in order. */
final class ComponentLossTest {
    private static final Jid BRIDGE = Jid.of("cb1.trestle.test");
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final FakeConnector link = new FakeConnector("host", "link");
    private TestCluster cluster;
    private Peer alice;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3).withReplication();
        cluster.timers.advance(SECOND); // After one tick, every node knows that all nodes send delivery receipts.
        alice = cluster.node(2).client("alice", "a");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private void pass(int seconds) throws Exception {
        for (int i = 0; i < seconds; i++) {
            cluster.timers.advance(SECOND);
            cluster.settle();
        }
    }

    private void write(Peer sender, int from, int to) {
        for (int i = from; i <= to; i++) {
            sender.message(Message.Type.NORMAL, BRIDGE.toString(), Integer.toString(i));
        }
    }

    private static void expect(Peer bridge, int from, int to) throws Exception {
        for (int i = from; i <= to; i++) {
            bridge.expectMessage(Integer.toString(i));
        }
    }

    private Peer connector(int node) throws Exception {
        return link.connection(cluster.loop(), BRIDGE).attach(cluster.node(node), "secret-of-cb1");
    }

    private Peer connectorWithPresence(int node) throws Exception {
        Peer peer = connector(node).send(Presence.of(Presence.Type.AVAILABLE, BRIDGE, alice.jid));
        alice.expectPresence(Presence.Type.AVAILABLE, BRIDGE);
        cluster.settle();
        return peer;
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void presenceOutlastsAllNodesOfAConnectorButNotItsProgram() throws Exception {
        connectorWithPresence(0);
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        pass(5);
        Peer again = connector(1);
        for (int second = 0; second < 35; second++) {
            again.space();
            pass(1);
        }
        alice.expectNothing();
        again.isNonzaHandled(ConnectorProtocol.RELEASE);
        again.breakConnection();
        alice.expectPresence(Presence.Type.UNAVAILABLE, BRIDGE);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void presenceIsWithdrawnIfAConnectorDoesNotReturn() throws Exception {
        connectorWithPresence(0);
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        pass(28);
        alice.expectNothing();
        pass(3);
        alice.expectPresence(Presence.Type.UNAVAILABLE, BRIDGE);
    }

    @Test
    void unwrittenStanzasOfALostNodeGoToTheStandbyConnection() throws Exception {
        Peer standby = cluster.node(1).component("cb1");
        Peer active = cluster.node(0).component("cb1");
        write(alice, 1, 20);
        expect(active, 1, 20);
        cluster.settle();
        active.blockWrites();
        write(alice, 21, 30); // These reach the node.
        cluster.settle();
        cluster.cutOff(cluster.node(0));
        write(alice, 31, 40); // These remain in flight.
        alice.send(Iq.of(
                Iq.Type.GET,
                null,
                BRIDGE,
                "who",
                Element.of("query", "jabber:iq:version").build()));
        cluster.settle();
        standby.expectNothing();
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        write(alice, 41, 50);
        expect(standby, 21, 40);
        standby.expectIq(Iq.Type.GET, "who");
        expect(standby, 41, 50);
        standby.expectNothing();
        alice.expectNothing();
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aStoppingNodeOmitsAWaitingStanzaFromItsFinalAcknowledgement() throws Exception {
        alice.enable(true, 0);
        cluster.node(0).component("cb1");
        cluster.settle();
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        write(alice, 1, 1);
        cluster.settle();
        Supplier<Integer> finalCount = alice.management()::finalCount;
        assertEquals(1, alice.on(finalCount));

        cluster.node(2).internals().close("the node stops", true);
        assertEquals(0, alice.on(finalCount));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theNodeOfAClosingConnectionUsesTheStandbyConnectionAtOnce() throws Exception {
        Peer standby = cluster.node(1).component("cb1");
        Peer active = cluster.node(2).component("cb1");
        write(alice, 1, 1);
        expect(active, 1, 1);
        cluster.settle();
        cluster.log().stall(cluster.node(2).id); // The connection stays in the directory.
        active.breakConnection();
        write(alice, 2, 2);
        expect(standby, 2, 2);

        cluster.log().release(cluster.node(2).id);
        pass(1);
        standby.expectNothing();
    }

    /** The bridge notices the failure first, and reconnects before the node is declared lost. */
    @Test
    @Tag("slow")
    @Tag("selection")
    void newStanzasWaitBehindUnconfirmedOnes() throws Exception {
        cluster.node(0).component("cb1").blockWrites();
        write(alice, 1, 3);
        cluster.settle();
        cluster.kill(cluster.node(0));
        Peer again = cluster.node(1).component("cb1");
        write(alice, 4, 6);
        cluster.settle();
        again.expectNothing();
        cluster.declareLost(cluster.node(0));
        expect(again, 1, 6);
        again.expectNothing();
        alice.expectNothing();
    }

    /** The order depends on how the event loops interleave, so the test is repeated. */
    @RepeatedTest(20)
    void unwrittenStanzasGoToTheNextConnection() throws Exception {
        Peer standby = cluster.node(1).component("cb1");
        Peer active = cluster.node(0).component("cb1");
        Peer here = cluster.node(0).component("cb2");
        write(alice, 1, 3);
        expect(active, 1, 3);
        cluster.settle();
        active.blockWrites();
        write(alice, 4, 30);
        cluster.settle();
        write(here, 101, 130);
        cluster.settle();
        active.breakConnection();
        write(alice, 31, 60);
        write(here, 131, 160);
        int next = 4;
        int nextHere = 101;
        while (next <= 60 || nextHere <= 160) {
            Message message = (Message) standby.expect();
            boolean isHere = Jid.of("cb2.trestle.test").equals(message.from());
            int expected = isHere ? nextHere++ : next++;
            assertEquals(
                    Peer.body(Integer.toString(expected)).xml(),
                    message.content().xml());
        }
        standby.expectNothing();
        alice.expectNothing();
        here.expectNothing();
    }

    /** The directory reports the lost node after it has removed the connection, and before it reports that removal. */
    @Test
    void aStanzaThatIsRoutedDuringTheRemovalOfTheLastConnectionWaits() throws Exception {
        cluster.node(0).component("cb1");
        cluster.node(2).directory().listen(new ClusterSessionDirectory.Listener() {
            @Override
            public void nodeLost(NodeId node) {
                write(alice, 1, 1);
                assertDoesNotThrow(cluster::settle);
            }
        });
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));

        alice.expectNothing();
        expect(cluster.node(1).component("cb1"), 1, 1);
    }

    @Test
    void aCallBridgeThatReconnectsInTimeMissesNothing() throws Exception {
        Peer first = cluster.node(0).component("cb1").blockWrites();
        write(alice, 1, 3);
        cluster.settle();
        first.breakConnection();
        cluster.settle();
        write(alice, 4, 6);
        pass(8);
        alice.expectNothing();
        Peer second = cluster.node(1).component("cb1");
        write(alice, 7, 9);
        expect(second, 1, 9);
        cluster.settle();
        cluster.kill(cluster.node(1));
        write(alice, 10, 12);
        cluster.settle();
        cluster.declareLost(cluster.node(1));
        pass(8);
        write(alice, 13, 15);
        alice.expectNothing();
        expect(cluster.node(2).component("cb1"), 10, 15);
        assertEquals(0, cluster.node(2).counted("xmpp.route.component-away"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void stanzasAreBouncedIfTheCallBridgeDoesNotReconnect() throws Exception {
        // The period lasts twice as long, because the bridge's node stays away.
        TestCluster.await(cluster.node(0).callBridges.setGracePeriod("cb1", Duration.ofSeconds(5)));
        cluster.node(0).component("cb1").blockWrites();
        write(alice, 1, 3);
        cluster.settle();
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        pass(5);
        alice.expectNothing();
        pass(6);
        for (int i = 0; i < 3; i++) {
            alice.expectError(StanzaError.Condition.RECIPIENT_UNAVAILABLE, BRIDGE.toString());
        }
        assertEquals(3, cluster.node(2).counted("xmpp.route.component-away"));
        write(alice, 4, 4);
        alice.expectError(StanzaError.Condition.RECIPIENT_UNAVAILABLE, BRIDGE.toString());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aLateErrorIsNotMistakenForADuplicate() throws Exception {
        alice.enable(true, 0);
        cluster.node(0).component("cb1").breakConnection();
        cluster.settle();
        write(alice, 1, 100);
        alice.message(Message.Type.NORMAL, "cb2.trestle.test", "refused at once");
        alice.expectError(Condition.RECIPIENT_UNAVAILABLE, "cb2.trestle.test");
        pass(11);
        for (int i = 0; i < 100; i++) {
            alice.expectError(Condition.RECIPIENT_UNAVAILABLE, BRIDGE.toString());
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void stanzasWaitForAComponentWhoseFirstNoticeOfDisconnectionIsLost() throws Exception {
        Peer first = cluster.node(0).component("cb1");
        cluster.log().stall(cluster.node(0).id);
        cluster.node(0).dropsFrames = frame -> true;
        first.breakConnection();
        cluster.settle();
        cluster.node(0).dropsFrames = frame -> false;
        cluster.log().release(cluster.node(0).id);
        cluster.settle();
        write(alice, 1, 1);
        pass(2);
        alice.expectNothing();
        expect(cluster.node(1).component("cb1"), 1, 1);
    }

    /** The server does not wait for a component that has closed its stream gracefully. */
    @Test
    @Tag("slow")
    @Tag("selection")
    void aCallBridgeThatEndsItsStreamIsGoneAtOnce() throws Exception {
        cluster.node(0).component("cb1").closeStream();
        cluster.settle();
        write(alice, 1, 1);
        alice.expectError(StanzaError.Condition.RECIPIENT_UNAVAILABLE, BRIDGE.toString());
    }

    private static Iq sequence(String id, String name, String count) {
        return Iq.of(
                Iq.Type.SET,
                null,
                null,
                id,
                Element.of("sequence", "urn:trestle:sequence:0")
                        .attribute("name", name)
                        .attribute("count", count)
                        .build());
    }

    @Test
    void stanzasResentOverAnotherConnectionArriveOnce() throws Exception {
        Peer standby = cluster.node(1).component("cb1");
        Peer active = cluster.node(0).component("cb1");
        active.send(sequence("begin", "run", "0")).expectIq(Iq.Type.RESULT, "begin");
        active.chat(alice.jid, "1");
        active.send(sequence("one", "run", "1")).expectIq(Iq.Type.RESULT, "one");
        cluster.node(0).barriersBlocked = true;
        active.chat(alice.jid, "2");
        expect(alice, 1, 2);
        cluster.node(0).dropsFrames = frame -> true;
        active.chat(alice.jid, "3").send(sequence("three", "run", "3"));
        cluster.settle();
        active.expectNothing();
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));

        standby.send(sequence("again", "run", "1")).chat(alice.jid, "2").chat(alice.jid, "3");
        alice.expectMessage("3");
        alice.expectNothing();
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void equallyNamedSequencesOfTwoBridgesAreIndependent() throws Exception {
        for (String name : List.of("cb1", "cb2")) {
            cluster.node(0).component(name).send(sequence("begin", "run", "0")).chat(alice.jid, name);
            alice.expectMessage(name);
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void invalidOrExcessSequenceRequestsAreRefused() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        for (Iq wrong :
                List.of(sequence("a", "", "0"), sequence("b", "run", "-1"), sequence("c", "run", "9".repeat(19)))) {
            bridge.send(wrong).expectError(Condition.BAD_REQUEST, TestCluster.DOMAIN);
        }
        cluster.node(0).barriersBlocked = true;
        for (int i = 1; i <= 65; i++) {
            bridge.send(sequence("r" + i, "run", "0"));
        }
        assertEquals(
                "r65",
                bridge.expectError(Condition.RESOURCE_CONSTRAINT, TestCluster.DOMAIN)
                        .id());
    }
}
