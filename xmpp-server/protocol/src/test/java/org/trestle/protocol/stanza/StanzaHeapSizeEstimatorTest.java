package org.trestle.protocol.stanza;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;

final class StanzaHeapSizeEstimatorTest {
    private static Message message(@Nullable Jid to, @Nullable String id) {
        return new Message(Message.Type.CHAT, to, null, id, null, Payload.EMPTY);
    }

    @Test
    void longAttributesAreCounted() {
        assertTrue(message(null, "i".repeat(100_000)).footprint() > 100_000);
        assertTrue(message(Jid.of("a@b/" + "r".repeat(1000)), null).footprint() > 3000);
    }

    @Test
    void aHugeLanguageOfTheStreamIsNotAddedToItsStanzas() {
        Tokenizer tokenizer = new Tokenizer(XmlLimits.AFTER_AUTHENTICATION);
        tokenizer.append(Unpooled.copiedBuffer("<stream xmlns='jabber:client'><message/>", StandardCharsets.UTF_8));
        assertInstanceOf(Token.Header.class, tokenizer.next());
        Token.Child message = assertInstanceOf(Token.Child.class, tokenizer.next());

        assertEquals("de-CH", lang("de-CH", message));
        assertNull(lang("x".repeat(100_000), message));
    }

    private static @Nullable String lang(String ofStream, Token.Child message) {
        return assertInstanceOf(
                        StanzaParseResult.Valid.class,
                        StanzaReader.ofClient(ofStream).read(message))
                .stanza()
                .lang();
    }

    @Test
    void aQueuedStanzaDoesNotRetainItsParsedElements() {
        Payload payload = Payload.of("<a/>".repeat(1000).getBytes(StandardCharsets.UTF_8));
        WeakReference<List<Element>> parsed = new WeakReference<>(payload.elements());
        System.gc();
        assertNull(parsed.get());
        assertEquals(1000, payload.elements().size());
    }
}
