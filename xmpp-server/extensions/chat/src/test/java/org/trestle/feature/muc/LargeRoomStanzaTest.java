package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.RoomClients.ROOM;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.server.Peer;

/** The rate limit for large stanzas to rooms. */
@Tag("slow")
@Tag("selection")
final class LargeRoomStanzaTest extends RoomFixture {
    /** Costs 100 kB, so the burst of 2 MiB covers 20 messages. */
    private static final String TEXT = "x".repeat(108_192 - "<body></body>".length());

    private void useUpTheBurst() throws Exception {
        for (int i = 0; i < 20; i++) {
            sendGroupchat(bob, TEXT);
        }
        assertTrue(bob.readingUnchanged());
    }

    @Test
    void sessionAboveTheRateIsPausedAndLosesNothing() throws Exception {
        useUpTheBurst();
        sendGroupchat(bob, TEXT);
        assertFalse(bob.reading());
        cluster.timers.advance(Duration.ofMillis(100));
        assertTrue(bob.reading());
    }

    @Test
    void onlyTheLargeStanzasOfThePrincipalThatKeepsSendingAreRefused() throws Exception {
        Peer neighbor = cluster.node(1).client("erin", "desk");
        enters(neighbor, "erin");
        useUpTheBurst();
        for (int i = 0; i < 15; i++) { // The test's peer ignores the pause, as further sessions would.
            sendGroupchat(bob, TEXT);
        }
        bob.message(Message.Type.GROUPCHAT, ROOM, TEXT).expectError(Condition.RESOURCE_CONSTRAINT, ROOM);
        sendGroupchat(bob, "small");
        sendGroupchat(neighbor, TEXT);
        assertTrue(neighbor.readingUnchanged());
        cluster.timers.advance(Duration.ofSeconds(1));
        sendGroupchat(bob, TEXT);
    }
}
