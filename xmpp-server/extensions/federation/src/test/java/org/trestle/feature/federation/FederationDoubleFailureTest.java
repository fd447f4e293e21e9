package org.trestle.feature.federation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.trestle.feature.federation.FederationTest.chat;
import static org.trestle.server.TestCluster.awaitCondition;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.feature.federation.FederatedNetwork.Site;
import org.trestle.server.TestCluster;
import org.trestle.server.Wire;
import org.trestle.xmpp.route.bus.FrameType;

/**
 * Tests that acknowledged stanzas for another server survive a second fault during the failover of their link. Node 0
 * owns the link. The other server is unreachable until the faults are over.
 */
@Tag("slow")
final class FederationDoubleFailureTest {
    private static final int MESSAGES = 20;
    private static final int APPEND_FRAME = 4;
    private static final int TRIM_FRAME = 5;
    private static final int DROP_FRAME = 7;
    private static final String REQUEST_ACK = "<r xmlns='urn:xmpp:sm:3'/>";
    private static final String PING = "<iq type='get' id='local' to='a.test'><ping xmlns='urn:xmpp:ping'/></iq>";

    private FederatedNetwork network;
    private Site a;
    private int bystander;
    private Wire alice;
    private Wire bob;

    /** Queues message 0 on node 0, and connects the sender of the further messages to a node without a replica. */
    private void start(int nodes) throws Exception {
        network = new FederatedNetwork();
        a = network.site("a.test", nodes);
        bob = network.site("b.test", 1).client(0, "bob");
        network.refusals.set(Integer.MAX_VALUE);
        awaitCondition(
                "every node has its standbys",
                () -> a.cluster.nodes.stream()
                        .allMatch(node -> node.standbys.majority().size() == nodes / 2));
        try (Wire opener = a.client(0, "opener")) {
            opener.send(chat("bob@b.test/r", 0));
            awaitCondition("node 0 has queued the message", () -> queuedOn(0) == 1);
        }
        bystander = 1;
        while (bystander == standbyOf(0, 0) || bystander == standbyOf(0, nodes / 2 - 1)) {
            bystander++;
        }
        alice = a.client(bystander, "alice");
        alice.send("<enable xmlns='urn:xmpp:sm:3'/>").until("<enabled");
    }

    @AfterEach
    void stop() throws Exception {
        Wire.closeAll();
        network.close();
    }

    @Test
    void aSubscriptionIsNotAcknowledgedWhileItsLinkHasNoOwner() throws Exception {
        start(3);
        network.site("c.test", 1);
        NodeId node = a.cluster.node(bystander).id;
        a.cluster.log().stall(node);
        alice.send("<presence type='subscribe' to='carol@c.test'/>");
        awaitCondition("the roster is committed", () -> {
            if (a.cluster.log().held(node) > 0) {
                a.cluster.log().releaseFirst(node);
            }
            return a.cluster.node(bystander).tables.get("of-account.rosters", "alice@a.test") != null;
        });

        assertEquals("0", alice.send(REQUEST_ACK).until("<a [^>]*h=.(\\d+)").group(1));
        a.cluster.log().release(node);
        alice.until("<a [^>]*h=.1");
    }

    private int queuedOn(int node) throws Exception {
        return a.status(node).links().stream()
                .mapToInt(link -> link.queuedStanzas())
                .sum();
    }

    private void send() throws Exception {
        for (int i = 1; i <= MESSAGES; i++) {
            alice.send(chat("bob@b.test/r", i));
        }
        alice.send(REQUEST_ACK);
    }

    private void sendAndAwaitAcknowledgement() throws Exception {
        send();
        alice.until("<a [^>]*h=." + MESSAGES);
    }

    private void expectAllOnceAndInOrder() throws Exception {
        network.refusals.set(0);
        alice.send(chat("bob@b.test/r", MESSAGES + 1));
        for (int i = 0; i <= MESSAGES + 1; i++) {
            assertEquals(Integer.toString(i), bob.until("<body>(\\d+)<").group(1));
        }
    }

