package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.trestle.server.RoomClients.ROOM;

import io.netty.channel.EventLoop;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.feature.jitsi.Conference;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.RoomClients;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Tests which room messages occupants receive when their sessions fail over to another node. */
final class SessionFailoverInRoomsTest extends ReplicatedClusterFixture {

    private void enter(Peer peer) throws Exception {
        RoomClients.enter(peer, peer.jid.local());
        cluster.settle();
        while (!(peer.expect() instanceof Message)) {
            // The occupants' presence comes first, and the subject last.
        }
        if (peer == bob) { // Bob owns the room.
            RoomClients.configure(bob);
        }
    }

    /**
     * Alice's isolated node still delivers local stanzas to her. Her count then exceeds the replica's, but the surplus
     * must not be taken to cover room messages.
     */
    @Test
    void roomMessagesSentDuringAFailoverArriveAfterResumption() throws Exception {
        Peer carol = cluster.node(0).client("carol", "c");
        enter(bob);
        enter(alice);
        bob.expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/alice"));
        String id = enabled(alice);
        carol.chat(alice.jid, "1");
        alice.expectMessage("1");
        cluster.settle();
        cluster.node(0).continuesWithoutStandby = true;
        cluster.node(0).dropsFrames = frame -> true;
        cluster.cutOff(cluster.node(0));
        carol.chat(alice.jid, "2");
        alice.expectMessage("2");
        bob.message(Message.Type.GROUPCHAT, ROOM, "3");
        bob.expectMessage("3");
        alice.expectNothing();
        cluster.declareLost(cluster.node(0));
        Peer again = resumed(alice, 2, id, 2, 0);
        again.expectMessage("3");
        bob.message(Message.Type.GROUPCHAT, ROOM, "4");
        again.expectMessage("4");
    }

    /** The node has closed its XMPP server but is still a member, so it hands the session over itself. */
    @Test
    void aStoppingNodeHandsOverTheRoomMessagesThatFollowItsShutdown() throws Exception {
        enter(bob);
        enter(alice);
        bob.expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/alice"));
        String id = enabled(alice);
        cluster.node(0).internals().close("the node stops", true);
        cluster.settle();
        cluster.node(0).internals().closeRouter(true);
        bob.message(Message.Type.GROUPCHAT, ROOM, "1");
        bob.expectMessage("1");
        Peer again = resumed(alice, 2, id, 0, 0);
        bob.message(Message.Type.GROUPCHAT, ROOM, "2");
        again.expectMessage("1");
        again.expectMessage("2");
    }

    @Test
    void equalMessagesWithOneIdAreAllDeliveredAfterAResumption() throws Exception {
        enter(bob);
        enter(alice);
        bob.expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/alice"));
        String id = enabled(alice);
        loseNode(0);
        Peer again = resumed(alice, 2, id, 0, 0);
        for (int i = 0; i < 3; i++) {
            again.send(new Message(Message.Type.GROUPCHAT, Jid.of(ROOM), null, "same", null, Peer.body("yes")));
            bob.expectMessage("yes");
        }
    }

    @Test
    void aReplayedMessageWithoutIdIsDeliveredOnce() throws Exception {
        enter(bob);
        enter(alice);
        bob.expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/alice"));
        String id = enabled(alice);
        cluster.settle();
        cluster.node(0).barriersBlocked = true;
        Message first = new Message(Message.Type.GROUPCHAT, Jid.of(ROOM), null, null, null, Peer.body("1"));
        alice.send(first);
        bob.expectMessage("1");
        loseNode(0);
        resumed(alice, 2, id, 0, 1).message(Message.Type.GROUPCHAT, ROOM, "2");
        bob.expectMessage("2");
    }

    @Test
    void roomStanzasDoNotOvertakeARequestThatIsBufferedForAService() throws Exception {
        Conference.setUp(cluster);
        Peer jvb = Peer.bind(cluster.node(0), cluster.loop(), BareJid.of("jvb@auth." + Conference.DOMAIN), "jvb");
        enter(bob);
        enter(jvb);
        bob.expectPresence(Presence.Type.AVAILABLE, RoomClients.in("jvb"));
        String id = enabled(jvb);
        loseNode(0);
        bob.send(Iq.of(
                Iq.Type.GET,
                null,
                RoomClients.in("jvb"),
                "first",
                Element.of("ping", "urn:xmpp:ping").build()));
        bob.send(Presence.of(Presence.Type.AVAILABLE, null, RoomClients.in("bob")));
        bob.message(Message.Type.GROUPCHAT, ROOM, "last");
        cluster.settle();
        Peer again = resumed(jvb, 2, id, 0, 0);
        assertInstanceOf(Iq.class, again.expect());
        again.expectPresence(Presence.Type.AVAILABLE, RoomClients.in("bob"));
        again.expectMessage("last");
    }

    @Test
    void aReplayedPresenceIsBroadcastOnce() throws Exception {
        Jid occupant = Jid.of(ROOM + "/alice");
        Presence update = Presence.of(Presence.Type.AVAILABLE, null, occupant);
        replayAfterFailover(List.of(update, update));
    }

    @Test
    void replayedStanzasDoNotBringBackAnOccupantThatHasLeft() throws Exception {
        Jid occupant = Jid.of(ROOM + "/alice");
        Presence leave = Presence.of(Presence.Type.UNAVAILABLE, null, occupant);
        Presence join = Presence.of(Presence.Type.AVAILABLE, null, occupant, RoomClients.x());
        replayAfterFailover(List.of(Presence.of(Presence.Type.AVAILABLE, null, occupant), leave, join, leave));
    }

