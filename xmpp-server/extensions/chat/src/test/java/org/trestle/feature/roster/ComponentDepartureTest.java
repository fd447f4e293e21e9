package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.feature.support.PictureFixture;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.server.TestEventLoops;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.FrameCodec;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** A call bridge learns who has left, whichever of its connections had received their presence. */
@Tag("slow")
@Tag("selection")
final class ComponentDepartureTest extends PictureFixture {
    private static final Jid CALL = Jid.of("call@cb1.trestle.test/alice");
    private static final Presence JOIN = presence(Presence.Type.AVAILABLE, CALL, "in the call");
    private static final Presence LOGOUT = presence(Presence.Type.UNAVAILABLE, null, "gone home");

    private Peer bridge;

    @BeforeEach
    void connectBridge() throws Exception {
        bridge = cluster.node(2).component("cb1");
    }

    private void joinAndSubscribe() throws Exception {
        send(alice, JOIN);
        subscribe(bridge, bob);
        status(bob, "here");
        assertEquals(Set.of(alice.jid, bob.jid), available(bridge).keySet());
    }

    @Test
    void aBridgeOnANewNodeLearnsOfLaterDeparturesOnce() throws Exception {
        joinAndSubscribe();
        loseNode(2);
        bridge = cluster.addNode().component("cb1");
        alice.breakConnection();
        loseNode(1);
        assertEquals(Map.of(), available(bridge));
        pass(3);
        assertEquals(2, received(bridge, Presence.Type.UNAVAILABLE).size());
    }

    @Test
    void aBridgeLearnsWhoHasLeftWhileItWasAway() throws Exception {
        joinAndSubscribe();
        bridge.breakConnection();
        alice.closeStream();
        send(bob, LOGOUT);
        pass(45);
        bridge = cluster.addNode().component("cb1");
        pass(3);
        assertEquals(Map.of(), available(bridge));
    }

