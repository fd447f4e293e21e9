package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.protocol.stanza.Presence;

/** The presence that waits for an inactive client (XEP-0352) moves with its session. */
final class InactiveClientMoveTest extends PictureFixture {
    @ParameterizedTest(name = "node lost: {0}, level {1}")
    @CsvSource({"false, 8", "true, 8", "true, 7"})
    void aClientThatResumesElsewhereGetsTheDeferredPresence(boolean isNodeLost, int level) throws Exception {
        cluster.nodes.forEach(node -> node.maxLevel = level);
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
        assertEquals(
                level == 8, available(alice).containsKey(bob.jid), "an older standby cannot keep deferred presence");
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
