package org.trestle.protocol.xml;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaParseResult;
import org.trestle.protocol.stanza.StanzaReader;

final class ContentNamespaceTest {
    private static final Map<String, StanzaReader> READERS = Map.of(
            Namespaces.CLIENT, StanzaReader.ofClient(null),
            Namespaces.COMPONENT, StanzaReader.ofComponent(null),
            Namespaces.SERVER, StanzaReader.ofServer());

    private static Token.Child token(String stream, String xml) {
        Tokenizer tokenizer = new Tokenizer(XmlLimits.AFTER_AUTHENTICATION);
        tokenizer.append(("<stream xmlns='" + stream + "' xmlns:own='" + stream + "'>" + xml).getBytes(UTF_8));
        tokenizer.next();
        return (Token.Child) tokenizer.next();
    }

    private static Stanza read(String stream, Token.Child token) {
        return ((StanzaParseResult.Valid) READERS.get(stream).read(token)).stanza();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "<message><body xmlns='NS'>a &amp; b</body></message>",
                "<message><body\nxmlns = \"NS\" >a &amp; b</body ></message>",
                "<message><c:body xmlns:c='NS'><![CDATA[a & b]]></c:body></message>",
                "<message><c:body xmlns='NS' xmlns:c='NS'>a &amp; b</c:body></message>",
                "<message xmlns:c='NS'><c:body>a &amp; b</c:body></message>",
                "<message><own:body>a &amp; b</own:body></message>",
                "<own:message xmlns='urn:other'><body xmlns='NS'>a &amp; b</body></own:message>",
                "<message><body xmlns='&#106;abber&#58;client'>a &amp; b</body></message>"
            })
    void aBodyIsInTheNamespaceOfEveryStreamHoweverItIsSpelled(String xml) {
        for (String from : READERS.keySet()) {
            for (String declared : READERS.keySet()) {
                Stanza stanza = read(from, token(from, xml.replace("NS", declared)));
                for (String to : READERS.keySet()) {
                    assertEquals(
                            List.of(Element.of("body", to).text("a & b").build()),
                            ElementReader.elements(stanza.payload(), to),
                            from + " " + declared);
                }
            }
        }
    }

    @Test
    void onlyElementsOutsideOtherNamespacesChange() {
        String kept = "<forwarded xmlns='urn:xmpp:forward:0' a='>'><x/><message xmlns='jabber:client'><body>old</body>"
                + "</message></forwarded><![CDATA[<body xmlns='jabber:client'>]]>";
        String text = "<text xmlns='urn:other'><b xmlns='jabber:client'/></text>";
        String content =
                kept + "<error>" + text + "<a xmlns='jabber:client' b='/>'/></error><thread xmlns='jabber:client'/>";

        Stanza stanza = read(Namespaces.CLIENT, token(Namespaces.CLIENT, "<message>" + content + "</message>"));

        assertEquals(
                kept + "<error>" + text + "<a b='/>'/></error><thread/>",
                stanza.content().xml());
    }

    @Test
    void aStanzaThatDeclaresNoContentNamespaceIsNotExaminedAgain() {
        Token.Child token = token(
                Namespaces.CLIENT,
                "<message xmlns='jabber:client'><body>jabber:client</body><x xmlns='jabber:x:data'/></message>");

        assertFalse(token.declaresContentNamespace());
        assertSame(token.content(), read(Namespaces.CLIENT, token).payload());
    }
}