    private static boolean isAppend(ByteBuf frame) {
        return FrameType.of(frame) == FrameType.FEDERATION && frame.getByte(frame.readerIndex() + 1) == APPEND_FRAME;
    }

    private static boolean isDrop(ByteBuf frame) {
        return FrameType.of(frame) == FrameType.FEDERATION && frame.getByte(frame.readerIndex() + 1) == DROP_FRAME;
    }

    /** Drops the stanzas that a node replicates from now on, and returns their counter. */
    private AtomicInteger dropReplicatedStanzas(int node) {
        AtomicInteger dropped = new AtomicInteger();
        a.cluster.node(node).dropsFrames = frame -> isAppend(frame) && dropped.incrementAndGet() > 0;
        return dropped;
    }

    private int standbyOf(int node, int position) {
        NodeId id = a.cluster.node(node).standbys.majority().get(position).node();
        return a.cluster.nodes.stream().map(each -> each.id).toList().indexOf(id);
    }

    @Test
    void aStandbyThatHasLostItsReplicaGetsItAgain() throws Exception {
        start(3);
        AtomicInteger trims = new AtomicInteger();
        a.cluster.node(0).dropsFrames = frame -> {
            int kind = frame.readerIndex() + 1;
            if (FrameType.of(frame) == FrameType.FEDERATION
                    && frame.getByte(kind) == TRIM_FRAME
                    && trims.getAndIncrement() == 0) {
                frame.setByte(kind, DROP_FRAME); // The owner does not know that the standby deletes the replica.
            }
            return false;
        };
        for (int i = 1; i <= MESSAGES; i++) {
            alice.send(chat("bob@b.test/r", i) + REQUEST_ACK).until("<a [^>]*h=." + i);
        }
        a.lose(0);
        expectAllOnceAndInOrder();
    }

    @Test
    void aFormerStandbyThatWasLostLeavesTheLinkToItsSuccessor() throws Exception {
        start(3);
        TestCluster.Node former = a.cluster.node(standbyOf(0, 0));
        TestCluster.Node successor = a.cluster.node(bystander);
        a.cluster.settle();
        a.cluster.node(0).dropsFrames = FederationDoubleFailureTest::isDrop;
        a.cluster.declareLost(former);
        awaitCondition("the owner has another standby", () -> standbyOf(0, 0) == bystander);
        sendAndAwaitAcknowledgement();
        former.startNewEpoch();
        AtomicInteger polls = new AtomicInteger();
        successor.answers.computeIfPresent(
                "federation-takeover",
                (subject, handler) ->
                        request -> handler.apply(request).whenComplete((reply, failure) -> polls.incrementAndGet()));

        a.cluster.log().lag(successor.id, true);
        a.lose(0);
        awaitCondition("the former standby has asked for the link", () -> polls.get() > 0);
        a.cluster.log().lag(successor.id, false);
        expectAllOnceAndInOrder();
    }

    @Test
    void aReturningOwnerResendsWhatAFormerStandbyLacksAlthoughItsSenderHasLeft() throws Exception {
        start(3);
        int formerNumber = standbyOf(0, 0);
        TestCluster.Node owner = a.cluster.node(0);
        TestCluster.Node former = a.cluster.node(formerNumber);
        TestCluster.Node successor = a.cluster.node(bystander);
        a.cluster.settle();
        owner.dropsFrames = FederationDoubleFailureTest::isDrop;
        a.cluster.declareLost(former);
        awaitCondition("the owner has another standby", () -> standbyOf(0, 0) == bystander);
        alice = a.client(0, "carol");
        alice.send("<enable xmlns='urn:xmpp:sm:3' resume='true'/>").until("<enabled");
        sendAndAwaitAcknowledgement();

        // The current standby hangs, so the former one takes the link over with its outdated replica.
        a.cluster.log().lag(owner.id, true);
        former.startNewEpoch();
        a.cluster.log().lag(successor.id, true);
        successor.answers.put("federation-takeover", request -> CompletableFuture.completedFuture(new byte[] {0}));
        successor.cutOff = true;
        a.lose(0);
        awaitCondition("the former standby has taken the link over", () -> queuedOn(formerNumber) == 1);
        owner.dead = false;
        a.cluster.log().cut(owner.id, false);
        a.cluster.log().lag(owner.id, false);
        owner.startNewEpoch();

        awaitCondition("the former owner has resent its queue", () -> queuedOn(formerNumber) == MESSAGES + 1);
    }

