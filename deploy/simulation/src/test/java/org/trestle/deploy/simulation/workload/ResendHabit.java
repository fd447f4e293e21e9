package org.trestle.deploy.simulation.workload;

import org.trestle.protocol.xml.Element;

/** What a client does with its unacknowledged stanzas when it has resumed its session. */
public enum ResendHabit {
    /** It sends the same bytes again. */
    UNCHANGED,

    /** It adds a delay stamp (XEP-0203) to each message, as xmpp.js does. */
    WITH_DELAY_STAMP,

    /** It drops them, as slixmpp does. Its program repeats only the requests and the presence on which its own state depends. */
    NO_RESEND,
    /**
     * It sends a chat state first, and then some of them with another serialization. It changes their order, except among those
     * for one recipient, which the rules would count against the server.
     */
    SCRAMBLED;

    /** This time precedes every run, which tells the stamp from those of the server. */
    private static final String STAMP = "2025-06-01T00:00:00Z";

    static String addDelayStamp(String xml, String sender) {
        return xml.contains(STAMP)
                ? xml
                : xml.replace(
                        "</message>",
                        "<delay xmlns='urn:xmpp:delay' from='" + sender + "' stamp='" + STAMP + "'/></message>");
    }

    static boolean hasDelayStampOfServer(Element stanza) {
        return stanza.children().stream()
                .anyMatch(child -> child.is("delay", "urn:xmpp:delay") && !STAMP.equals(child.attribute("stamp")));
    }
}
