package org.trestle.xmpp.sm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.sm.UnacknowledgedQueue.SentStanza;

final class UnacknowledgedQueueTest {
    private static final Instant NOW = Instant.ofEpochSecond(1000);

    private final List<Stanza> charged = new ArrayList<>();
    private final UnacknowledgedQueue queue = new UnacknowledgedQueue(charged::add, charged::remove);

    private static Stanza stanza(String id) {
        return new Message(Message.Type.CHAT, null, null, id, null, Payload.EMPTY);
    }

    private static SentStanza sent(String id) {
        return new SentStanza(stanza(id), false, NOW, 1);
    }

    /** Asserts the queued stanzas, and that exactly those are charged. */
    private void assertQueued(String... ids) {
        assertEquals(
                List.of(ids),
                queue.all().stream().map(each -> each.stanza().id()).toList());
        assertEquals(List.of(ids), charged.stream().map(Stanza::id).toList());
        assertEquals(charged.stream().mapToLong(Stanza::footprint).sum(), queue.bytes());
    }

    @Test
    void anAcknowledgementRemovesTheOldestStanzas() {
        List.of("a", "b", "c").forEach(id -> queue.add(sent(id)));
        assertTrue(queue.acknowledge(2));
        assertTrue(queue.acknowledge(2));
        assertQueued("c");
        assertEquals(3, queue.sent());
    }

    @Test
    void aCountOutOfRangeChangesNothing() {
        queue.restore(5, List.of(sent("a")), NOW);
        assertFalse(queue.acknowledge(7));
        assertFalse(queue.acknowledge(4));
        assertQueued("a");
        assertEquals(5, queue.acknowledged());
    }

    @Test
    void countsWrapAround() {
        queue.restore(-2, List.of(sent("a"), sent("b"), sent("c"), sent("d")), NOW);
        assertTrue(queue.acknowledge(1));
        assertQueued("d");
        assertEquals(2, queue.sent());
    }

    @Test
    void restoringAppliesTheCountOfTheClient() {
        queue.acknowledgeAtMost(queue.restore(10, List.of(sent("a"), sent("b")), NOW), 11);
        assertQueued("b");
    }

    @Test
    void aClientAheadOfTheReplicaStillGetsTheStanzasThatOnlyTheStandbyReadFromTheLog() {
        int replicated = queue.restore(10, List.of(sent("a"), SentStanza.fromLog(stanza("room"), true)), NOW);
        queue.acknowledgeAtMost(replicated, 14);
        assertQueued("room");
        assertEquals(15, queue.sent());
        assertEquals(NOW, queue.all().get(0).at());
    }

    @Test
    void drainingKeepsTheSentCount() {
        queue.add(sent("a"));
        assertEquals(1, queue.drain().size());
        assertQueued();
        assertEquals(1, queue.sent());
    }
}