    @Test
    void theOwnerAndItsStandbyAreLostTogether() throws Exception {
        start(5);
        sendAndAwaitAcknowledgement();
        int standby = standbyOf(0, 0);
        a.crash(standby);
        a.lose(0);
        a.cluster.declareLost(a.cluster.node(standby));
        expectAllOnceAndInOrder();
    }

    @Test
    void theNewOwnerIsLostWhileItReplicatesTheQueue() throws Exception {
        start(5);
        sendAndAwaitAcknowledgement();
        int first = standbyOf(0, 0);
        TestCluster.Node second = a.cluster.node(standbyOf(0, 1));
        dropReplicatedStanzas(first);
        a.cluster.log().stall(second.id);
        a.lose(0);
        awaitCondition("the first standby has taken the link over", () -> queuedOn(first) == MESSAGES + 1);
        a.cluster.log().release(second.id);
        a.lose(first);
        expectAllOnceAndInOrder();
    }

    @Test
    void theOwnerIsLostWhileItResendsTheQueue() throws Exception {
        start(3);
        sendAndAwaitAcknowledgement();
        AtomicInteger dropped = dropReplicatedStanzas(0);
        a.cluster.node(0).serve(false);
        a.cluster.node(0).serve(true);
        awaitCondition("the owner has begun to resend the queue", () -> dropped.get() > 0);
        a.lose(0);
        expectAllOnceAndInOrder();
    }

    @Test
    void aNodeWithoutAReplicaLeavesTheLinkToAStandbyThatIsLate() throws Exception {
        start(3);
        sendAndAwaitAcknowledgement();
        TestCluster.Node standby = a.cluster.node(standbyOf(0, 0));
        AtomicInteger polls = new AtomicInteger();
        standby.answers.computeIfPresent(
                "federation-takeover",
                (subject, handler) ->
                        request -> handler.apply(request).whenComplete((reply, failure) -> polls.incrementAndGet()));
        a.cluster.log().stall(standby.id);
        standby.cutOff = true; // The other node must submit the declaration, because the standby cannot.
        a.lose(0);
        standby.cutOff = false;
        alice.send("<iq type='get' id='wanted' to='b.test'><ping xmlns='urn:xmpp:ping'/></iq>");
        awaitCondition("the sender's node has asked twice for the link", () -> polls.get() > 1);
        a.cluster.log().release(standby.id);
        expectAllOnceAndInOrder();
    }

    @Test
    void aRunningOwnerCompletesTheOutdatedReplicaWithWhichAStandbyHasTakenOver() throws Exception {
        start(3);
        AtomicInteger dropped = dropReplicatedStanzas(0);
        sendAndAwaitAcknowledgement();
        assertEquals(MESSAGES, dropped.get());
        // Make the standby claim the link, as it does for a lost owner that has meanwhile returned.
        TestCluster.Node standby = a.cluster.node(standbyOf(0, 0));
        standby.answers.get("federation-takeover").apply(takeoverPoll(standby));
        awaitCondition("the former owner has resent its queue", () -> queuedOn(standbyOf(0, 0)) == MESSAGES + 1);
        expectAllOnceAndInOrder();
    }

