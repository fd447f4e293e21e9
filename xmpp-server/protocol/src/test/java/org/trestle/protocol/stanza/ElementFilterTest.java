package org.trestle.protocol.stanza;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

final class ElementFilterTest {
    private static final ElementFilter FILTER =
            new ElementFilter(List.of("id"), element -> element.namespace().equals("urn:n"));

    private static Payload payload(String xml) {
        return Payload.of(xml.getBytes(StandardCharsets.UTF_8));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "<id xmlns='urn:n'/>",
                "<id\nxmlns=\"urn&#58;&#x6e;\" a='/>'></id >",
                "<p:id xmlns:p='urn:n'><p:id/><b><![CDATA[</p:id>]]></b></p:id>"
            })
    void removesEverySpellingAtAnyDepth(String element) {
        String xml = "%s<a b='>'>ü%s<![CDATA[<id xmlns='urn:n'/>]]><c>%s</c></a><id/>";
        assertEquals(
                xml.formatted("", "", ""),
                FILTER.removeFrom(payload(xml.formatted(element, element, element)))
                        .xml());
    }

    @Test
    void keepsContentWithoutAMatch() {
        Payload content = payload("<body>id <![CDATA[<id xmlns='urn:n'/>]]></body><id xmlns='urn:other'/>");
        assertSame(content, FILTER.removeFrom(content));
    }

    @Test
    void findsAChildByItsParsedName() {
        assertTrue(payload("<body>a</body>").hasChild("body", Namespaces.CLIENT));
        assertTrue(payload("<c:body xmlns:c='jabber:client'/>").hasChild("body", Namespaces.CLIENT));
        assertFalse(payload("<body xmlns='urn:n'/>").hasChild("body", Namespaces.CLIENT));
        assertFalse(payload("<a><body>a</body></a>").hasChild("body", Namespaces.CLIENT));
    }

    /** Parsing the result also shows that it is well-formed. */
    @Test
    void removesExactlyTheMatchesFromRandomContent() {
        Random random = new Random(26);
        for (int i = 0; i < 5000; i++) {
            Payload content = payload("<a xmlns:p='urn:n'>" + randomContent(random, 4) + "</a>");
            List<Element> left = FILTER.removeFrom(content).elements();
            assertEquals(outline(content.elements(), true), outline(left, false), content::xml);
        }
    }

    private static String randomContent(Random random, int depth) {
        List<String> texts = List.of("", "]]", "]", ">", "<![CDATA[<id>]]]>", "&lt;");
        List<String> names = List.of("id", "p:id", "idx", "a");
        List<String> attributes = List.of("", " xmlns='urn:n'", " xmlns=''", " b=\"'/>\"");
        StringBuilder xml = new StringBuilder(texts.get(random.nextInt(texts.size())));
        for (int count = depth == 0 ? 0 : random.nextInt(3); count > 0; count--) {
            String name = names.get(random.nextInt(names.size()));
            xml.append('<').append(name).append(attributes.get(random.nextInt(attributes.size())));
            xml.append(random.nextBoolean() ? "/>" : ">" + randomContent(random, depth - 1) + "</" + name + ">");
            xml.append(texts.get(random.nextInt(texts.size())));
        }
        return xml.toString();
    }

    private static List<String> outline(List<Element> elements, boolean skipMatches) {
        return elements.stream()
                .filter(each -> !(skipMatches && each.is("id", "urn:n")))
                .map(each -> each.namespace() + each.name() + outline(each.children(), skipMatches))
                .toList();
    }
}
