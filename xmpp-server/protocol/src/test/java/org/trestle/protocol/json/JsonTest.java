package org.trestle.protocol.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonTest {
    @Test
    void onlyTheBytesEscapeSurrogates() {
        List<Object> value = List.of("a/ä\u001b😀", 2.0e-3);

        assertEquals("[\"a/ä\\u001B😀\",0.002]", Json.text(value));
        assertEquals(
                "[\"a/ä\\u001B\\uD83D\\uDE00\",0.002]", new String(Json.bytes(json -> Json.write(json, value)), UTF_8));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "[]", "{", "{\"a\":", "{\"a\":[1,", "{\"a\":\"b", "{\"a\":01}", "{a:1}"})
    void invalidTextIsNoObject(String text) {
        assertNull(Json.read(text));
    }

    @Test
    void textBeyondTheLimitsIsNoObject() {
        assertNull(Json.read("{\"a\":" + "[".repeat(30) + "]".repeat(30) + "}"));
        assertNull(Json.read("{\"a\":" + "1".repeat(2000) + "}"));
    }
}