    @Test
    void aNewOwnerWithoutAReplicaDropsWhatBothTheFormerOwnerAndTheSendersNodeResend() throws Exception {
        start(3);
        TestCluster.Node owner = a.cluster.node(0);
        Wire other = a.client(bystander, "other");
        owner.standbyAcksBlocked = true;
        send();
        awaitCondition("the owner has the messages", () -> queuedOn(0) == MESSAGES + 1);

        // The owner is unreachable for a while, and its standby neither claims the link nor objects to another claim.
        TestCluster.Node standby = a.cluster.node(standbyOf(0, 0));
        a.cluster.log().stall(standby.id);
        standby.answers.put("federation-takeover", request -> CompletableFuture.completedFuture(new byte[] {0}));
        a.cluster.log().lag(owner.id, true);
        owner.dead = true;
        awaitCondition("the sender's node has taken the link over", () -> {
            other.send("<iq type='result' id='wanted' to='b.test'/>"); // A node claims a link only for a new stanza.
            return queuedOn(bystander) > MESSAGES;
        });
        owner.dead = false;
        a.cluster.log().lag(owner.id, false);

        awaitCondition("the former owner has resent its queue", () -> a.counted("duplicate-dropped") == MESSAGES);
        a.cluster.log().release(standby.id);
        network.refusals.set(0);
        alice.send(chat("bob@b.test/r", MESSAGES + 1));
        for (int i = 1; i <= MESSAGES; i++) {
            assertEquals(Integer.toString(i), bob.until("<body>(\\d+)<").group(1));
        }
        assertEquals("0", bob.until("<body>(\\d+)<").group(1)); // Only the former owner had this one.
        assertEquals(Integer.toString(MESSAGES + 1), bob.until("<body>(\\d+)<").group(1));
    }

    @Test
    void stanzasInFlightToTheFormerOwnerGoFirst() throws Exception {
        start(3);
        a.cluster.node(0).jammed(true);
        send();
        alice.send(PING).until("id=.local.");
        a.status(bystander); // The node has forwarded the messages when it answers.

        TestCluster.Node standby = a.cluster.node(standbyOf(0, 0));
        standby.answers.get("federation-takeover").apply(takeoverPoll(standby));
        awaitCondition("the new owner has the messages", () -> queuedOn(standbyOf(0, 0)) == MESSAGES + 1);
        a.cluster.node(0).jammed(false);

        expectAllOnceAndInOrder();
    }

    /** Returns the request of a node that has no replica and intends to take the link over. */
    private static byte[] takeoverPoll(TestCluster.Node node) {
        Row link = node.tables.rows("federation-links").get(0);
        byte[] key = link.key().getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(Long.BYTES + 1 + key.length)
                .putLong(link.version())
                .put((byte) 0)
                .put(key)
                .array();
    }

    @Test
    void aForwardedStanzaIsNotAcknowledgedBeforeTheOwnersStandbyHasIt() throws Exception {
        start(3);
        a.cluster.node(0).standbyAcksBlocked = true;
        dropReplicatedStanzas(0);
        send();
        awaitCondition("the owner has the messages", () -> queuedOn(0) == MESSAGES + 1);
        String received = alice.send(PING).until("^.*id=.local.").group();
        assertFalse(received.matches("(?s).*<a [^>]*h=.[1-9].*"), received);
        a.lose(0);
        alice.until("<a [^>]*h=." + MESSAGES);
        expectAllOnceAndInOrder();
    }

    @Test
    void anOwnerThatStopsWithoutALeaseKeepsItsStanzasInsteadOfReturningThem() throws Exception {
        start(3);
        sendAndAwaitAcknowledgement();
        a.lose(0);

        TestCluster.await(a.servers.get(0).closeWithNode());

        assertEquals(0, a.counted("stanza-bounced"));
        expectAllOnceAndInOrder();
    }
}
