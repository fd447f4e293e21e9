package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.trestle.server.RealServers;
import org.trestle.server.Wire;

/** Complete servers, and the requests with which their clients read and change rosters. */
public abstract class ContactServers extends RealServers {
    public static final String OPEN =
            "<stream:stream to='trestle.test' version='1.0' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>";

    public static String roster(Wire client) throws IOException {
        return client.send("<iq type='get' id='roster'><query xmlns='jabber:iq:roster'/></iq>")
                .until("<iq [^>]*id='roster'.*?</iq>")
                .group();
    }

    public static void addContact(Wire client, String jid, String group) throws IOException {
        client.send("<iq type='set' id='add'><query xmlns='jabber:iq:roster'><item jid='" + jid + "'><group>" + group
                        + "</group></item></query></iq>")
                .until("id='add'");
    }

    public static void assertConnected(Wire client) throws IOException {
        client.send("<iq type='get' id='alive'><ping xmlns='urn:xmpp:ping'/></iq>")
                .until("id='alive'");
    }

    public static void assertContains(String text, String... parts) {
        for (String part : parts) {
            assertTrue(text.contains(part), () -> part + " is missing from " + text);
        }
    }
}
