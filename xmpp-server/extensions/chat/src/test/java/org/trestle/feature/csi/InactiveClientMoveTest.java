package org.trestle.feature.csi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.support.PictureFixture;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.Peer;

/** The presence that waits for an inactive client (XEP-0352) moves with its session. */
final class InactiveClientMoveTest extends PictureFixture {
    @ParameterizedTest(name = "node lost: {0}")
    @ValueSource(booleans = {false, true})
    void aClientThatResumesElsewhereGetsTheDeferredPresence(boolean isNodeLost) throws Exception {
        String id = enabled(alice);
        subscribe(alice, bob);
        status(alice, "here");
        status(bob, "leaving");
        alice.nonza("inactive");
        bob.closeStream();
        Peer desk = cluster.node(1).client("bob", "desk");
        status(desk, "first");
        status(desk, "second");
        Peer stranger = cluster.node(2).client("carol", "c");
        send(stranger, presence(Presence.Type.AVAILABLE, alice.jid, "directed"));
        pass(35);
        assertTrue(available(alice).containsKey(bob.jid), "the departure is deferred");
        if (isNodeLost) {
            loseNode(0);
        }
        assertEquals(
                Map.of(desk.jid, "second", stranger.jid, "directed"), available(resume(alice, id, cluster.node(2))));
    }

    @Test
    void deferredPresenceThatWasSentIsNotRepeated() throws Exception {
        String id = enabled(alice);
        alice.nonza("inactive");
        send(bob, presence(Presence.Type.AVAILABLE, alice.jid, "old"));
        alice.nonza("active");
        send(bob, presence(Presence.Type.AVAILABLE, alice.jid, "new"));
        loseNode(0);
        assertEquals(2, received(resume(alice, id, cluster.node(2))).size());
    }
}
