package org.trestle.feature.federation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.federation.FederationTest.chat;
import static org.trestle.server.TestCluster.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.federation.FederatedNetwork.Site;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.ServerInternals;
import org.trestle.server.TestCluster;
import org.trestle.server.Wire;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.FrameCodec;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;

/** Tests that stanzas between two clusters arrive exactly once and in order when a node of either is lost or stopped. */
@Tag("slow")
final class FederationFailoverTest {
    private static final int MESSAGES = 600;
    private static final String ENABLE_ACKS = "<enable xmlns='urn:xmpp:sm:3'/>";
    private static final String REQUEST_ACK = "<r xmlns='urn:xmpp:sm:3'/>";
    private static final String LOCAL_PING = "<iq type='get' id='local' to='a.test'><ping xmlns='urn:xmpp:ping'/></iq>";
    private static final String REMOTE_PING =
            "<iq type='get' id='remote' to='b.test'><ping xmlns='urn:xmpp:ping'/></iq>";

    private FederatedNetwork network;
    private Site a;
    private Site b;

    @BeforeEach
    void start() throws Exception {
        network = new FederatedNetwork();
        a = network.site("a.test", 3);
        b = network.site("b.test", 3);
    }

    @AfterEach
    void stop() throws Exception {
        network.close();
    }

    private interface Fault {
        void apply() throws Exception;
    }

    /** Makes node 0 of a.test the owner of the link, which connects to node 0 of b.test. */
    private void connectFirstNodes(Wire recipient) throws Exception {
        try (Wire opener = a.client(0, "opener")) {
            opener.send(chat("bob@b.test/r", "open"));
            recipient.until("<body>open<");
        }
    }

    /** Applies the fault while messages are in flight, and expects each message once and in order. */
    private static void expectAll(Wire sender, IntFunction<String> message, Wire recipient, Fault fault)
            throws Exception {
        for (int i = 0; i <= MESSAGES; i++) {
            sender.send(message.apply(i));
            if (i == MESSAGES / 2) {
                recipient.until("<body>0<");
                fault.apply();
            }
        }
        for (int i = 1; i <= MESSAGES; i++) {
            assertEquals(Integer.toString(i), recipient.until("<body>(\\d+)<").group(1));
        }
    }

    private void expectAllChats(Fault fault) throws Exception {
        try (Wire alice = a.client(2, "alice");
                Wire bob = b.client(2, "bob")) {
            bob.send("<enable xmlns='urn:xmpp:sm:3' resume='true'/>").until("<enabled");
            connectFirstNodes(bob);
            a.cluster.node(2).keepsDeliveredFrames = true; // The real bus also returns frames that have just arrived.
            expectAll(alice, i -> chat("bob@b.test/r", i), bob, fault);
        }
    }

    @Test
    void theOwnerOfTheLinkIsLost() throws Exception {
        expectAllChats(() -> a.lose(0));
        assertEquals(1, a.counted("taken-over"));
        assertEquals(1, a.counted("resumed"));
    }

    @Test
    void subscribersLearnWhoHasLeftAndWhoLeavesLaterAfterTheLinkHasLostItsQueue() throws Exception {
        try (Wire alice = a.available(0, "alice");
                Wire carol = a.available(2, "carol");
                Wire bob = b.available(2, "bob")) {
            connectFirstNodes(bob);
            subscribe(bob, alice, "alice");
            subscribe(bob, carol, "carol");
            a.crash(1);
            a.lose(0);
            a.cluster.declareLost(a.cluster.node(1));
            bob.until("(?=.*from=.alice@a.test/r.[^>]*type=.unavailable)(?=.*from=.carol@a.test/r).*");
            assertEquals(0, a.counted("taken-over"));
            carol.abort();
            bob.until("from=.carol@a.test/r.[^>]*type=.unavailable");
        }
    }

    @Test
    void aRecipientOfDirectedPresenceLearnsOfADepartureAfterTheLinkHasLostItsQueue() throws Exception {
        try (Wire carol = a.client(2, "carol");
                Wire bob = b.available(2, "bob")) {
            connectFirstNodes(bob);
            carol.send("<presence to='bob@b.test/r'><status>joined</status></presence>");
            bob.until("joined");

            a.crash(1);
            a.lose(0);
            a.cluster.declareLost(a.cluster.node(1));
            TestCluster.awaitCondition(
                    "the repair has claimed the link",
                    () -> !a.status(2).links().isEmpty());
            carol.abort();

            String received =
                    bob.until("^.*from=.carol@a.test/r.[^>]*type=.unavailable").group();
            assertFalse(received.contains("presence-record"), received);
        }
    }

