package org.trestle.base.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import org.junit.jupiter.api.Test;

final class TerminalEscaperTest {
    @Test
    void escapesControlCharacters() {
        assertEquals("a\\nb\\u001b[2J\\u202ec\\u009b", TerminalEscaper.of("a\nb\u001b[2J\u202ec\u009b"));
        assertEquals("\\ud800x\\udb40\\udc01", TerminalEscaper.of("\ud800x\udb40\udc01"));
        assertEquals("a\\u00a0b", TerminalEscaper.of("a\u00a0b"));
    }

    @Test
    void keepsOrdinaryNames() {
        for (String name : new String[] {"", "alice@example.com", "Zoë 日本 😀", "DOMAIN\\user", "\"x\""}) {
            assertSame(name, TerminalEscaper.of(name));
        }
    }

    @Test
    void keepsLineFeedsInMultiLineText() {
        assertEquals("a\nb\\u000d\n", TerminalEscaper.lines("a\nb\r\n"));
        assertEquals("{\"name\":\"\\u202e\"}\n", TerminalEscaper.json("{\"name\":\"\u202e\"}\n"));
    }

    @Test
    void truncatesLongNames() {
        assertEquals("\"xxx…\"", TerminalEscaper.quoted("x".repeat(500), 3));
        assertEquals("\"\\\"\"", TerminalEscaper.quoted("\"", 3));
        assertEquals("\"😀😀…\"", TerminalEscaper.quoted("😀😀😀", 2));
    }
}
