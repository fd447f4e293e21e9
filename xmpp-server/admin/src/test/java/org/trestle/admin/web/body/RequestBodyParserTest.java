package org.trestle.admin.web.body;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.peer.ConnectionPeer;

final class RequestBodyParserTest {
    private static final String FORM = RequestBodyParser.FORM;
    private static final String JSON = "application/json";
    private static final String BYTE_ORDER_MARK = "\ufeff";

    private static Map<String, List<String>> parse(String type, String body) {
        return RequestBodyParser.of(request(type, body));
    }

    private static HttpRequest request(String type, String body) {
        return new HttpRequest(
                "POST",
                "/",
                Map.of(),
                "/",
                new DefaultHttpHeaders().add("Content-Type", type),
                body.getBytes(StandardCharsets.UTF_8),
                ConnectionPeer.direct(new InetSocketAddress("192.0.2.1", 1)),
                true,
                "a.example",
                new CompletableFuture<>(),
                () -> {});
    }

    private static Map<String, List<String>> password(String value) {
        return Map.of("password", List.of(value));
    }

    private static void assertRefused(String reason, String type, String body) {
        String message = String.valueOf(assertThrows(IllegalArgumentException.class, () -> parse(type, body))
                .getMessage());
        assertTrue(message.contains(reason), message);
        assertFalse(message.contains("teapot"), message);
    }

    @Test
    void keepsCharactersThatCurlDoesNotEncode() {
        for (String value : List.of("a#long-one", "rain;snow", "rainbow7;", "#", "=a==", "schön?ja", "a b", "日本")) {
            assertEquals(password(value), parse(FORM, "password=" + value));
        }
    }

    @Test
    void readsBodyFromFileAsEditorsSaveIt() {
        assertEquals(password("a"), parse(FORM, BYTE_ORDER_MARK + "password=a\r\n"));
        assertEquals(password("a\n"), parse(FORM, "password=a%0A\n"));
        assertEquals(password("a"), parse(JSON, BYTE_ORDER_MARK + "{\"password\":\"a\"}\n"));
    }

    @Test
    void refusesOtherEncodings() {
        assertRefused("not UTF-8", FORM + "; charset=ISO-8859-1", "password=teapot%FCn");
        for (String body : List.of("password=teapot", "{\"password\":\"teapot\"}")) {
            String withoutMark = new String(body.getBytes(StandardCharsets.UTF_16LE), StandardCharsets.UTF_8);
            assertRefused("UTF-16 needs a byte order mark", body.startsWith("{") ? JSON : FORM, withoutMark);
        }
        assertEquals(password("\ufffd"), parse(JSON, "{\"password\":\"\ufffd\"}"));
        assertRefused("not UTF-8", FORM, "password=teapot%FCn");
    }

    @Test
    void aClientOfApiV1MayEndEveryFieldWithAnAmpersand() {
        assertEquals(
                Map.of("username", List.of("a"), "password", List.of("teapot")),
                RequestBodyParser.form(request(FORM, "username=a&password=teapot&")));
    }

    @Test
    void refusesWhatWouldChangeAValue() {
        assertRefused("%25", FORM, "password=teapot50%");
        assertRefused("%25", FORM, "password=teapot%4");
        assertRefused("%26", FORM, "password=teapot&");
        assertRefused("%26", FORM, "password=teapot&&jid=a");
        assertRefused("more than 1000", FORM, "a=1&".repeat(1000) + "password=teapot");
        assertRefused("looks like JSON", FORM, "{\"password\":\"teapot\"}");
        assertRefused("more than once", JSON, "{\"password\":\"teapot\",\"password\":null}");
        assertRefused("surrogate", JSON, "{\"password\":\"teapot\\ud800\"}");
    }

    @Test
    void everyEncodedValueArrivesUnchanged() {
        int[] alphabet = "ab%&=+;#? \r\n{\"ä€😀".codePoints().toArray();
        Random random = new Random(55);
        for (int round = 0; round < 3000; round++) {
            StringBuilder value = new StringBuilder();
            random.ints(random.nextInt(9), 0, alphabet.length).forEach(index -> value.appendCodePoint(alphabet[index]));
            assertEquals(
                    password(value.toString()),
                    parse(FORM, "password=" + URLEncoder.encode(value.toString(), StandardCharsets.UTF_8)));
        }
    }
}