    @Test
    void remotePresenceThatANodeResendsLateIsFollowedByTheCurrentOne() throws Exception {
        try (Wire alice = a.available(0, "alice");
                Wire bob = b.available(2, "bob")) {
            subscribe(bob, alice, "alice");
            TestCluster.Node previous = b.cluster.node(1);
            String session = previous.directory().binding("bob@b.test", "r").session();
            Presence outdated = Presence.of(Presence.Type.UNAVAILABLE, Jid.of("alice@a.test/r"), Jid.of("bob@b.test"));
            Frame.RoutedStanza late = new Frame.RoutedStanza(RecipientSelectionMode.EACH, 0, session, "", 0, outdated);
            previous.holdUntilServing(FrameCodec.encode(ByteBufAllocator.DEFAULT, late));
            previous.lanes.get(0).execute(() -> previous.onReturned(previous.id));
            bob.until("type=.unavailable.*<presence from=.alice@a.test/r.");
        }
    }

    private static void subscribe(Wire bob, Wire publisher, String name) throws Exception {
        bob.send("<presence type='subscribe' to='" + name + "@a.test'/>");
        publisher.until("type=.subscribe.");
        publisher.send("<presence type='subscribed' to='bob@b.test'/>");
        bob.until("<presence from=." + name + "@a.test/r.");
    }

    @Test
    void theOwnerOfTheLinkIsStopped() throws Exception {
        expectAllChats(() -> await(a.servers.get(0).closeWithNode()));
        assertEquals(1, a.counted("taken-over"));
    }

    @Test
    void theReceivingNodeIsLost() throws Exception {
        expectAllChats(() -> b.lose(0));
        assertEquals(1, b.counted("resumed"));
    }

    @Test
    void anIdleStreamIsResumedAfterItsStandbyAndThenItsNodeAreLost() throws Exception {
        try (Wire alice = a.client(0, "alice");
                Wire bob = b.client(2, "bob")) {
            connectFirstNodes(bob);
            b.lose(1);
            b.status(0);
            b.cluster.settle();
            b.lose(0);

            alice.send(chat("bob@b.test/r", "after"));
            bob.until("<body>after<");
            assertEquals(1, b.counted("resumed"));
        }
    }

