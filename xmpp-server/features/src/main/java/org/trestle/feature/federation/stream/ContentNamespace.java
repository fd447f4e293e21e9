package org.trestle.feature.federation.stream;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.ElementContent;
import org.trestle.protocol.xml.ElementReader;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.XmlWriter;

/**
 * Translates between {@code jabber:client} and {@code jabber:server} (RFC 6120 4.8.3). A payload inherits the namespace
 * of its stream, so only children that declare the namespace themselves need a change. Stanzas inside other elements,
 * such as {@code forwarded}, keep their namespace.
 */
public final class ContentNamespace {
    private static final byte[] CLIENT = Namespaces.CLIENT.getBytes(StandardCharsets.US_ASCII);
    private static final byte[] SERVER = Namespaces.SERVER.getBytes(StandardCharsets.US_ASCII);

    private ContentNamespace() {}

    /** Converts a stanza from {@code jabber:client} for sending on a server-to-server stream. */
    public static Stanza outbound(Stanza stanza) {
        return mentions(stanza.payload(), CLIENT) ? inherit(stanza, Namespaces.CLIENT, Namespaces.SERVER) : stanza;
    }

    /** Returns a stanza from a server-to-server stream in the form for local delivery. */
    public static Stanza inbound(Stanza stanza) {
        return mentions(stanza.payload(), SERVER) ? inherit(stanza, Namespaces.SERVER, Namespaces.CLIENT) : stanza;
    }

    /**
     * Returns whether the payload's bytes contain the namespace. Nearly no payload does, so this check avoids most
     * parsing.
     */
    private static boolean mentions(byte[] payload, byte[] namespace) {
        for (int i = 0; i + namespace.length <= payload.length; i++) {
            if (payload[i] == namespace[0]
                    && Arrays.equals(payload, i, i + namespace.length, namespace, 0, namespace.length)) {
                return true;
            }
        }
        return false;
    }

    private static Stanza inherit(Stanza stanza, String source, String target) {
        List<Element> children = ElementReader.elements(stanza.payload(), target);
        if (children.stream().noneMatch(child -> child.namespace().equals(source))) {
            return stanza;
        }
        byte[] payload = XmlWriter.bytes(
                children.stream().map(child -> moved(child, source, target)).toList(), target);
        return StanzaCodec.stanza(
                StanzaCodec.kindAndType(stanza),
                stanza.to(),
                stanza.from(),
                stanza.id(),
                stanza.lang(),
                Payload.of(payload));
    }

    private static Element moved(Element element, String source, String target) {
        if (!element.namespace().equals(source)) {
            return element;
        }
        List<ElementContent> content = element.content().stream()
                .map(node -> node instanceof Element child ? moved(child, source, target) : node)
                .toList();
        return new Element(target, element.name(), element.attributes(), content);
    }
}
