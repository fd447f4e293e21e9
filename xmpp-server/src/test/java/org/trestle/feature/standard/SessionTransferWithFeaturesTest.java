package org.trestle.feature.standard;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.trestle.server.RoomClients.ROOM;

import org.junit.jupiter.api.Test;
import org.trestle.protocol.stanza.Message;
import org.trestle.server.DrainProgress;
import org.trestle.server.Peer;
import org.trestle.server.SessionTransferFixture;
import org.trestle.server.StreamDrainerFixture;

/** The cases of {@code SessionTransferTest} that need features. */
final class SessionTransferWithFeaturesTest extends SessionTransferFixture {

    @Test
    void aClientOfADrainingNodeResumesElsewhereAndItsRoomSeesNothing() throws Exception {
        enterRoom();
        String id = enabled(alice);
        bob.chat(alice.jid, "received");
        alice.expectMessage("received");

        cluster.node(0).drain(StreamDrainerFixture.OTHERS);
        assertNull(alice.ended(), "a stream error makes clients forget their resumption ID");
        bob.message(Message.Type.GROUPCHAT, ROOM, "meanwhile");
        bob.expectMessage("meanwhile");

        Peer resumed = resumed(alice, 2, id, 1, 0);
        resumed.expectMessage("meanwhile");
        until(() -> cluster.node(0).internals().remaining().equals(DrainProgress.NOTHING));
        resumed.expectNothing();
        bob.expectNothing();
    }

    @Test
    void aDetachedSessionMovesWithItsQueueAndNeedsTheDrainedNodeNoLonger() throws Exception {
        enterRoom();
        String id = enabled(alice);
        alice.chat(bob.jid, "sent");
        bob.expectMessage("sent");
        alice.breakConnection();
        bob.chat(alice.jid, "before");
        drain(0);
        assertNotEquals(cluster.node(0).id, ofAlice().node());
        loseNode(0);
        bob.message(Message.Type.GROUPCHAT, ROOM, "after");
        bob.expectMessage("after");

        Peer resumed = resumed(alice, 2, id, 0, 1);
        resumed.expectMessage("before");
        resumed.expectMessage("after");
        resumed.expectNothing();
        bob.expectNothing();
    }
}