    /** Node 0 has the stanza in the link's queue, and node 1 has forwarded it. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aReturningNodeDoesNotRepeatAReplayedStanza(int node) throws Exception {
        TestCluster.Node returning = a.cluster.node(node);
        try (Wire alice = a.client(node, "alice");
                Wire bob = b.client(2, "bob");
                Wire moved =
                        Wire.authenticated(ServerInternals.clientAddress(a.servers.get(2)), "a.test", "alice", "")) {
            connectFirstNodes(bob);
            String id = alice.send("<enable xmlns='urn:xmpp:sm:3' resume='true'/>")
                    .until("<enabled[^>]* id=.([^'\"]+)")
                    .group(1);
            CompletableFuture<ByteBuf> inFlight = new CompletableFuture<>();
            returning.barriersBlocked = true;
            returning.dropsFrames = frame -> {
                boolean isDropped = FrameType.of(frame) == FrameType.FEDERATION;
                if (isDropped && frame.toString(StandardCharsets.ISO_8859_1).contains("abandoned")) {
                    inFlight.complete(Unpooled.copiedBuffer(frame));
                }
                return isDropped;
            };
            alice.send(chat("bob@b.test/r", "abandoned"));
            returning.keepUndelivered(a.cluster.node(1 - node).id, await(inFlight));
            a.lose(node);
            moved.send("<resume xmlns='urn:xmpp:sm:3' h='0' previd='" + id + "'/>");
            String answer = moved.until("<[^>]+>").group();
            assertTrue(answer.matches("<resumed.* h=.1.*"), answer);
            moved.send(chat("bob@b.test/r", "later"));
            assertEquals("abandoned", bob.until("<body>(\\w+)<").group(1));
            assertEquals("later", bob.until("<body>(\\w+)<").group(1));

            returning.dropsFrames = frame -> false;
            returning.barriersBlocked = false;
            returning.dead = false;
            a.cluster.log().cut(returning.id, false);
            returning.startNewEpoch();
            returning.returnsOnRequest = false;
            returning
                    .lanes
                    .get(0)
                    .submit(() -> returning.onReturned(a.cluster.node(1 - node).id))
                    .sync();
            TestCluster.awaitCondition("the port is open again", a.servers.get(node)::isReady);
            try (Wire carol = a.client(node, "carol")) {
                carol.send(chat("bob@b.test/r", "last"));
                assertEquals("last", bob.until("<body>(\\w+)<").group(1));
            }
        }
    }

    @Test
    void aStanzaForALostOwnerIsNotRepeatedAfterItsReplay() throws Exception {
        TestCluster.Node forwarding = a.cluster.node(1);
        try (Wire alice = a.client(1, "alice");
                Wire carol = a.client(1, "carol");
                Wire bob = b.client(2, "bob");
                Wire moved =
                        Wire.authenticated(ServerInternals.clientAddress(a.servers.get(2)), "a.test", "alice", "")) {
            connectFirstNodes(bob);
            String id = alice.send("<enable xmlns='urn:xmpp:sm:3' resume='true'/>")
                    .until("<enabled[^>]* id=.([^'\"]+)")
                    .group(1);
            CompletableFuture<Void> forwarded = new CompletableFuture<>();
            forwarding.dropsFrames = frame -> {
                if (frame.toString(StandardCharsets.ISO_8859_1).contains("abandoned")) {
                    forwarded.complete(null);
                }
                return FrameType.of(frame) == FrameType.FEDERATION;
            };
            alice.send(chat("bob@b.test/r", "abandoned"));
            await(forwarded);
            moved.send("<resume xmlns='urn:xmpp:sm:3' h='0' previd='" + id + "'/>")
                    .until("<resumed[^>]* h=.1");
            assertEquals("abandoned", bob.until("<body>(\\w+)<").group(1));

            a.crash(0);
            forwarding.dropsFrames = frame -> false;
            a.cluster.declareLost(a.cluster.node(0));

            carol.send(chat("bob@b.test/r", "last"));
            assertEquals("last", bob.until("<body>(\\w+)<").group(1));
        }
    }

    @Test
    void aNewOwnerIgnoresTheLateReplicationOfTheLostOne() throws Exception {
        TestCluster.Node owner = a.cluster.node(0);
        try (Wire alice = a.client(0, "alice");
                Wire carol = a.client(1, "carol");
                Wire bob = b.client(2, "bob")) {
            connectFirstNodes(bob);
            CompletableFuture<ByteBuf> inFlight = new CompletableFuture<>();
            owner.dropsFrames = frame -> {
                if (frame.toString(StandardCharsets.ISO_8859_1).contains("abandoned")) {
                    inFlight.complete(Unpooled.copiedBuffer(frame));
                }
                return inFlight.isDone();
            };
            alice.send(chat("bob@b.test/r", "abandoned"));
            await(inFlight);
            a.lose(0);
            carol.send(chat("bob@b.test/r", "later"));
            assertEquals("later", bob.until("<body>(\\w+)<").group(1));

            a.cluster.node(1).receiveFromLostNode(owner.id, inFlight.join().duplicate());
            a.cluster.node(2).receiveFromLostNode(owner.id, inFlight.join().duplicate());

            carol.send(chat("bob@b.test/r", "last"));
            assertEquals("last", bob.until("<body>(\\w+)<").group(1));
        }
    }

    private static String request(String user, String id) {
        return "<iq type='set' id='" + id + "' to='" + user + "@b.test/r'><act xmlns='urn:example'/></iq>";
    }

    @Test
    void aResentRequestNeverBothArrivesAndGetsADefiniteError() throws Exception {
        try (Wire alice = a.client(0, "alice");
                Wire bob = b.client(2, "bob")) {
            connectFirstNodes(bob);
            b.cluster.node(0).barriersBlocked = true;
            alice.send(request("bob", "arrived") + request("carol", "refused")).until("id=.refused.*?</iq>");
            bob.until("id=.arrived");
            bob.abort();
            TestCluster.awaitCondition(
                    "the session has ended",
                    () -> b.cluster.node(1).directory.bindings("bob@b.test").isEmpty());
            try (Wire carol = b.client(2, "carol")) {
                b.lose(0);
                alice.send(request("carol", "new"));

                assertEquals("new", carol.until("id=.(refused|new)").group(1));
                String error = alice.until("id=.arrived.*?</iq>").group();
                assertTrue(error.contains("may or may not have been delivered"), error);
            }
        }
    }

    @Test
    void aResumptionDoesNotAcknowledgeAStanzaThatIsStillInFlight() throws Exception {
        try (Wire alice = a.client(2, "alice");
                Wire bob = b.client(2, "bob")) {
            bob.send("<enable xmlns='urn:xmpp:sm:3' resume='true'/>").until("<enabled");
            connectFirstNodes(bob);
            TestCluster.Node receiving = b.cluster.node(0);
            AtomicBoolean isInFlight = new AtomicBoolean();
            receiving.barriersBlocked = true;
            receiving.dropsFrames = frame -> FrameCodec.isStanza(frame) && !isInFlight.getAndSet(true);
            alice.send(chat("bob@b.test/r", "in flight"));
            TestCluster.awaitCondition("the message is in flight", isInFlight::get);

            a.lose(0);
            alice.send(chat("bob@b.test/r", "later"));
            assertEquals("in flight", bob.until("<body>([^<]+)<").group(1));
            receiving.barriersBlocked = false;
        }
    }

    @Test
    void aFencedNodeLeavesTheStanzasBehindAFailedCommitToTheResumedStream() throws Exception {
        await(b.cluster.node(0).accounts.add("bob@b.test", "secret", false));
        NodeId receiving = b.cluster.node(0).id;
        try (Wire alice = a.client(0, "alice");
                Wire bob = b.available(2, "bob")) {
            connectFirstNodes(bob);
            b.cluster.log().stall(receiving);
            alice.send(chat("bob@b.test/r", "archived")
                    + "<message to='bob@b.test/r' type='headline'><body>direct</body></message>");
            TestCluster.awaitCondition(
                    "the direct message waits for the commit",
                    () -> b.counted("stanza-received") == 3 && b.cluster.log().held(receiving) > 0);

            network.refusals.set(Integer.MAX_VALUE);
            b.cluster.node(0).serve(false);
            b.status(0);
            b.cluster.log().failHeld(receiving);
            b.status(0);
            b.status(0);
            network.refusals.set(0);

            String received = bob.until("^.*<body>direct<").group();
            assertTrue(received.contains("<body>archived<"), received);
        }
    }

    @Test
    void aRemoteOccupantMissesNothingWhenTheOwnerOfTheRoomsLinkIsLost() throws Exception {
        String room = "team@conference.a.test";
        try (Wire alice = a.client(2, "alice");
                Wire bob = b.client(2, "bob")) {
            // The first stanza of the room service is an IQ result of node 0, which therefore owns the link.
            bob.send("<iq type='get' id='p' to='conference.a.test'><ping xmlns='urn:xmpp:ping'/></iq>")
                    .until("id=.p.");
            alice.send("<presence to='" + room + "/alice'/>").until("<subject");
            bob.send("<presence to='" + room + "/bob'/>").until("<subject");
            expectAll(
                    alice,
                    i -> "<message to='" + room + "' type='groupchat'><body>" + i + "</body></message>",
                    bob,
                    () -> a.lose(0));
            bob.send("<message to='" + room + "' type='groupchat'><body>still here</body></message>")
                    .until("<body>still here<");
        }
    }

    @Test
    void contactsLearnOfASessionThatWasLostTogetherWithTheOwner() throws Exception {
        try (Wire alice = a.client(0, "alice");
                Wire bob = b.client(2, "bob")) {
            alice.send("<presence to='bob@b.test/r'/>");
            bob.until("<presence from=.alice@a.test/r.");
            a.lose(0);
            bob.until("from=.alice@a.test/r.[^>]*type=.unavailable.");
        }
    }

    @Test
    void presenceForALostSessionDoesNotDisplaceTheStanzasThatTheStandbyHasBuffered() throws Exception {
        int count = 100; // This exceeds the window of the duplicate filter.
        try (Wire lost = a.client(0, "lost");
                Wire alice = a.client(1, "alice");
                Wire bob = b.client(2, "bob")) {
            lost.send("<presence to='bob@b.test/r'/>");
            bob.until("<presence from=.lost@a.test/r.");
            a.cluster.kill(a.cluster.node(0)); // The node must not report the end of its session itself.
            a.crash(0);
            // Presence is numbered by the sender's node, whereas a message keeps the number of its session.
            for (int i = 0; i < count; i++) {
                alice.send("<presence to='bob@b.test/r'><status>" + i + "</status></presence>");
            }
            alice.send(LOCAL_PING).until("id=.local.");
            a.cluster.declareLost(a.cluster.node(0));
            for (int i = 0; i < count; i++) {
                assertEquals(Integer.toString(i), bob.until("<status>(\\d+)<").group(1));
            }
        }
    }

    /** Opens a stream in each direction between the first nodes, and delivers a message that b.test does not acknowledge. */
    private void deliverWithoutAcknowledgement(Wire alice, Wire bob) throws Exception {
        b.cluster.node(0).barriersBlocked = true;
        alice.send(chat("bob@b.test/r", "first"));
        bob.until("<body>first<");
        bob.send(chat("alice@a.test/r", "back"));
        alice.until("<body>back<");
        assertEquals(2, network.connections.size());
        assertEquals(1, a.status(0).links().get(0).queuedStanzas());
    }

