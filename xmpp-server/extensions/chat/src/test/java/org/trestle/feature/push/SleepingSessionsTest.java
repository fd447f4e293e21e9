package org.trestle.feature.push;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.RoomClients.ROOM;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.DrainProgress;
import org.trestle.server.Peer;
import org.trestle.server.RoomClients;
import org.trestle.server.StreamDrainerFixture;

/** A detached session with a push registration stays resumable for 72 hours, on whichever node it is. */
final class SleepingSessionsTest extends PushFixture {
    private Binding session() {
        return cluster.node(2).directory.binding(ALICE, "a");
    }

    private void enterRoom() throws Exception {
        for (Peer peer : new Peer[] {bob, alice}) {
            RoomClients.enter(peer, peer.jid.local());
            cluster.settle();
            while (!(peer.expect() instanceof Message)) {
                // The subject follows the occupants' presence.
            }
            if (peer == bob) {
                RoomClients.configure(bob);
            }
        }
        bob.expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/alice"));
    }

    private void pass(Duration time) throws Exception {
        cluster.settle();
        cluster.timers.jump(time);
        cluster.settle();
    }

    private void drain(int node) throws Exception {
        cluster.node(node).drain(StreamDrainerFixture.OTHERS);
        for (int step = 0; !cluster.node(node).internals().remaining().equals(DrainProgress.NOTHING); step++) {
            assertTrue(step < 300, "the transfer does not finish");
            advance(Duration.ofMillis(100));
        }
    }

    @Test
    void aSleepingSessionKeepsItsRoomThroughARestartAndResumesAfter71Hours() throws Exception {
        enterRoom();
        String id = sleep();
        pass(Duration.ofHours(30));
        drain(0);
        loseNode(0);
        assertNotEquals(cluster.node(0).id, session().node());
        pass(Duration.ofHours(41));

        bob.message(Message.Type.GROUPCHAT, ROOM, "still there?");
        bob.expectMessage("still there?");
        expectPush();
        resumed(alice, 2, id, 0, 0).expectMessage("still there?");
        bob.expectNothing();
    }

    @Test
    void aMoveDoesNotRestartTheTimeout() throws Exception {
        sleep();
        pass(Duration.ofHours(40));
        drain(0);
        pass(Duration.ofHours(31));
        assertNotNull(session());
        pass(Duration.ofHours(2));
        assertNull(session());
    }

    @Test
    void aResumptionRestartsTheTimeout() throws Exception {
        String id = sleep();
        pass(Duration.ofHours(70));
        resumed(alice, 1, id, 0, 0).breakConnection();
        pass(Duration.ofHours(70));
        assertNotNull(session());
    }

    @Test
    void otherSessionsOfTheAccountKeepTheUsualTimeout() throws Exception {
        Peer desktop = cluster.node(0).client("alice", "desktop");
        enabled(desktop);
        desktop.breakConnection();
        pass(Duration.ofMinutes(6));
        assertNull(cluster.node(2).directory.binding(ALICE, "desktop"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void presenceAndChatStatesDoNotFillTheQueueOrItsReplica() throws Exception {
        String id = sleep();
        bob.chat(alice.jid, "first");
        int updates = 3_000;
        for (int i = 1; i <= updates; i++) {
            bob.send(Presence.of(
                    Presence.Type.AVAILABLE,
                    null,
                    alice.jid,
                    Element.parse("<status xmlns='jabber:client'>" + i + "</status>")));
            bobSends("<composing xmlns='http://jabber.org/protocol/chatstates'/>");
            if (i % 100 == 0) {
                cluster.settle();
            }
        }
        bob.chat(alice.jid, "last");
        cluster.settle();
        loseNode(0);

        Peer phone = resumed(alice, 2, id, 0, 0);
        phone.expectMessage("first");
        String status = null;
        int received = 0;
        for (Stanza next = phone.expect(); next.child("body", "jabber:client") == null; next = phone.expect()) {
            received++;
            if (next instanceof Presence) {
                status = next.child("status", "jabber:client").text();
            }
        }
        assertEquals(Integer.toString(updates), status);
        assertTrue(received < 40, received + " stanzas were kept");
        assertNull(phone.acknowledge(received + 2));
    }
}
