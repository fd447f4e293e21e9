package org.trestle.xmpp.stream.transport;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.Priority;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.buffer.EvictingMemoryBudget;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;

final class InputBacklogTest {
    private final Random random = new Random(1);
    private final InputBacklog backlog = new InputBacklog(
            new EvictingMemoryBudget(ConnectionResourceBudgets.INPUT_BUFFERS, 1 << 30, new SimpleMeterRegistry()),
            Priority.ACCOUNT,
            () -> {});

    /** Most stanzas differ from their predecessor only in the ID, and the others in one further detail. */
    @Test
    void returnsEveryStanzaAsItWasAdded() {
        Queue<Token.Child> added = new ArrayDeque<>();
        for (int step = 0; step < 20_000 || !added.isEmpty(); step++) {
            if (step < 20_000 && (added.isEmpty() || random.nextBoolean())) {
                Token.Child stanza = stanza();
                added.add(stanza);
                backlog.add(stanza);
            } else {
                Token.Child expected = added.remove();
                Token.Child actual = (Token.Child) backlog.poll();
                assertEquals(expected.tag(), actual.tag());
                assertArrayEquals(expected.content(), actual.content());
                assertEquals(expected.declaresContentNamespace(), actual.declaresContentNamespace());
            }
        }
        assertNull(backlog.poll());
        assertEquals(0, backlog.bytes());
    }

    @Test
    void chargesEveryCopyOfARepeatedId() {
        StartTag tag = new StartTag("a", "message", List.of(new Attribute("id", "x".repeat(10_000))), "a");
        for (int i = 0; i < 10; i++) {
            backlog.add(new Token.Child(tag, new byte[0], false));
        }
        assertTrue(backlog.bytes() >= 100_000, "charged bytes: " + backlog.bytes());
    }

    private Token.Child stanza() {
        List<Attribute> attributes = new ArrayList<>(List.of(new Attribute("to", usually("room", "other"))));
        if (!rarely()) {
            attributes.add(new Attribute("id", usually("é😀" + random.nextInt(9), "")));
        }
        if (rarely()) {
            attributes.add(new Attribute("urn:example", "id", "prefixed" + random.nextInt(2)));
        }
        if (rarely()) {
            Collections.reverse(attributes);
        }
        byte[] content = new byte[random.nextInt(4)];
        random.nextBytes(content);
        return new Token.Child(
                new StartTag(usually("a", "b"), usually("message", "iq"), attributes, usually("a", "b")),
                content,
                rarely());
    }

    private boolean rarely() {
        return random.nextInt(10) == 0;
    }

    private String usually(String usual, String rare) {
        return rarely() ? rare : usual;
    }
}