    @Test
    void aBrokenStreamIsResumedAfterAFailedAttemptAlthoughThePeersStreamIsAvailable() throws Exception {
        try (Wire alice = a.client(0, "alice");
                Wire bob = b.client(0, "bob")) {
            deliverWithoutAcknowledgement(alice, bob);
            network.refusals.set(b.ports.size());
            network.connections.get(0).close().sync();
            alice.send(chat("bob@b.test/r", "second"));
            assertEquals("second", bob.until("<body>(\\w+)<").group(1));
            assertEquals(1, a.counted("resumed"));
        }
    }

    @Test
    void thePeersStreamIsUsedIfABrokenStreamCannotBeResumed() throws Exception {
        try (Wire alice = a.client(0, "alice");
                Wire bob = b.client(0, "bob")) {
            deliverWithoutAcknowledgement(alice, bob);
            network.refusals.set(Integer.MAX_VALUE);
            network.connections.get(0).close().sync();
            alice.send(chat("bob@b.test/r", "second"));
            bob.until("<body>second<");
            assertEquals(0, a.counted("resumed"));
        }
    }

    @Test
    void aStanzaIsNotAcknowledgedWhileItsLinkHasNoOwner() throws Exception {
        try (Wire alice = a.client(1, "alice");
                Wire other = a.client(1, "other")) {
            alice.send(ENABLE_ACKS).until("<enabled");
            other.send(ENABLE_ACKS).until("<enabled");
            a.cluster.log().stall(a.cluster.node(1).id);
            alice.send(REMOTE_PING + REQUEST_ACK);
            // The acknowledgements of another client show that the node has had the time to send one.
            for (int i = 1; i <= 3; i++) {
                other.send(LOCAL_PING + REQUEST_ACK).until("<a [^>]*h=." + i);
            }
            String received = alice.send(LOCAL_PING).until("^.*id=.local.").group();
            a.cluster.log().release(a.cluster.node(1).id);
            assertFalse(received.matches("(?s).*<a [^>]*h=.1.*"), received);
            alice.until("(?=.*<a [^>]*h=.1)(?=.*id=.remote. type=.result)");
        }
    }

