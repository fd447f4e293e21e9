package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.groups.Group;
import org.trestle.feature.groups.GroupStore;
import org.trestle.feature.support.PictureFixture;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.RoomClients;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.session.ClientSession;

/** A session learns what has happened to its contacts while it had no node. */
@Tag("slow")
@Tag("selection")
final class MissedContactChangesTest extends PictureFixture {
    private String id;

    @BeforeEach
    void goOnline() throws Exception {
        id = enabled(alice);
        requestRoster(alice);
        status(alice, "here");
        status(bob, "here");
    }

    private void resumeAlice(boolean onNewNode) throws Exception {
        cluster.settle();
        alice = resume(alice, id, onNewNode ? cluster.addNode() : cluster.node(2));
    }

    private Group shareRosters() throws Exception {
        GroupStore groups = new GroupStore(cluster.node(1));
        Group group = TestCluster.await(groups.add("Staff", "", true));
        TestCluster.await(groups.addMembers(group, List.of("alice@trestle.test", "bob@trestle.test")));
        assertEquals(Set.of(bob.jid.bare()), roster(alice));
        assertEquals(Map.of(bob.jid, "here"), available(alice));
        return group;
    }

    @ParameterizedTest(name = "{0} leaves; on a new node: {1}")
    @CsvSource({"alice, false", "bob, false", "bob, true"})
    void aFormerMemberOfAGroupIsRemoved(String leaver, boolean onNewNode) throws Exception {
        Group group = shareRosters();
        loseNode(0);
        TestCluster.await(new GroupStore(cluster.node(1)).removeMembers(group, List.of(leaver + "@trestle.test")));
        resumeAlice(onNewNode);
        assertEquals(Set.of(), roster(alice));
        assertEquals(Map.of(), available(alice));
    }

    @ParameterizedTest(name = "on a new node: {0}")
    @ValueSource(booleans = {false, true})
    void aCancelledSubscriptionEndsThePresenceAndARequestArrives(boolean onNewNode) throws Exception {
        subscribe(alice, bob);
        assertEquals(Map.of(bob.jid, "here"), available(alice));
        loseNode(0);
        send(bob, Presence.of(Presence.Type.UNSUBSCRIBED, null, alice.jid.bare()));
        send(cluster.node(1).client("carol", "c"), Presence.of(Presence.Type.SUBSCRIBE, null, alice.jid.bare()));
        resumeAlice(onNewNode);
        assertEquals(Map.of(), available(alice));
        assertEquals(1, received(alice, Presence.Type.SUBSCRIBE).size());
    }

    @ParameterizedTest(name = "stays connected: {0}; on a new node: {1}")
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    void aFormerContactThatOnlyTheLostNodeHadCachedIsShownAsGone(boolean staysConnected, boolean onNewNode)
            throws Exception {
        pass(61); // A node that has just started records every departure.
        Group group = shareRosters();
        loseNode(0);
        TestCluster.await(new GroupStore(cluster.node(1)).removeMembers(group, List.of("bob@trestle.test")));
        cluster.node(1).dropsFrames = frame -> true;
        if (staysConnected) {
            send(bob, presence(Presence.Type.UNAVAILABLE, null, "gone"));
        } else {
            bob.closeStream();
        }
        cluster.settle();
        cluster.node(1).dropsFrames = frame -> false;
        resumeAlice(onNewNode);
        awaitAvailable(alice, Map.of());
    }

    @Test
    void aNewNodeReportsADepartureFromBeforeItsStart() throws Exception {
        shareRosters();
        loseNode(0);
        bob.closeStream();
        resumeAlice(true);
        assertEquals(Map.of(), available(alice));
    }

    @Test
    void theSenderOfDirectedPresenceIsRememberedThroughTwoMoves() throws Exception {
        send(bob, presence(Presence.Type.AVAILABLE, alice.jid, "directed"));
        resumeAlice(false);
        assertEquals(Map.of(bob.jid, "directed"), available(alice));
        loseNode(2);
        alice = resume(alice, id, cluster.node(0));
        bob.closeStream();
        assertEquals(Map.of(), available(alice));
    }

    @Test
    void aBlockedContactIsOfflineUntilItIsUnblocked() throws Exception {
        shareRosters();
        changeBlockList("block");
        status(bob, "changed");
        assertEquals(Map.of(), available(alice));
        changeBlockList("unblock");
        assertEquals(Map.of(bob.jid, "changed"), available(alice));
    }

    private void changeBlockList(String verb) throws Exception {
        Element item = Element.of("item", "urn:xmpp:blocking")
                .attribute("jid", "bob@trestle.test")
                .build();
        send(
                alice,
                Iq.of(
                        Iq.Type.SET,
                        null,
                        null,
                        verb,
                        Element.of(verb, item.namespace()).child(item).build()));
    }

    @Test
    void reroutedPresenceOfAnotherServersUserStaysInEffect() throws Exception {
        Jid rita = Jid.of("rita@remote.test/r");
        cluster.loop()
                .execute(() -> cluster.node(1)
                        .internals()
                        .router()
                        .route(
                                presence(Presence.Type.AVAILABLE, alice.jid, "abroad")
                                        .withFrom(rita),
                                null));
        pass(2);
        assertEquals(Map.of(rita, "abroad"), available(alice));
    }

