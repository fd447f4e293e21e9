package org.trestle.feature.trace;

import java.util.Objects;
import java.util.Set;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/**
 * Formats a stanza for a trace. Any extension can carry credentials, so it shows the structure, and only those values that
 * it knows to be harmless.
 */
final class StanzaRedactor {
    private static final String OMITTED = "…";
    private static final int MAX_CHARS = 4000;

    /** A larger payload is not parsed, because that would delay the event loop. */
    private static final int MAX_PAYLOAD_BYTES = 64 << 10;

    private static final Set<String> STANZAS = Set.of("message", "presence", "iq");
    private static final Set<String> BODIES = Set.of("body", "subject", "status");
    private static final Set<String> SHOWN_ATTRIBUTES = Set.of(
            "action",
            "affiliation",
            "by",
            "code",
            "from",
            "jid",
            "lang",
            "media",
            "nick",
            "role",
            "stamp",
            "subscription",
            "to",
            "type",
            "var");

    private StanzaRedactor() {}

    static String format(Stanza stanza, boolean withBodies) {
        Element shown = stanza.payload().length <= MAX_PAYLOAD_BYTES
                ? redact(stanza.element(), withBodies)
                : Element.of(stanza.name(), Namespaces.CLIENT)
                        .attribute("from", Objects.toString(stanza.from(), null))
                        .attribute("to", Objects.toString(stanza.to(), null))
                        .attribute("id", stanza.id())
                        .attribute("type", stanza.typeText())
                        .text(OMITTED)
                        .build();
        String xml = shown.toString();
        return xml.codePointCount(0, xml.length()) <= MAX_CHARS
                ? xml
                : xml.substring(0, xml.offsetByCodePoints(0, MAX_CHARS)) + OMITTED;
    }

    private static Element redact(Element element, boolean withBodies) {
        boolean isCore = element.namespace().equals(Namespaces.CLIENT);
        Element.Builder copy = Element.of(element.name(), element.namespace());
        for (Attribute attribute : element.attributes()) {
            boolean isShown = SHOWN_ATTRIBUTES.contains(attribute.name())
                    || (isCore
                            && STANZAS.contains(element.name())
                            && attribute.name().equals("id"));
            copy.attribute(isShown ? attribute : new Attribute(attribute.namespace(), attribute.name(), OMITTED));
        }
        String text = element.text();
        if (!text.isBlank()) {
            boolean isShown = element.is("text", Namespaces.STANZA_ERRORS)
                    || (withBodies && isCore && BODIES.contains(element.name()));
            copy.text(isShown ? text : OMITTED);
        }
        element.children().forEach(child -> copy.child(redact(child, withBodies)));
        return copy.build();
    }
}