    @Test
    void aStoppingNodeWaitsForTheOwnerOfALink() throws Exception {
        try (Wire alice = a.client(1, "alice");
                Wire bob = b.client(2, "bob")) {
            a.cluster.log().stall(a.cluster.node(1).id);
            alice.send(chat("bob@b.test/r", "waiting") + LOCAL_PING).until("id=.local.");
            CompletionStage<Void> closed = a.federation(1).close();
            a.status(1);
            a.status(1);
            a.cluster.log().release(a.cluster.node(1).id);
            bob.until("<body>waiting<");
            await(closed);
            assertEquals(0, a.counted("stanza-bounced"));
        }
    }

    @Test
    void aStanzaThatWaitsForAnOwnerIsBouncedWhenFederationStops() throws Exception {
        try (Wire alice = a.client(1, "alice")) {
            alice.send(ENABLE_ACKS).until("<enabled");
            a.cluster.log().stall(a.cluster.node(1).id);
            alice.send(REMOTE_PING + REQUEST_ACK + LOCAL_PING).until("id=.local.");
            await(a.federation(1).close());
            a.cluster.log().release(a.cluster.node(1).id);
            assertEquals(1, a.counted("stanza-bounced"));
            alice.until("(?=.*<a [^>]*h=.1)(?=.*id=.remote. type=.error.*<remote-server-timeout)");
        }
    }
}
