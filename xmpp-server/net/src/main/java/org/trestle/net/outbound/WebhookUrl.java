package org.trestle.net.outbound;

import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Hmac;

/**
 * The parts of a webhook's URL. This class parses the authority itself, because {@link URI} cannot extract a host name
 * that contains an underscore, such as a Docker Compose service name.
 *
 * @param target the URL without credentials
 * @param credentials the decoded {@code user:password}, or null
 */
public record WebhookUrl(URI target, String host, @Nullable String credentials) {
    private static final Pattern URL = Pattern.compile(
            "(?<scheme>https?://)(?:(?<user>[^/?#]*)@)?(?<authority>(?<host>[\\w.-]+|\\[[0-9A-Fa-f:.]+])(?::(?<port>\\d{1,5}))?)"
                    + "(?<rest>[/?].*)?");
    private static final int MAX_PORT = 65_535;

    /**
     * Splits a URL into its parts.
     *
     * @throws IllegalArgumentException if the URL is not an HTTP or HTTPS URL with a host
     */
    public static WebhookUrl of(URI url) {
        Matcher parts = URL.matcher(url.toASCIIString());
        if (!parts.matches() || (parts.group("port") != null && Integer.parseInt(parts.group("port")) > MAX_PORT)) {
            throw new IllegalArgumentException("invalid webhook URL");
        }
        String user = parts.group("user");
        String rest = parts.group("rest");
        return new WebhookUrl(
                URI.create(parts.group("scheme") + parts.group("authority") + (rest == null ? "" : rest)),
                parts.group("host"),
                user == null ? null : decode(user.contains(":") ? user : user + ":"));
    }

    /**
     * Builds the request that posts JSON to this URL. A signed request also has the headers of Standard Webhooks.
     *
     * @param secret the key with which the body is signed (HMAC-SHA256), or null for no signature
     * @param identity a text that is equal only for the retries of one message
     */
    public OutboundHttpClient.Request post(byte[] json, @Nullable String secret, String identity, Instant now) {
        Map<String, String> headers = new HashMap<>(Map.of("Content-Type", "application/json", "Accept", "*/*"));
        if (credentials != null) {
            headers.put(
                    "Authorization",
                    "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8)));
        }
        if (secret != null) {
            byte[] signature = Hmac.of("HmacSHA256", secret.getBytes(StandardCharsets.UTF_8), json);
            headers.put("X-Trestle-Signature", "sha256=" + HexFormat.of().formatHex(signature));
            String id = UUID.nameUUIDFromBytes(identity.getBytes(StandardCharsets.UTF_8))
                    .toString();
            byte[] prefix = (id + "." + now.getEpochSecond() + ".").getBytes(StandardCharsets.UTF_8);
            headers.put("webhook-id", id);
            headers.put("webhook-timestamp", Long.toString(now.getEpochSecond()));
            headers.put(
                    "webhook-signature",
                    "v1,"
                            + Base64.getEncoder()
                                    .encodeToString(Hmac.of("HmacSHA256", standardKey(secret), prefix, json)));
        }
        return new OutboundHttpClient.Request("POST", target, headers, ByteBuffer.wrap(json));
    }

    /** Decodes a secret as the libraries of Standard Webhooks do. A generated secret is hexadecimal, and so valid Base64. */
    private static byte[] standardKey(String secret) {
        String encoded = secret.replaceFirst("^whsec_", "");
        return encoded.length() % 4 == 0 && encoded.matches("[A-Za-z0-9+/]+={0,2}")
                ? Base64.getDecoder().decode(encoded)
                : secret.getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Returns why a response does not confirm the delivery, or null if it does.
     *
     * @param setting names the place where the operator sets the URL
     */
    public static @Nullable String refusal(int status, String setting) {
        if (status / 100 == 2) {
            return null;
        }
        String refusal = "the server responded with status " + status;
        if (status == HttpURLConnection.HTTP_UNAUTHORIZED) {
            return refusal + "; check the user name and password in " + setting;
        }
        return status / 100 == 3 ? refusal + "; redirects are not followed, so configure the final URL" : refusal;
    }

    /** Decodes percent-encoding. A plus sign is kept, because it stands for a space only in forms. */
    private static String decode(String text) {
        return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
        return host;
    }
}
