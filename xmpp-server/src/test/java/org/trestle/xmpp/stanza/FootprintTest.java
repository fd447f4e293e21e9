package org.trestle.xmpp.stanza;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.xml.Element;

final class FootprintTest {
    private static Message message(@Nullable Jid to, @Nullable String id) {
        return new Message(Message.Type.CHAT, to, null, id, null, Payload.EMPTY);
    }

    @Test
    void longAttributesAreCounted() {
        assertTrue(message(null, "i".repeat(100_000)).footprint() > 100_000);
        assertTrue(message(Jid.of("a@b/" + "r".repeat(1000)), null).footprint() > 3000);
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
