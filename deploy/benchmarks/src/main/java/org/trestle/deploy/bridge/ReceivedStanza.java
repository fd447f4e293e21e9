package org.trestle.deploy.bridge;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.jspecify.annotations.Nullable;

/**
 * A stanza received by a simulated bridge or client.
 *
 * @param name message, presence or iq
 * @param attributes the attributes of the stanza
 * @param namespace the namespace of the first child element, or empty if there is none
 * @param first the attributes of the first child element
 * @param body the body of a message
 * @param content the serialized children, ready to be forwarded
 */
public record ReceivedStanza(
        String name,
        Map<String, String> attributes,
        String namespace,
        Map<String, String> first,
        String body,
        String content) {

    /** Matches a {@code stanza-id} element. It cannot match a message's text, in which angle brackets are escaped. */
    private static final Pattern STANZA_ID = Pattern.compile("<stanza-id xmlns='urn:xmpp:sid:0'[^>]* id='([^']*)'");

    @Nullable
    String attribute(String wanted) {
        return attributes.get(wanted);
    }

    /** Returns the stanza ID assigned by a room or an archive (XEP-0359), or null. */
    @Nullable
    String stanzaId() {
        Matcher stanzaId = STANZA_ID.matcher(content);
        return stanzaId.find() ? stanzaId.group(1) : null;
    }

    /** Returns whether the stanza has a delay element (XEP-0203). */
    boolean isDelayed() {
        return content.contains("<delay xmlns='urn:xmpp:delay'");
    }

    /** Reads the stanza at the parser's position and leaves the parser at its end tag. */
    static ReceivedStanza read(XMLStreamReader in) throws XMLStreamException {
        String name = in.getLocalName();
        String stream = String.valueOf(in.getNamespaceURI());
        Map<String, String> attributes = attributes(in);
        String namespace = "";
        Map<String, String> first = Map.of();
        StringBuilder body = new StringBuilder();
        StringBuilder content = new StringBuilder();
        boolean inBody = false;
        for (int depth = 1; depth > 0; ) {
            switch (in.next()) {
                case XMLStreamConstants.START_ELEMENT -> {
                    String own = String.valueOf(in.getNamespaceURI());
                    if (depth++ == 1 && namespace.isEmpty()) {
                        namespace = own;
                        first = attributes(in);
                    }
                    inBody = in.getLocalName().equals("body");
                    // Do not declare the namespace of the incoming stream on an element. The content may be forwarded
                    // on a stream that has a different default namespace.
                    content.append('<').append(in.getLocalName());
                    content.append(own.equals(stream) ? "" : " xmlns='" + escape(own) + "'");
                    attributes(in)
                            .forEach((key, value) -> content.append(' ')
                                    .append(key)
                                    .append("='")
                                    .append(escape(value))
                                    .append('\''));
                    content.append('>');
                }
                case XMLStreamConstants.END_ELEMENT -> {
                    inBody = false;
                    if (--depth > 0) {
                        content.append("</").append(in.getLocalName()).append('>');
                    }
                }
                case XMLStreamConstants.CHARACTERS, XMLStreamConstants.CDATA -> {
                    content.append(escape(in.getText()));
                    body.append(inBody ? in.getText() : "");
                }
                default -> {}
            }
        }
        return new ReceivedStanza(name, attributes, namespace, first, body.toString(), content.toString());
    }

    private static Map<String, String> attributes(XMLStreamReader in) {
        Map<String, String> all = new HashMap<>();
        for (int i = 0; i < in.getAttributeCount(); i++) {
            String prefix = in.getAttributePrefix(i);
            if (prefix == null || prefix.isEmpty()) {
                all.put(in.getAttributeLocalName(i), in.getAttributeValue(i));
            }
        }
        return all;
    }

    static String escape(String text) {
        return text.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("'", "&apos;");
    }
}
