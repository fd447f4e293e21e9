package org.trestle.feature.imports;

import java.util.Arrays;
import java.util.Objects;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.XmlWriter;

/** Converts between messages and the elements of an import or export. */
public final class MessageElementConverter {
    private static final String XML_NAMESPACE = "http://www.w3.org/XML/1998/namespace";

    private MessageElementConverter() {}

    /**
     * Serializes the element, and verifies that this server's XMPP parser accepts the result. Another server may have
     * stored XML that XMPP forbids, which would end the stream of every client that receives it.
     */
    public static String checkedXml(Element element) {
        String xml = XmlWriter.text(element, "");
        Element.requireParsable(xml);
        return xml;
    }

    /** Converts a {@code message} element and gives it these addresses. */
    public static Message message(Element element, Jid from, Jid to) {
        if (!element.name().equals("message")) {
            throw new IllegalArgumentException("<" + element.name() + "> is not a message");
        }
        checkedXml(element);
        Message.Type type = Arrays.stream(Message.Type.values())
                .filter(each -> each.name().equalsIgnoreCase(element.attribute("type")))
                .findFirst()
                .orElse(Message.Type.NORMAL);
        return new Message(
                type,
                to,
                from,
                element.attribute("id"),
                element.attribute("lang", XML_NAMESPACE),
                Payload.translated(element.children()));
    }

    /**
     * Converts a {@code message} element that belongs to an account. A missing {@code from} or {@code to} attribute
     * defaults to the account's JID.
     */
    public static Message message(Element element, BareJid account) {
        return message(element, address(element, "from", account), address(element, "to", account));
    }

    private static Jid address(Element element, String attribute, BareJid account) {
        String text = element.attribute(attribute);
        return text == null || text.isEmpty() ? account : Jid.of(text);
    }

    public static Element element(Message message) {
        Element.Builder element = Element.of("message", Namespaces.CLIENT)
                .attribute("from", Objects.toString(message.from(), null))
                .attribute("to", Objects.toString(message.to(), null))
                .attribute("type", message.typeText())
                .attribute("id", message.id());
        String lang = message.lang();
        if (lang != null) {
            element.attribute(new Attribute(XML_NAMESPACE, "lang", lang));
        }
        message.children().forEach(element::child);
        return element.build();
    }
}
