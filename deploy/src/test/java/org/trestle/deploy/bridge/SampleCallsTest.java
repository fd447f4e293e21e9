package org.trestle.deploy.bridge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.StringReader;
import java.util.List;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.junit.jupiter.api.Test;

/** Tests the stanzas that a sample bridge sends to the participants of its calls. */
final class SampleCallsTest {
    private static final String NICK = "<nick xmlns='http://jabber.org/protocol/nick'>A &amp; B &lt;b></nick>";

    private final SampleCalls calls = new SampleCalls("cb1.example.com");

    private static ReceivedStanza read(String stanza) throws XMLStreamException {
        XMLStreamReader in = XMLInputFactory.newDefaultFactory()
                .createXMLStreamReader(
                        new StringReader("<stream xmlns='jabber:component:accept'>" + stanza + "</stream>"));
        in.nextTag();
        in.nextTag();
        return ReceivedStanza.read(in);
    }

    private String join(String from, String call, String passcode, String guest) throws XMLStreamException {
        return calls.join(read("<iq type='set' id='ask-1' from='" + from + "' to='cb1.example.com'>"
                + "<join xmlns='urn:trestle:calls:0' call='" + call + "' guest='" + guest + "@example.com'"
                + (passcode.isEmpty() ? "" : " passcode='" + passcode + "'") + "/></iq>"));
    }

    private List<String> enter(String who) throws XMLStreamException {
        return calls.handle(read("<presence from='" + who + "@example.com/web' to='1000@cb1.example.com/" + who + "'>"
                + NICK + "</presence>"));
    }

    @Test
    void theServerLearnsWhoseCallItIs() throws Exception {
        assertTrue(join("example.com", "1000", "", "guest1").contains("jid='1000@cb1.example.com'"));
        assertTrue(join("example.com", "1001", "2468", "guest1").contains("jid='1001@cb1.example.com'"));
        assertTrue(join("example.com", "1001", "", "guest1").contains("<not-authorized "));
        assertTrue(join("example.com", "1001", "2469", "guest1").contains("<not-authorized "));
        assertTrue(join("example.com", "2000", "", "guest1").contains("<item-not-found "));
        assertTrue(join("bob@example.com/x", "1000", "", "bob").contains("<item-not-found "));
    }

    @Test
    void peopleSeeAndReachEachOtherThroughTheCall() throws Exception {
        assertTrue(enter("guest1").get(0).contains("<registration-required "));
        join("example.com", "1000", "", "guest1");
        join("example.com", "1000", "", "guest2");
        assertEquals(1, enter("guest1").size());
        List<String> received = enter("guest2");
        assertEquals(
                List.of(
                        "<presence from='1000@cb1.example.com/guest1' to='guest2@example.com/web'>",
                        "<presence from='1000@cb1.example.com/guest2' to='guest1@example.com/web'>",
                        "<presence from='1000@cb1.example.com/guest2' to='guest2@example.com/web'>"),
                received.stream()
                        .map(each -> each.substring(0, each.indexOf('>') + 1))
                        .toList());
        assertTrue(received.get(0).contains(">A &amp; B &lt;b&gt;</nick>"), received.get(0));
        assertTrue(received.get(2).contains("<status code='110'/>"), received.get(2));

        String jingle =
                "<jingle xmlns='urn:xmpp:jingle:1' sid='a'><content xmlns='urn:xmpp:jingle:1' name='0'></content></jingle>";
        assertEquals(
                List.of("<iq type='set' from='1000@cb1.example.com/guest2' to='guest1@example.com/web' id='7'>" + jingle
                        + "</iq>"),
                calls.handle(
                        read("<iq type='set' id='7' from='guest2@example.com/web' to='1000@cb1.example.com/guest1'>"
                                + jingle + "</iq>")));
        assertTrue(
                calls.handle(read("<iq type='set' id='7' from='eve@example.com/web' to='1000@cb1.example.com/guest1'>"
                                + jingle + "</iq>"))
                        .get(0)
                        .contains("<not-acceptable "));

        assertEquals(
                List.of("<presence type='unavailable' from='1000@cb1.example.com/guest2' to='guest1@example.com/web'>"
                        + "</presence>"),
                calls.handle(read(
                        "<presence type='unavailable' from='guest2@example.com/web' to='1000@cb1.example.com'/>")));
    }

    @Test
    void joinDetectsDepartedParticipants() throws Exception {
        join("example.com", "1000", "", "guest1");
        enter("guest1");
        join("example.com", "1000", "", "guest2");
        enter("guest2");
        String asked = "<iq type='get' from='1000@cb1.example.com' to='guest%d@example.com/web' id='still-there'>";
        String output = join("example.com", "1000", "", "guest3");
        assertTrue(output.contains(asked.formatted(1)) && output.contains(asked.formatted(2)), output);

        String answer = "<iq type='%s' id='still-there' from='guest%d@example.com/web' to='1000@cb1.example.com'/>";
        assertEquals(List.of(), calls.handle(read(answer.formatted("result", 2))));
        assertEquals(
                List.of("<presence type='unavailable' from='1000@cb1.example.com/guest1' to='guest2@example.com/web'>"
                        + "</presence>"),
                calls.handle(read(answer.formatted("error", 1))));
    }

    @Test
    void callIsLimitedToSixParticipants() throws Exception {
        for (int i = 1; i <= SampleCall.MAX_PARTICIPANTS; i++) {
            join("example.com", "1000", "", "guest" + i);
            assertEquals(2 * i - 1, enter("guest" + i).size());
        }
        assertTrue(join("example.com", "1000", "", "guest7").contains("<resource-constraint "));
        assertEquals(SampleCall.MAX_PARTICIPANTS, enter("guest6").size());
    }
}
