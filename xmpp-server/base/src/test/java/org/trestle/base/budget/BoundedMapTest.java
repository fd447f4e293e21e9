package org.trestle.base.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BoundedMapTest {
    @ParameterizedTest
    @CsvSource({"true, a, b", "false, b, a"})
    void readingProtectsAnEntryOnlyInAnLruMap(boolean lru, String kept, String dropped) {
        BoundedMap<String, String> map = lru ? BoundedMap.lru(2) : BoundedMap.fifo(2);
        map.put("a", "a");
        assertNull(map.nextEviction());
        map.put("b", "b");
        assertEquals("a", map.get("a"));
        assertEquals(dropped, map.nextEviction());
        map.put("c", "c");
        assertEquals(Set.of(kept, "c"), map.keySet());
    }
}
