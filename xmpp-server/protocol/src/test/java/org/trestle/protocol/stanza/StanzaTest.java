package org.trestle.protocol.stanza;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;

final class StanzaTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "<message from='a@b/c' to='d@e' id='1' type='chat' xml:lang='de'><body>gr&#xF6;&#223;e "
                        + " <![CDATA[<]]></body></message>",
                "<message to='d@e'><x  xmlns=\"y\" /></message>",
                "<presence/>",
                "<presence from='a@b/c' type='unavailable'/>",
                "<iq id='1&apos;2' type='result'/>",
                "<iq to='b' id='1' type='get'><query xmlns='jabber:iq:version'/></iq>",
            })
    void roundTripsUnchanged(String text) {
        assertEquals(text, written(valid(text, Namespaces.CLIENT)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "<message from='a@b/Zo&apos;ë' id='1&lt;2' type='groupchat' xml:lang='de'><body>%s</body></message>",
                "<message from='a@b' type='groupchat'><subject>%s</subject></message>",
                "<message><body>%s</body></message>",
                "<message id='%s'/>",
            })
    void aBroadcastIsSerializedLikeAnyMessage(String pattern) {
        for (int length : new int[] {1, 1_950, 2_048, 9_000
        }) { // These lengths are around the size of the writer's internal array.
            String text = pattern.formatted("x".repeat(length));
            Message plain = (Message) valid(text, Namespaces.CLIENT);
            Message shared = (Message) valid(text, Namespaces.CLIENT);
            shared.prepareBroadcast();
            assertEquals(text, written(shared));
            for (Jid to : List.of(Jid.of("d@e/it's"), Jid.of("f@g"))) {
                assertEquals(written(plain.withTo(to)), written(shared.withTo(to)));
                assertEquals(alone(plain.withTo(to)), alone(shared.withTo(to)));
            }
        }
    }

    @Test
    void aBroadcastPayloadCanBeReused() {
        Jid from = Jid.of("a@b/c");
        Payload content = Payload.of("<x/>".getBytes(StandardCharsets.UTF_8));
        new Message(Message.Type.CHAT, null, from, "1", null, content).prepareBroadcast();
        assertEquals(
                List.of(
                        "<message from='d@e' id='1' type='chat'><x/></message>",
                        "<message from='a@b/c' id='2' type='chat'><x/></message>",
                        "<message from='a@b/c' id='1' type='error'><x/></message>",
                        "<message from='a@b/c' id='1' type='chat' xml:lang='de'><x/></message>",
                        "<presence from='a@b/c' id='1'><x/></presence>"),
                Stream.of(
                                new Message(Message.Type.CHAT, null, Jid.of("d@e"), "1", null, content),
                                new Message(Message.Type.CHAT, null, from, "2", null, content),
                                new Message(Message.Type.ERROR, null, from, "1", null, content),
                                new Message(Message.Type.CHAT, null, from, "1", "de", content),
                                new Presence(Presence.Type.AVAILABLE, null, from, "1", null, content))
                        .map(StanzaTest::written)
                        .toList());
    }

    @Test
    void textIsEscapedWhereverItHasTo() {
        assertEquals(
                "<x a='&apos;b&amp;&lt;c'>plain</x><x>d&lt;e'&gt;</x>",
                Payload.of(
                                Element.of("x", Namespaces.CLIENT)
                                        .attribute("a", "'b&<c")
                                        .text("plain")
                                        .build(),
                                Element.of("x", Namespaces.CLIENT).text("d<e'>").build())
                        .xml());
    }

    @Test
    void goesFromOneStreamToAnotherUnchanged() {
        String text = "<message to='d@e'><body>x</body><y xmlns='z'/></message>";
        assertEquals(text, written(valid(text, Namespaces.COMPONENT)));
        assertEquals(
                "x",
                present(valid(text, Namespaces.COMPONENT).child("body", Namespaces.CLIENT))
                        .text());
    }

    @Test
    void aPrefixedStanzaIsReserialized() {
        assertEquals(
                "<message><b xmlns='other'/><body>x</body></message>",
                written(valid(
                        "<c:message xmlns:c='jabber:client' xmlns='other'><b/><c:body>x</c:body></c:message>",
                        Namespaces.CLIENT)));
    }

    @Test
    void readsNamesWithoutParsing() {
        Payload payload = valid(
                        "<iq id='1' type='get'> <q:query xmlns:q='r' a='b'><x/></q:query><y/></iq>", Namespaces.CLIENT)
                .content();
        assertEquals("query", payload.firstName());
        assertEquals("r", payload.firstNamespace());
        assertEquals(2, payload.elements().size());
        assertSame(payload.elements(), payload.elements());
        assertNull(Payload.EMPTY.firstName());
        assertNull(valid("<message>text</message>", Namespaces.CLIENT).content().firstName());
    }

    @Test
    void parsesItsPayloadOnDemand() {
        String text = "<message from='a@b/c' to='d@e' id='1' type='chat' xml:lang='de'><body>x</body></message>";
        Element tree = valid(text, Namespaces.CLIENT).element();
        assertEquals(text.replace("<message", "<message xmlns='jabber:client'"), tree.toString());
        assertEquals("x", present(tree.child("body", Namespaces.CLIENT)).text());
    }

    @Test
    void senderAndRecipientCanBeReplaced() {
        Stanza stanza = valid("<message to='d@e'><body>x</body></message>", Namespaces.CLIENT);
        Stanza moved = stanza.withFrom(Jid.of("a@b/c")).withTo(null);
        assertEquals("<message from='a@b/c'><body>x</body></message>", written(moved));
        assertSame(stanza.content(), moved.content());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "<message to='a b@c' id='1' from='x@y'/> | <message from='a b@c' to='x@y' id='1' type='error'><error"
                        + " type='modify'><jid-malformed",
                "<presence to='a&lt;&amp;&apos;'/> | <presence from='a&lt;&amp;&apos;' type='error'>",
                "<message to='' id='1'/> | <message id='1' type='error'><error type='modify'><jid-malformed",
                "<presence type='no' id='1'/> | <presence id='1' type='error'><error type='modify'><bad-request",
                "<iq id='1'/> | <iq id='1' type='error'><error type='modify'><bad-request",
                "<iq id='1' type='put'/> | <iq id='1' type='error'><error type='modify'><bad-request",
                "<iq id='1' type='get'/> | <iq id='1' type='error'><error type='modify'><bad-request",
                "<iq type='get'><x/></iq> | <iq type='error'><error type='modify'><bad-request",
            })
    void invalidStanzasGetAnError(String text, String reply) {
        StanzaParseResult.Refused refused =
                assertInstanceOf(StanzaParseResult.Refused.class, read(text, Namespaces.CLIENT));
        String written = written(present(refused.reply()));
        assertEquals(reply, written.substring(0, Math.min(reply.length(), written.length())));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "<message type='error' to='@'/>",
                "<iq type='result' to='@' id='1'/>",
                "<iq type='error'/>",
                "<presence type='error' to='@'/>"
            })
    void errorsAndResultsAreNeverAnswered(String text) {
        assertNull(assertInstanceOf(StanzaParseResult.Refused.class, read(text, Namespaces.CLIENT))
                .reply());
    }

    @Test
    void reportsStreamErrors() {
        assertInstanceOf(StanzaParseResult.BadSender.class, read("<message from='@'/>", Namespaces.CLIENT));
        assertInstanceOf(StanzaParseResult.Unknown.class, read("<note/>", Namespaces.CLIENT));
        assertInstanceOf(StanzaParseResult.Unknown.class, read("<message xmlns='other'/>", Namespaces.CLIENT));
    }

    @Test
    void anUnknownTypeOfMessageIsNormal() {
        assertEquals("<message/>", written(valid("<message type='strange'/>", Namespaces.CLIENT)));
    }

    @Test
    void theLanguageOfTheStreamIsThatOfItsStanzas() {
        StanzaParseResult reading = StanzaReader.ofClient("fr").read(child("<message/>", Namespaces.CLIENT));
        assertEquals(
                "<message xml:lang='fr'/>",
                written(assertInstanceOf(StanzaParseResult.Valid.class, reading).stanza()));
    }

    @Test
    void anErrorHasConditionAndText() {
        Stanza stanza = valid("<iq from='a@b/c' to='d' id='7' type='set'><x/></iq>", Namespaces.CLIENT);
        StanzaError error = StanzaError.of(StanzaError.Condition.SERVICE_UNAVAILABLE, "nobody is there");
        assertEquals(
                "<iq from='d' to='a@b/c' id='7' type='error'><error type='cancel'><service-unavailable"
                        + " xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'/><text xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'"
                        + " xml:lang='en'>nobody is there</text></error></iq>",
                written(present(error.error(stanza))));
    }

    private static Stanza valid(String text, String namespace) {
        return assertInstanceOf(StanzaParseResult.Valid.class, read(text, namespace))
                .stanza();
    }

    private static StanzaParseResult read(String text, String namespace) {
        StanzaReader reader =
                namespace.equals(Namespaces.CLIENT) ? StanzaReader.ofClient(null) : StanzaReader.ofComponent(null);
        return reader.read(child(text, namespace));
    }

    private static Token.Child child(String text, String namespace) {
        Tokenizer tokenizer = new Tokenizer(XmlLimits.BEFORE_AUTHENTICATION);
        tokenizer.append(Unpooled.copiedBuffer("<s xmlns='" + namespace + "'>" + text, StandardCharsets.UTF_8));
        assertInstanceOf(Token.Header.class, tokenizer.next());
        return assertInstanceOf(Token.Child.class, tokenizer.next());
    }

    private static String written(Stanza stanza) {
        ByteBuf out = Unpooled.buffer();
        stanza.encode(out);
        return out.toString(StandardCharsets.UTF_8);
    }

    private static String alone(Stanza stanza) {
        ByteBuf out = Unpooled.buffer();
        stanza.encodeStandalone(out);
        return out.toString(StandardCharsets.UTF_8);
    }

    private static <T> T present(@Nullable T value) {
        assertNotNull(value);
        return value;
    }
}
