package org.trestle.feature.federation.stream;

import org.jspecify.annotations.Nullable;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.XmlWriter;

/** The namespaces and negotiation elements of server-to-server streams. */
public final class ServerStreamElements {
    public static final String DIALBACK = "jabber:server:dialback";
    public static final String DIALBACK_FEATURE = "urn:xmpp:features:dialback";
    public static final String BIDI = "urn:xmpp:bidi";
    public static final String BIDI_FEATURE = "urn:xmpp:features:bidi";

    /**
     * The maximum size of a stanza on a server-to-server stream. It is the default limit of Prosody and ejabberd, which
     * end the stream if they receive a larger stanza.
     */
    public static final int MAX_STANZA_BYTES = 512 * 1024;

    private static final int MAX_QUOTED_CHARS = 200;

    private ServerStreamElements() {}

    /** Returns a stream header. Only the receiving server sets {@code id}. */
    public static String header(@Nullable String from, @Nullable String to, @Nullable String id) {
        return "<?xml version='1.0'?><stream:stream xmlns='" + Namespaces.SERVER + "' xmlns:stream='"
                + Namespaces.STREAM
                + "' xmlns:db='" + DIALBACK + "' version='1.0'" + attribute("from", from) + attribute("to", to)
                + attribute("id", id) + '>';
    }

    /**
     * Returns a dialback element (XEP-0220). It uses the prefix {@code db}, because some servers recognize no other.
     *
     * @param name {@code result} or {@code verify}
     * @param type null for a request
     */
    public static String dialback(
            String name, DomainPair pair, @Nullable String id, @Nullable String type, String key) {
        String plain = XmlWriter.text(Element.of("k", "").text(key).build(), "");
        String escapedKey = key.isEmpty() ? "" : plain.substring("<k>".length(), plain.length() - "</k>".length());
        return "<db:" + name + attribute("from", pair.local()) + attribute("to", pair.remote()) + attribute("id", id)
                + attribute("type", type) + '>' + escapedKey + "</db:" + name + '>';
    }

    /**
     * Returns a stream management element (XEP-0198). {@code attributes} is XML text in the format of
     * {@link #attribute}.
     */
    public static String management(String name, String attributes) {
        return '<' + name + " xmlns='" + Namespaces.STREAM_MANAGEMENT + '\'' + attributes + "/>";
    }

    /** Returns an attribute with a leading space, or an empty string if the value is null. */
    public static String attribute(String name, @Nullable String value) {
        if (value == null) {
            return "";
        }
        String element =
                XmlWriter.text(Element.of("a", "").attribute(name, value).build(), "");
        return element.substring("<a".length(), element.length() - "/>".length());
    }

    /** Describes a peer's stream error, SASL failure or dialback error by its condition and its text. */
    public static String describe(Element error) {
        String condition = "no reason given";
        String text = "";
        for (Element child : error.children()) {
            if (child.name().equals("text")) {
                text = " (" + printable(child.text()) + ")";
            } else if (child.name().equals("error")) {
                return describe(child);
            } else {
                condition = printable(child.name());
            }
        }
        return condition + text;
    }

    /** Shortens a peer's text and removes its control characters, so that it can be logged and displayed. */
    public static String printable(String text) {
        StringBuilder out = new StringBuilder();
        text.codePoints()
                .limit(MAX_QUOTED_CHARS)
                .forEach(c -> out.appendCodePoint(Character.isISOControl(c) ? ' ' : c));
        return out.toString();
    }
}
