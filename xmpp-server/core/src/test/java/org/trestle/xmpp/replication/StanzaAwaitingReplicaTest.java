package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.stanza.Message;
import org.trestle.xmpp.sm.UnacknowledgedQueue;

final class StanzaAwaitingReplicaTest {
    private static StanzaAwaitingReplica of(String sender, int number) {
        return new StanzaAwaitingReplica(
                UnacknowledgedQueue.SentStanza.fromLog(Message.of(Message.Type.CHAT, null, null), true),
                sender,
                number);
    }

    @Test
    void eachSendersStanzasAreSortedBySequenceNumber() {
        assertEquals(
                List.of(
                        of("a", 5),
                        of("a", 6),
                        of("a", 7),
                        of("", 0),
                        of("b", Integer.MAX_VALUE),
                        of("b", Integer.MIN_VALUE)),
                StanzaAwaitingReplica.inOrder(List.of(
                        of("a", 7),
                        of("", 0),
                        of("b", Integer.MIN_VALUE),
                        of("a", 5),
                        of("b", Integer.MAX_VALUE),
                        of("a", 6))));
    }

    /** The stanza without a number is an archived message that the sender has sent after its sixth stanza. */
    @Test
    void aLateStanzaDoesNotPushAnotherBehindOneFromTheLog() {
        assertEquals(
                List.of(of("a", 4), of("a", 5), of("a", 6), of("", 0)),
                StanzaAwaitingReplica.inOrder(List.of(of("a", 5), of("a", 6), of("", 0), of("a", 4))));
    }
}
