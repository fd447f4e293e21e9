package org.trestle.net.outbound;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WebhookHeadersTest {
    private static final Instant NOW = Instant.ofEpochSecond(1_000_000_000);

    /** The expected signatures come from the JavaScript library of Standard Webhooks. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "000102030405060708090a0b0c0d0e0f|v1,kTxjRHsmhYDz+EfSOFV54YjtQoYEdc4SxC9RpfkLzaM=",
                "whsec_AAECAwQFBgcICQoLDA0ODw==|v1,CBxOi62Wz1WUhKuvypC7/IoJ2gMZMIKDRrEfKPBHvCc=",
                "not-base64-at-all|v1,1pBIouHxrfODqrWaBB/zaD85tLchub/uXtgsr0j9P8s=",
            })
    void signsAsStandardWebhooksDoes(String secret, String signature) {
        Map<String, String> headers = WebhookUrl.of(URI.create("https://example.com"))
                .post(new byte[] {'{', '}'}, secret, "event", NOW)
                .headers();
        assertEquals("41196390-92e6-3c55-aa8b-e348e4d9260d", headers.get("webhook-id"));
        assertEquals("1000000000", headers.get("webhook-timestamp"));
        assertEquals(signature, headers.get("webhook-signature"));
    }

    @ParameterizedTest
    @CsvSource({"120, 120", "'Sun, 09 Sep 2001 01:47:40 GMT', 60", "soon, 0", "-5, 0", "'', 0"})
    void readsRetryAfter(String value, long seconds) {
        var response = new OutboundHttpClient.Response(429, Map.of("retry-after", value), ByteBuffer.allocate(0));
        assertEquals(seconds, response.retryAfter(NOW).toSeconds());
    }
}