    /** Commits Alice's stanzas without replicating their count. Bob must see them once, and then her new presence. */
    private void replayAfterFailover(List<Presence> sent) throws Exception {
        Jid occupant = Jid.of(ROOM + "/alice");
        enter(bob);
        enter(alice);
        bob.expectPresence(Presence.Type.AVAILABLE, occupant);
        String id = enabled(alice);
        cluster.settle();
        cluster.node(0).barriersBlocked = true;
        for (Presence each : sent) {
            alice.send(each);
            bob.expectPresence(each.type(), occupant);
        }
        loseNode(0);
        Peer again = resumed(alice, 2, id, 0, sent.size());
        again.send(Presence.of(Presence.Type.AVAILABLE, null, occupant, RoomClients.x()));
        again.message(Message.Type.GROUPCHAT, ROOM, "1");
        bob.expectPresence(Presence.Type.AVAILABLE, occupant);
        bob.expectMessage("1");
    }

    /**
     * Alice's message is being committed when her node is lost, and reaches the log after the copy that she resends
     * through another node.
     */
    @Test
    void aMessageCommittedTwiceIsDeliveredOnce() throws Exception {
        enter(bob);
        enter(alice);
        bob.expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/alice"));
        String id = enabled(alice);
        loseNode(0);
        Peer again = resumed(alice, 2, id, 0, 0);
        again.send(new Message(Message.Type.GROUPCHAT, Jid.of(ROOM), null, "1", null, Peer.body("1")));
        bob.expectMessage("1");
        Row late = cluster.node(1).tables.rows("room-events").stream()
                .max(Comparator.comparingLong(Row::version))
                .orElseThrow();
        Change change =
                Change.of().put(late.table(), late.key() + "2", late.value()).build();
        cluster.node(1).tables.commit(change).toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        bob.expectNothing();
        again.message(Message.Type.GROUPCHAT, ROOM, "2");
        bob.expectMessage("2");
        bob.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(ROOM + "/bob"), RoomClients.x()));
        assertEquals(
                List.of("1", "2"),
                RoomFixture.bodies(
                        RoomFixture.upTo(bob, each -> each.content().xml().contains("<subject"))));
    }

    /**
     * Alice's isolated node sends her stanzas that the standby never receives. The standby then reads other occupants'
     * messages from the log.
     */
    @Test
    void outputOfAnIsolatedNodeIsNotMistakenForRoomMessages() throws Exception {
        enter(bob);
        enter(alice);
        bob.expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/alice"));
        Peer carol = cluster.node(0).client("carol", "c");
        String id = enabled(alice);
        cluster.settle();
        cluster.node(0).continuesWithoutStandby = true;
        cluster.node(0).dropsFrames = frame -> true;
        carol.chat(alice.jid, "1");
        alice.expectMessage("1");
        cluster.node(0).serve(false);
        cluster.settle();
        cluster.node(0).dropsFrames = frame -> false;
        bob.message(Message.Type.GROUPCHAT, ROOM, "2");
        bob.expectMessage("2");
        loseNode(0);
        resumed(alice, 2, id, 1, 0).expectMessage("2");
    }

    /**
     * In a large room, messages are batched on their way to the occupants. A migrating session must not overtake them.
     */
    @Test
    void batchedRoomMessagesMoveWithTheSession() throws Exception {
        EventLoop loop = cluster.loop();
        Peer carol = Peer.bind(cluster.node(0), loop, BareJid.of("carol@trestle.test"), "c");
        enter(bob);
        for (int i = 0; i < 8; i++) {
            enter(Peer.bind(cluster.node(0), loop, BareJid.of("u" + i + "@trestle.test"), "r"));
        }
        enter(carol);
        String id = enabled(carol);
        bob.message(Message.Type.GROUPCHAT, ROOM, "1");
        carol.expectMessage("1");
        cluster.settle();
        bob.drained();
        bob.message(Message.Type.GROUPCHAT, ROOM, "2");
        bob.expectMessage("2");
        resumed(carol, 2, id, 1, 0).expectMessage("2");
    }

    @Test
    void aPendingCommitIsNotResentToTheSameNode() throws Exception {
        enter(bob);
        enter(alice);
        cluster.log().lag(cluster.node(2).id, true); // A role change waits for this node to apply it.
        bob.message(Message.Type.GROUPCHAT, ROOM, "1");
        cluster.settle();
        String bobs = enabled(bob);
        Element role = Element.of("query", "http://jabber.org/protocol/muc#admin")
                .child(Element.of("item", "http://jabber.org/protocol/muc#admin")
                        .attribute("nick", "alice")
                        .attribute("role", "moderator")
                        .build())
                .build();
        bob.send(Iq.of(Iq.Type.SET, null, Jid.of(ROOM), "role", role));
        cluster.settle();
        assertEquals(0, bob.handled());
        bob.breakConnection();
        Peer fresh = new Peer(cluster.loop(), (BareJid) bob.jid.bare());
        CompletableFuture<ResumeResult> attempt = bob.resuming(cluster.node(1), fresh, bobs, 0);
        cluster.settle();
        assertFalse(attempt.isDone(), "the count in <resumed/> would acknowledge the pending change");
        cluster.log().lag(cluster.node(2).id, false);
        ResumeResult result = attempt.get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertEquals(1, ((ResumeResult.Resumed) result).handled());
    }
}
