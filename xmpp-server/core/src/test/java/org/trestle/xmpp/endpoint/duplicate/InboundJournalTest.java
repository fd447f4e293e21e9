package org.trestle.xmpp.endpoint.duplicate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

final class InboundJournalTest {
    private final InboundJournal journal = new InboundJournal(0);
    private int position;

    @Test
    void aStanzaThatThePeerHasPassedOverIsNew() {
        receive("abc");
        move();

        assertEquals(List.of(2, 0, 0), receive("bxa"));
    }

    @Test
    void aSecondMoveInTheMiddleOfResendingKeepsTheNumbers() {
        receive("abc");
        move();
        receive("a");
        move();

        assertEquals(List.of(1, 2, 3, 0), receive("abcx"));
    }

    @Test
    void aPingAheadOfTheResentStanzasDoesNotMakeThemNew() {
        receive("aa");
        move();
        Element ping = Element.of("ping", "urn:xmpp:ping").build();

        assertEquals(0, receive(Iq.of(Iq.Type.GET, null, Jid.of("a.test"), "ping", ping)));
        assertEquals(List.of(1, 2, 0), receive("aaa"));
    }

    @Test
    void aDelayStampDoesNotMakeAStanzaNew() {
        receive("a");
        move();
        Element delay = Element.of("delay", "urn:xmpp:delay")
                .attribute("stamp", "2020-01-01T00:00:00Z")
                .build();

        assertEquals(1, receive(Message.of(Message.Type.CHAT, null, Jid.of("bob@a.test"), body('a'), delay)));
    }

    private void move() {
        journal.continueAfter(0, position);
        position = 0;
    }

    /** Receives one message for each letter, and returns the numbers of their first copies. */
    private List<Integer> receive(String letters) {
        List<Integer> originals = new ArrayList<>();
        letters.chars()
                .forEach(each ->
                        originals.add(receive(Message.of(Message.Type.CHAT, null, Jid.of("bob@a.test"), body(each)))));
        return originals;
    }

    private int receive(Stanza stanza) {
        return journal.add(stanza, ++position, 0);
    }

    private static Element body(int letter) {
        return Element.of("body", "jabber:client")
                .text(Character.toString(letter))
                .build();
    }
}
