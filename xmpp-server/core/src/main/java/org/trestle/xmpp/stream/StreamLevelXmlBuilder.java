package org.trestle.xmpp.stream;

import java.security.SecureRandom;
import java.util.HexFormat;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.XmlWriter;

/**
 * Builds the XML text of stream headers, features and errors by hand, because they use the prefix {@code stream} or
 * have no end tag. RFC 6120 4.8.5 allows any prefix, but many clients recognize only {@code stream}.
 */
public final class StreamLevelXmlBuilder {
    /** Asks the peer for an acknowledgement (XEP-0198 4). */
    static final String ACK_REQUEST = "<r xmlns='" + Namespaces.STREAM_MANAGEMENT + "'/>";

    public static final String END = "</stream:stream>";

    /** The namespace declarations of a stream header, for elements that are sent as separate documents. */
    static final String DECLARATIONS = " xmlns='" + Namespaces.CLIENT + "' xmlns:stream='" + Namespaces.STREAM + "'";

    private static final SecureRandom RANDOM = new SecureRandom();

    private StreamLevelXmlBuilder() {}

    /** Returns an unpredictable stream ID of 128 random bits (RFC 6120 4.7.3). */
    public static String newId() {
        byte[] bytes = new byte[16];
        RANDOM.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /**
     * Returns the server's stream header. A header for a component has no version and therefore no features (XEP-0114
     * 3).
     */
    public static String open(ServerHeader header) {
        return "<?xml version='1.0'?><stream:stream xmlns='" + header.content() + "' xmlns:stream='" + Namespaces.STREAM
                + "'" + attributes(header) + '>';
    }

    /** Returns the header attributes that all transports share. */
    public static String attributes(ServerHeader header) {
        String attributes = XmlWriter.text(
                Element.of("s", "")
                        .attribute("from", header.from())
                        .attribute("to", header.to())
                        .attribute("id", header.id())
                        .attribute("version", header.versioned() ? "1.0" : null)
                        .build(),
                "");
        return attributes.substring("<s".length(), attributes.length() - "/>".length())
                + (header.versioned() ? " xml:lang='en'" : "");
    }

    /** Adds the namespace declarations that make an element with the prefix {@code stream} a separate document. */
    public static String standalone(String element) {
        int name = "<stream:".length();
        while (Character.isLetter(element.charAt(name))) {
            name++;
        }
        return element.substring(0, name) + DECLARATIONS + element.substring(name);
    }

    public static String error(StreamError error) {
        StringBuilder out = new StringBuilder("<stream:error>");
        for (Element child : error.element().children()) {
            out.append(XmlWriter.text(child, ""));
        }
        return out.append("</stream:error>").toString();
    }

    public static String features(Iterable<Element> features) {
        StringBuilder out = new StringBuilder("<stream:features>");
        for (Element feature : features) {
            out.append(XmlWriter.text(feature, Namespaces.CLIENT));
        }
        return out.append("</stream:features>").toString();
    }

    /** Returns the acknowledgement of {@code count} handled stanzas (XEP-0198 4). */
    public static String acknowledgement(int count) {
        return "<a xmlns='" + Namespaces.STREAM_MANAGEMENT + "' h='" + Integer.toUnsignedString(count) + "'/>";
    }
}
