package org.trestle.feature.federation.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.ElementReader;
import org.trestle.protocol.xml.Namespaces;

final class ContentNamespaceTest {
    private static final String FORWARDED =
            "<forwarded xmlns='urn:xmpp:forward:0'><message xmlns='jabber:client'><body>old</body></message></forwarded>";

    private static Message message(String payload) {
        return new Message(
                Message.Type.CHAT, null, null, null, null, Payload.of(payload.getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void leavesPayloadsWithoutADeclaredContentNamespaceUntouched() {
        for (String payload : List.of("", "<body>jabber:client and jabber:server</body>", FORWARDED)) {
            Message message = message(payload);
            assertSame(message, ContentNamespace.outbound(message));
            assertSame(message, ContentNamespace.inbound(message));
        }
    }

    /** Each random payload mixes children that inherit, declare and prefix the namespace. */
    @Test
    void childrenEndUpInTheNamespaceOfTheStreamHoweverTheyAreSpelled() {
        Random random = new Random(32);
        for (int round = 0; round < 200; round++) {
            boolean outbound = random.nextBoolean();
            String source = outbound ? Namespaces.CLIENT : Namespaces.SERVER;
            List<String> spellings = List.of(
                    "<body>a &amp; b</body>",
                    "<body xmlns='" + source + "'>a &amp; b</body>",
                    "<c:body xmlns:c=\"" + source + "\"><![CDATA[a & b]]></c:body>",
                    FORWARDED);
            List<Integer> chosen = random.ints(1 + random.nextInt(4), 0, spellings.size())
                    .boxed()
                    .toList();
            Message message = message(chosen.stream().map(spellings::get).collect(Collectors.joining()));
            Stanza translated = outbound ? ContentNamespace.outbound(message) : ContentNamespace.inbound(message);

            String target = outbound ? Namespaces.SERVER : Namespaces.CLIENT;
            Element body = Element.of("body", target).text("a & b").build();
            assertEquals(
                    chosen.stream()
                            .map(index -> index == 3 ? Element.parse(FORWARDED) : body)
                            .toList(),
                    ElementReader.elements(translated.payload(), target));
        }
    }
}
