package org.trestle.protocol.xml;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayInputStream;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;

/** Checks the writer's output against the JDK's parser. */
final class XmlWriterTest {
    private static final List<String> PIECES = List.of(
            "a",
            "b",
            "1",
            "-",
            ":",
            "xml",
            "xmlns",
            "ns1",
            " ",
            "'",
            "\"",
            "<",
            ">",
            "&",
            "]]>",
            "\t",
            "\n",
            "\r",
            "\0",
            "\u001b",
            "\u0085",
            "é",
            "\u2070",
            "\ud83d",
            "\ude00",
            "\ud83d\ude00",
            "\ufffd",
            "\ufffe",
            "\uffff");

    private static final List<String> NAMESPACES =
            List.of("", "", "urn:a", Namespaces.XML, Namespaces.XMLNS, "\0", "\uffff");

    private static DocumentBuilder parser() throws Exception {
        return DocumentBuilderFactory.newDefaultNSInstance().newDocumentBuilder();
    }

    private static org.w3c.dom.Element parse(DocumentBuilder parser, byte[] xml) throws Exception {
        return parser.parse(new ByteArrayInputStream(xml)).getDocumentElement();
    }

    private static String text(Random random) {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(4); i > 0; i--) {
            text.append(
                    random.nextInt(8) == 0
                            ? String.valueOf((char) random.nextInt(0x10000))
                            : PIECES.get(random.nextInt(PIECES.size())));
        }
        return text.toString();
    }

    private static String namespace(Random random) {
        return random.nextInt(4) == 0 ? text(random) : NAMESPACES.get(random.nextInt(NAMESPACES.size()));
    }

    private static Element element(Random random, int depth) {
        Element.Builder element = Element.of(text(random), namespace(random));
        for (int i = random.nextInt(random.nextBoolean() ? 3 : 12); i > 0; i--) {
            element.attribute(new Attribute(namespace(random), text(random), text(random)));
        }
        for (int i = random.nextInt(3); i > 0 && depth > 0; i--) {
            element.text(text(random)).child(element(random, depth - 1));
        }
        return element.build();
    }

    /** Applies the production Char of XML 1.0 2.2. */
    private static String expected(String text) {
        StringBuilder out = new StringBuilder();
        text.codePoints()
                .map(c -> c == 9
                                || c == 10
                                || c == 13
                                || (c >= 32 && c < 0xD800)
                                || (c >= 0xE000 && c <= 0xFFFD)
                                || c > 0xFFFF
                        ? c
                        : 0xFFFD)
                .forEach(out::appendCodePoint);
        return out.toString();
    }

    @Test
    void everyTreeIsWellFormed() throws Exception {
        DocumentBuilder parser = parser();
        for (int seed = 0; seed < 3000; seed++) {
            Element element = element(new Random(seed), 3);
            org.w3c.dom.Element parsed = parse(parser, XmlWriter.bytes(List.of(element), ""));
            assertEquals(element.content().size(), parsed.getChildNodes().getLength(), "seed " + seed);
        }
    }

    @Test
    void valuesKeepEveryLegalCharacter() throws Exception {
        DocumentBuilder parser = parser();
        for (int seed = 0; seed < 3000; seed++) {
            Random random = new Random(seed);
            String value = text(random) + text(random);
            ByteBuf out = Unpooled.buffer();
            ByteBufUtil.writeUtf8(out, "<e" + XmlWriter.attribute("a", value) + " b=");
            XmlOutputBuffer bytes = XmlOutputBuffer.begin();
            bytes.quoted(out, value);
            bytes.flush(out);
            ByteBufUtil.writeUtf8(out, ">" + XmlWriter.doubleQuotable(value) + "</e>");
            org.w3c.dom.Element parsed = parse(parser, ByteBufUtil.getBytes(out));
            assertEquals(
                    Collections.nCopies(3, expected(value)),
                    List.of(parsed.getAttribute("a"), parsed.getAttribute("b"), parsed.getTextContent()),
                    "seed " + seed);
            assertEquals(expected(value).equals(value), XmlWriter.isLegal(value), "seed " + seed);
        }
    }

    /** Payloads are relayed byte for byte, so the tokenizer must not accept a name that recipients reject. */
    @Test
    void tokenizerRejectsNamesThatOtherParsersReject() {
        assertEquals("größe", Element.parse("<größe/>").name());
        for (String xml : List.of("<\ud83d\ude00/>", "<a\u2070/>", "<a \u0132='1'/>", "<a xmlns:\u3001='urn:a'/>")) {
            assertThrows(IllegalArgumentException.class, () -> Element.parse(xml), xml);
        }
    }
}
