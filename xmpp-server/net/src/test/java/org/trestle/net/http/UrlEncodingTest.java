package org.trestle.net.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class UrlEncodingTest {
    private static final String RAW_UMLAUT =
            new String("ü".getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);

    @Test
    void onlyAnAmpersandSeparatesParameters() {
        assertEquals(
                Map.of("room", List.of("a;b#c?d e", "ü"), "relay", List.of("")),
                UrlEncoding.query("/x?room=a;b#c?d+e&&relay&room=" + RAW_UMLAUT));
    }

    @Test
    void pathKeepsPlusAndNumberSigns() {
        assertEquals("/a+b#c ü", UrlEncoding.path("/a+b#c%20%C3%BC?d=%"));
    }

    @Test
    void refusesOtherEncodings() {
        assertThrows(IllegalArgumentException.class, () -> UrlEncoding.query("/?room=%FC"));
        assertThrows(IllegalArgumentException.class, () -> UrlEncoding.path("/%FC"));
    }

    @Test
    void printableTargetHasTheSameMeaning() {
        assertEquals("/?a=%20%C3%BC%23", UrlEncoding.printable("/?a=%20" + RAW_UMLAUT + "#"));
    }
}
