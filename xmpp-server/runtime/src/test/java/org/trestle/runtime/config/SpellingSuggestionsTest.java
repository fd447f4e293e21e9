package org.trestle.runtime.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

final class SpellingSuggestionsTest {

    @Test
    void nearestFirst() {
        assertEquals(List.of("status"), SpellingSuggestions.similar("statsu", List.of("status", "join", "invite")));
        assertEquals(
                List.of("initialize", "invite"),
                SpellingSuggestions.similar("in", List.of("join", "invite", "initialize", "user")));
        assertEquals(List.of(), SpellingSuggestions.similar("xyz", List.of("status", "join")));
    }

    @Test
    void alternatives() {
        assertEquals("a", SpellingSuggestions.alternatives(List.of("a")));
        assertEquals("a, b or c", SpellingSuggestions.alternatives(List.of("a", "b", "c")));
    }
}