    @Test
    void aDepartureInABrokenSocketIsRepeatedUnlessItsSenderIsBack() throws Exception {
        joinAndSubscribe();
        send(alice, Presence.of(Presence.Type.UNAVAILABLE, null, CALL));
        bob.closeStream();
        status(cluster.node(1).client("bob", "b"), "here");
        bridge.breakConnection();
        bridge = cluster.node(0).component("cb1");
        pass(3);
        assertEquals(Set.of(bob.jid), available(bridge).keySet());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDepartureIsNotRepeatedAfterAJoinUnderAnotherNickname(boolean logsInAgain) throws Exception {
        Jid otherCall = Jid.of("other@cb1.trestle.test/bob");
        Peer user = cluster.node(1).client("bob", "c");
        send(user, presence(Presence.Type.AVAILABLE, CALL, "in the call"));
        send(user, presence(Presence.Type.AVAILABLE, otherCall, "in the call"));
        if (logsInAgain) {
            user.closeStream();
            user = cluster.node(1).client("bob", "c");
        } else {
            send(user, Presence.of(Presence.Type.UNAVAILABLE, null, CALL));
            send(user, Presence.of(Presence.Type.UNAVAILABLE, null, otherCall));
        }
        send(user, presence(Presence.Type.AVAILABLE, Jid.of(CALL.bare() + "/robert"), "back"));
        bridge.breakConnection();
        bridge = cluster.node(0).component("cb1");
        pass(3);
        assertEquals(
                List.of(otherCall),
                received(bridge, Presence.Type.UNAVAILABLE).stream()
                        .map(Presence::to)
                        .distinct()
                        .toList());
    }

    @ParameterizedTest
    @CsvSource({"1, alice", "1, other", "2, alice", "2, other"})
    void aNodeBehindTheLogRepeatsNoDepartureAfterANewJoin(int lagging, String nickname) throws Exception {
        send(alice, JOIN);
        send(alice, Presence.of(Presence.Type.UNAVAILABLE, null, CALL));
        bridge.breakConnection();
        bridge = cluster.node(2).component("cb1");
        cluster.log().cut(cluster.node(lagging).self(), true);
        send(alice, JOIN.withTo(Jid.of(CALL.bare() + "/" + nickname)));
        pass(3);
        assertEquals(List.of(), received(bridge, Presence.Type.UNAVAILABLE));
        assertEquals(Set.of(alice.jid), available(bridge).keySet());
    }

    @Test
    void aDepartureAfterAChangeOfTheNicknameIsRepeated() throws Exception {
        Jid renamed = Jid.of(CALL.bare() + "/other");
        send(alice, JOIN);
        send(alice, JOIN.withTo(renamed));
        send(alice, Presence.of(Presence.Type.UNAVAILABLE, null, renamed));
        reconnect(cluster.node(1));
        bridge.expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
    }

    @Test
    void aDepartureThatAnotherNodeRepeatsTooEarlyIsNotLost() throws Exception {
        send(alice, JOIN);
        cluster.log().lag(cluster.node(2).self(), true);
        alice.closeStream();
        pass(3);
        cluster.log().lag(cluster.node(2).self(), false);
        assertEquals(Map.of(), available(bridge));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNodeBehindTheLogDoesNotLoseTheLogoutOfANewSession(boolean isBack) throws Exception {
        subscribe(bridge, bob);
        status(bob, "here");
        pass(3); // A new connection gets the recent departures again, which would hide a loss.
        cluster.log().cut(cluster.node(2).self(), true);
        Peer successor = cluster.node(0).client("bob", "b");
        status(successor, "again");
        int beforeLogout = cluster.log().size();
        send(successor, LOGOUT);
        if (isBack) {
            status(successor, "back");
        }
        // The loop gets the predecessor's departure while the directory lists the new session as available.
        CompletableFuture<Void> applied = new CompletableFuture<>();
        TestEventLoops.block(bridge.loop, applied);
        cluster.log().applyUpTo(cluster.node(2).self(), beforeLogout);
        applied.complete(null);
        cluster.settle();
        cluster.log().cut(cluster.node(2).self(), false);
        pass(3);
        assertEquals(isBack ? Set.of(bob.jid) : Set.of(), available(bridge).keySet());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestartedNodeRepeatsUnavailablePresenceUnlessItsSenderIsBack(boolean isBack) throws Exception {
        Presence leave = Presence.of(Presence.Type.UNAVAILABLE, alice.jid, CALL);
        Frame.RoutedStanza saved = new Frame.RoutedStanza(
                RecipientSelectionMode.ONLY, 0, "connection", alice.endpoint().id(), 2, leave);
        alice.closeStream();
        if (isBack) {
            send(cluster.node(1).client("alice", "a"), JOIN);
        }

        TestCluster.Node restarted = cluster.node(0);
        restarted.holdUntilServing(FrameCodec.encode(ByteBufAllocator.DEFAULT, new Frame.Tracked(1, 1, saved)));
        cluster.settle();
        restarted.lanes.get(0).execute(() -> restarted.onReturned(restarted.id));

        assertEquals(isBack ? 0 : 1, received(bridge, Presence.Type.UNAVAILABLE).size());
    }

    @Test
    void anEarlierDepartureDoesNotStandForALaterOne() throws Exception {
        send(alice, JOIN);
        alice.closeStream();
        assertEquals(1, received(bridge, Presence.Type.UNAVAILABLE).size());
        Peer again = cluster.node(0).client("alice", "a");
        // The bridge's node does not see the second join, as if that had used another connection.
        cluster.node(0).dropsFrames = frame -> true;
        send(again, JOIN);
        again.closeStream();
        assertEquals(2, received(bridge, Presence.Type.UNAVAILABLE).size());
    }

    @Test
    void aJoinWaitsUntilTheClusterKnowsOfItAndKeepsItsOrder() throws Exception {
        cluster.log().stall(cluster.node(0).self());
        alice.send(JOIN).chat(CALL, "hello");
        assertEquals(List.of(), received(bridge));
        cluster.log().release(cluster.node(0).self());
        bridge.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        bridge.expectMessage("hello");
        int entries = cluster.log().size();
        send(alice, JOIN);
        assertEquals(entries, cluster.log().size(), "an update of the presence needs no commit");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theTextOfALogoutReachesBridgesAndContactsOnce(boolean isBridgeLoopBusy) throws Exception {
        subscribe(bob, alice);
        status(bob, "here");
        status(alice, "here");
        send(alice, JOIN);
        CompletableFuture<Void> sessionEnded = new CompletableFuture<>();
        if (isBridgeLoopBusy) {
            TestEventLoops.block(bridge.loop, sessionEnded);
        }
        try {
            cluster.log().stall(cluster.node(0).self());
            alice.send(LOGOUT).closeStream();
            cluster.log().release(cluster.node(0).self());
            TestCluster.awaitCondition(
                    "the session has ended",
                    () -> cluster.node(2).directory.binding("alice@trestle.test", "a") == null);
        } finally {
            sessionEnded.complete(null);
        }
        for (Peer peer : List.of(bridge, bob)) {
            assertEquals(
                    List.of("gone home"),
                    received(peer, Presence.Type.UNAVAILABLE).stream()
                            .map(PictureFixture::statusOf)
                            .toList());
        }
    }

    @Test
    void aReplayedJoinAfterAnAcknowledgedLogoutIsADuplicate() throws Exception {
        String id = enabled(alice);
        send(alice, JOIN);
        send(alice, LOGOUT);
        pass(2);
        TestCluster.await(alice.safe());
        cluster.node(0).barriersBlocked = true;
        send(alice, JOIN);
        loseNode(0);
        resumed(alice, 1, id, received(alice).size(), 3);
        assertEquals(2, received(bridge, Presence.Type.AVAILABLE).size());
    }

    @Test
    void aReplayedLogoutDoesNotUndoALaterJoin() throws Exception {
        String id = enabled(alice);
        send(alice, JOIN);
        pass(2);
        TestCluster.await(alice.safe());
        cluster.node(0).barriersBlocked = true;
        send(alice, LOGOUT);
        send(alice, JOIN);
        loseNode(0);
        CompletableFuture<ResumeResult> resumption = alice.resuming(
                cluster.node(1),
                new Peer(cluster.loop(), alice.jid.bare()),
                id,
                received(alice).size());
        cluster.settle();
        cluster.node(1).onReturned(cluster.node(0).id); // The broadcasts went to the lost node too.
        assertEquals(3, ((ResumeResult.Resumed) TestCluster.await(resumption)).handled());
        assertEquals(List.of("in the call"), List.copyOf(available(bridge).values()));
    }

    @Test
    void aReplayedJoinDoesNotUndoADepartureThatOnlyTheNewConnectionHasReceived() throws Exception {
        Presence leave = Presence.of(Presence.Type.UNAVAILABLE, null, CALL);
        String id = enabled(alice);
        cluster.node(0).barriersBlocked = true;
        send(alice, JOIN);
        awaitAvailable(bridge, Map.of(alice.jid, "in the call"));
        pass(1);
        bridge.breakConnection();
        bridge = cluster.node(1).component("cb1");
        pass(3);
        send(alice, leave);
        awaitAvailable(bridge, Map.of());
        loseNode(0);
        alice = resumed(alice, 1, id, 0, 2);
        alice.chat(CALL, "last");
        bridge.expectMessage("last");
    }

    @Test
    void aDepartureIsRepeatedForAsLongAsItsConnectionCanBeDeadUnnoticed() throws Exception {
        send(alice, JOIN);
        awaitAvailable(bridge, Map.of(alice.jid, "in the call"));
        alice.closeStream();
        bridge.expectPresence(Presence.Type.UNAVAILABLE, alice.jid); // The picture does not get this one.
        pass(150);
        reconnect(cluster.node(0));
        awaitAvailable(bridge, Map.of());
    }

    private void reconnect(TestCluster.Node node) throws Exception {
        bridge.breakConnection();
        bridge = node.component("cb1");
        pass(3);
    }

    @Test
    void aBridgeLearnsWhichAddressesOfAnotherComponentHaveLeft() throws Exception {
        TestCluster.await(cluster.node(0).callBridges.setGracePeriod("cb2", Duration.ofSeconds(5)));
        Peer other = cluster.node(0).component("cb2");
        Jid leaver = Jid.of("leaver@cb2.trestle.test");
        Jid returner = Jid.of("returner@cb2.trestle.test/r");
        Presence leave = Presence.of(Presence.Type.UNAVAILABLE, null, CALL);
        other.send(JOIN.withFrom(returner))
                .send(leave.withFrom(returner))
                .send(JOIN.withFrom(returner))
                .send(JOIN.withFrom(leaver));
        awaitAvailable(bridge, Map.of(leaver, "in the call", returner, "in the call"));
        bridge.breakConnection();
        pass(45);
        send(other, leave.withFrom(leaver));
        pass(45);
        bridge = cluster.addNode().component("cb1");
        pass(3);
        awaitAvailable(bridge, Map.of(returner, "in the call"));
        loseNode(0);
        pass(11); // The other component's grace period ends.
        awaitAvailable(bridge, Map.of());
    }

    @Test
    void aBridgeOnANewNodeLearnsOfTheDeparturesFromMoreAddressesThanTheDirectoryLists() throws Exception {
        List<Jid> calls = IntStream.range(0, 1_000)
                .mapToObj(i -> Jid.of(i + "@cb1.trestle.test/" + "x".repeat(40)))
                .toList();
        for (Jid call : calls) {
            alice.send(JOIN.withTo(call));
            assertEquals(call, bridge.expect().to());
        }
        pass(1);
        loseNode(2);
        bridge = cluster.addNode().component("cb1");
        pass(3);
        received(bridge);
        loseNode(0);
        Set<Jid> remaining = new HashSet<>(calls);
        while (!remaining.isEmpty()) {
            Presence next = (Presence) bridge.expect();
            assertEquals(Presence.Type.UNAVAILABLE, next.type());
            remaining.remove(next.to());
        }
    }

    @Test
    void aJoinBeyondTheSendersAllowanceIsTrackedWithoutACommit() throws Exception {
        KeyedRateLimiter allowances =
                cluster.node(0).internals().features().requestCosts().allowances();
        allowances.charge(alice.endpoint().principal(), allowances.limit().burst());
        int entries = cluster.log().size();
        alice.send(JOIN);
        awaitAvailable(bridge, Map.of(alice.jid, "in the call"));
        assertEquals(entries, cluster.log().size());
        reconnect(cluster.node(1));
        assertEquals(Set.of(alice.jid), available(bridge).keySet());
        loseNode(0);
        awaitAvailable(bridge, Map.of());
    }

    @Test
    void aBroadcastThatTheSendersPreviousNodePassesOnLateIsFollowedByTheCurrentOne() throws Exception {
        subscribe(bridge, bob);
        status(bob, "current");
        awaitAvailable(bridge, Map.of(bob.jid, "current"));
        Presence late =
                presence(Presence.Type.AVAILABLE, bridge.jid, "outdated").withFrom(bob.jid);
        bob.endpoint().runLater(() -> cluster.node(0).internals().router().route(late, bob.endpoint()));
        awaitAvailable(bridge, Map.of(bob.jid, "outdated"));
        cluster.settle();
        pass(2);
        awaitAvailable(bridge, Map.of(bob.jid, "current"));
    }

    @Test
    void aSubscribersProbeDoesNotRevealAnUnavailableSession() throws Exception {
        Peer subscriber = cluster.node(2).component("cb2");
        subscribe(subscriber, alice);
        status(alice, "here");
        Presence probe = Presence.of(Presence.Type.PROBE, null, alice.jid);
        received(subscriber).clear();
        send(subscriber, probe);
        awaitAvailable(subscriber, Map.of(alice.jid, "here"));
        send(alice, Presence.of(Presence.Type.UNAVAILABLE, null, null));
        awaitAvailable(subscriber, Map.of());
        received(subscriber).clear();

        send(subscriber, probe);

        assertEquals(List.of(), received(subscriber));
    }

    @Test
    void aJoinThatHasWaitedUntilItsSessionWasReplacedIsDiscarded() throws Exception {
        cluster.log().stall(cluster.node(0).id);
        alice.send(JOIN).chat(bridge.jid, "last");
        TestCluster.awaitCondition("the join is submitted", () -> cluster.log().held(cluster.node(0).id) > 0);
        cluster.settle();
        cluster.node(1).client("alice", "a");
        alice.ended();

        cluster.log().release(cluster.node(0).id);

        bridge.expectMessage("last");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNodeThatWasPausedAnnouncesADepartureOnlyIfItStillServes(boolean stillServes) throws Exception {
        send(alice, JOIN);
        TestCluster.Node paused = cluster.node(2);
        paused.leaseDecision = new CompletableFuture<>();
        loseNode(0);
        assertEquals(Set.of(alice.jid), available(bridge).keySet());

        paused.serving = stillServes;
        paused.leaseDecision.complete(null);

        assertEquals(
                stillServes ? Set.of() : Set.of(alice.jid), available(bridge).keySet());
    }

    @Test
    void aSkippedDepartureConfirmsNothingOnAStreamThatHasEndedUnnoticed() throws Exception {
        Endpoint connection = bridge.endpoint();
        AtomicInteger receipts = new AtomicInteger();
        Envelope departure = new Envelope(LOGOUT, null, 0).withReceipt(receipts::incrementAndGet);

        connection
                .loop()
                .submit(() -> {
                    connection.recordSkipped(departure);
                    connection.stream().drop(); // As during the handshake, the endpoint is not notified.
                    connection.recordSkipped(departure);
                })
                .sync();

        assertEquals(1, receipts.get(), "a second receipt would cover the stanzas that the stream has refused");
    }
}
