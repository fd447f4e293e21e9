package org.trestle.bridge.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("selection")
final class ReceivedOriginSetTest {
    private static final int COUNT = 3 * ReceivedOriginSet.GENERATION_SIZE;

    private final ReceivedOriginSet origins = new ReceivedOriginSet(() -> 0);

    private long countNew(String sender, int first) {
        return IntStream.range(0, COUNT)
                .filter(i -> origins.add(sender + "/" + (first + i)))
                .count();
    }

    @Test
    void duplicatesBeyondBothGenerationsAreRecognizedAlsoWhenNumbersWrapAround() {
        int first = Integer.MAX_VALUE - 1000;
        assertTrue(origins.add("quiet/7"));
        assertTrue(origins.add("!link/7"));
        assertEquals(COUNT, countNew("busy", first));
        assertEquals(0, countNew("busy", first));
        assertFalse(origins.add("quiet/7"));
        assertTrue(origins.add("!link/3"), "a late error is new");
        assertTrue(origins.add("quiet/9"));
        assertTrue(origins.add("quiet/8"), "a stanza that was overtaken recently is new");
    }
}
