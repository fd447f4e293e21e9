package org.trestle.deploy.bridge;

import org.jspecify.annotations.Nullable;

/**
 * An IQ request to a bridge. Every request must be answered exactly once (RFC 6120 8.2.3), and clients parse the
 * answer.
 *
 * @param to the JID to which the request was sent
 * @param namespace the namespace of the payload, which identifies the kind of request
 * @param node the payload's node attribute, or null
 */
record BridgeIqRequest(
        boolean set,
        String from,
        String to,
        String id,
        String namespace,
        @Nullable String node) {
    private static final String INFO = "http://jabber.org/protocol/disco#info";
    private static final String ITEMS = "http://jabber.org/protocol/disco#items";
    private static final String PING = "urn:xmpp:ping";

    /** Returns the complete response stanza. */
    String answer() {
        boolean known = !set && node == null;
        if (known && namespace.equals(INFO)) {
            return result("<query xmlns='" + INFO + "'>"
                    + "<identity category='component' type='generic' name='Simulated call bridge'/>"
                    + "<feature var='" + INFO + "'/><feature var='" + ITEMS + "'/><feature var='" + PING
                    + "'/></query>");
        }
        if (known && namespace.equals(ITEMS)) {
            return result("<query xmlns='" + ITEMS + "'/>");
        }
        return known && namespace.equals(PING)
                ? result("")
                : iq(
                        "error",
                        "<error type='cancel'>"
                                + "<service-unavailable xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'/></error>");
    }

    private String result(String content) {
        return iq("result", content);
    }

    private String iq(String type, String content) {
        return "<iq type='" + type + "' from='" + escape(to) + "' to='" + escape(from) + "' id='" + escape(id) + "'>"
                + content + "</iq>";
    }

    private static String escape(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace("'", "&apos;");
    }
}