    @ParameterizedTest
    @EnumSource(names = {"AVAILABLE", "UNAVAILABLE"})
    void aLateCopyOfABroadcastIsCorrected(Presence.Type type) throws Exception {
        shareRosters();
        Presence late = presence(type, alice.jid.bare(), "outdated").withFrom(bob.jid);
        bob.endpoint().runLater(() -> cluster.node(1).internals().router().route(late, bob.endpoint()));
        assertEquals(Map.of(bob.jid, "here"), available(alice));
    }

    @Test
    void presenceThatThePreviousNodeWasStillRequestingArrives() throws Exception {
        Peer carol = cluster.node(2).client("carol", "c");
        subscribe(carol, bob);
        status(carol, "here");
        pass(35);
        cluster.node(1).dropsFrames = frame -> true;
        subscribe(alice, bob);
        assertEquals(Map.of(), available(alice));
        resumeAlice(false);
        assertEquals(Map.of(bob.jid, "here"), available(alice));
    }

    @Test
    void aJoinThatThePreviousNodeCommitsAfterTheDepartureIsRejected() throws Exception {
        Jid occupant = Jid.of(RoomClients.ROOM + "/alice");
        RoomClients.enter(bob, "bob");
        received(bob);
        RoomClients.configure(bob);
        TestCluster.await(alice.safe());
        cluster.log().stall(cluster.node(0).self());
        RoomClients.enter(alice, "alice");
        resumeAlice(false);
        RoomClients.enter(alice, "alice");
        send(alice, Presence.of(Presence.Type.UNAVAILABLE, null, occupant));
        assertEquals(1, received(bob, Presence.Type.UNAVAILABLE).size());
        cluster.log().release(cluster.node(0).self());
        assertFalse(available(bob).containsKey(occupant));
    }

    @Test
    void anApprovalThatWasCommittedButNotSentReachesItsRecipient() throws Exception {
        Peer bridge = cluster.node(2).component("cb1");
        send(bridge, Presence.of(Presence.Type.SUBSCRIBE, null, alice.jid.bare()));
        Presence approval = Presence.of(Presence.Type.SUBSCRIBED, null, bridge.jid);
        received(alice);
        cluster.node(0).dropsFrames = frame -> true;
        send(alice, approval);
        loseNode(0);
        assertEquals(List.of(), received(bridge));
        resumeAlice(false);
        send(alice, approval);
        assertEquals(1, received(bridge, Presence.Type.SUBSCRIBED).size());
    }

    @Test
    void aSecondDeviceGetsThePresenceOfOneThatWasMoving() throws Exception {
        loseNode(0);
        Peer desk = cluster.node(1).client("alice", "desk");
        status(desk, "desk");
        resumeAlice(false);
        awaitAvailable(desk, Map.of(alice.jid, "here"));
        assertEquals(Map.of(desk.jid, "desk"), available(alice));
    }

    @Test
    void anApprovalCountsOnANodeThatLacksTheRequest() throws Exception {
        Peer bridge = cluster.node(2).component("cb1");
        cluster.log().lag(cluster.node(2).self(), true);
        send(alice, Presence.of(Presence.Type.SUBSCRIBE, null, bridge.jid));
        bridge.expectPresence(Presence.Type.SUBSCRIBE, alice.jid.bare());
        send(bridge, Presence.of(Presence.Type.SUBSCRIBED, null, alice.jid.bare()));
        cluster.log().lag(cluster.node(2).self(), false);
        assertEquals(1, received(alice, Presence.Type.SUBSCRIBED).size());
    }

    @Test
    void aSubscriberThatAsksAgainGetsThePresenceBehindTheApproval() throws Exception {
        Peer bridge = cluster.node(2).component("cb1");
        subscribe(bridge, bob);
        awaitAvailable(bridge, Map.of(bob.jid, "here"));
        bridge.send(Presence.of(Presence.Type.SUBSCRIBE, null, bob.jid.bare()));
        bridge.expectPresence(Presence.Type.SUBSCRIBED, bob.jid.bare());
        bridge.expectPresence(Presence.Type.AVAILABLE, bob.jid);
    }

    @Test
    void aNewSubscriberGetsThePresenceOfADeviceAlthoughTheApprovingOneHasFailed() throws Exception {
        Peer bridge = cluster.node(2).component("cb1");
        Peer desk = cluster.node(0).client("bob", "desk");
        send(bridge, Presence.of(Presence.Type.SUBSCRIBE, null, bob.jid.bare()));
        cluster.node(0).dropsFrames = frame -> true;
        send(desk, Presence.of(Presence.Type.SUBSCRIBED, null, bridge.jid));
        loseNode(0);
        assertEquals(Map.of(), available(bridge));
        TestCluster.awaitCondition("the presence arrives", () -> {
            pass(1);
            return available(bridge).equals(Map.of(bob.jid, "here"));
        });
    }

    @Test
    void theLastBroadcastOfAReplacedSessionDoesNotOutlastItsSuccessor() throws Exception {
        Peer watcher = cluster.node(1).client("alice", "watching");
        status(watcher, "here");
        subscribe(watcher, bob);
        status(bob, "first");
        ClientSession replaced = (ClientSession) bob.endpoint();
        status(cluster.node(2).client("bob", "b"), "successor");
        pass(3);

        // The session's event loop was already handling this presence when its node applied the replacement.
        Presence late = presence(Presence.Type.AVAILABLE, null, "late").withFrom(bob.jid);
        replaced.loop()
                .submit(() -> cluster.node(1)
                        .internals()
                        .sessions()
                        .sessionContext()
                        .broadcasts()
                        .broadcast(replaced, late))
                .sync();
        pass(3);

        assertEquals("successor", available(watcher).get(bob.jid));
    }
}
