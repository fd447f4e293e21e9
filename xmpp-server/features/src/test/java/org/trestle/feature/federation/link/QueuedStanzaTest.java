package org.trestle.feature.federation.link;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.budget.Principal;
import org.trestle.protocol.stanza.Message;

final class QueuedStanzaTest {
    private static final Message CHAT = Message.of(Message.Type.CHAT, null, null);
    private static final Principal ALICE = Principal.account("alice@a.test");

    private static QueuedStanza of(String sequence, int number) {
        return new QueuedStanza(CHAT, ALICE, sequence, number, 0, 0);
    }

    private static QueuedStanza fromLog(long index, int number) {
        return new QueuedStanza(CHAT, ALICE, "", number, index, 0);
    }

    @Test
    void eachSequenceIsSortedWithinItsPositions() {
        assertEquals(
                List.of(of("a", 1), of("b", 7), of("a", 2), of("a", 2), of("b", 8)),
                QueuedStanza.inSequenceOrder(List.of(of("a", 2), of("b", 8), of("a", 1), of("a", 2), of("b", 7))));
    }

    @Test
    void numbersWrapAround() {
        assertEquals(
                List.of(of("a", Integer.MAX_VALUE), of("a", Integer.MIN_VALUE)),
                QueuedStanza.inSequenceOrder(List.of(of("a", Integer.MIN_VALUE), of("a", Integer.MAX_VALUE))));
    }

    @Test
    void stanzasFromTheLogKeepTheirOrder() {
        List<QueuedStanza> stanzas = List.of(fromLog(5, 2), fromLog(6, 1));
        assertEquals(stanzas, QueuedStanza.inSequenceOrder(stanzas));
    }
}
