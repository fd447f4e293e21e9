package org.trestle.operations.diagnostics.alarms.notify;

import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a webhook's URL. This class parses the authority itself, because {@link URI} cannot extract a host name
 * that contains an underscore, such as a Docker Compose service name.
 *
 * @param target the URL without credentials
 * @param credentials the decoded {@code user:password}, or null
 */
record WebhookUrl(URI target, String host, @Nullable String credentials) {
    private static final Pattern URL = Pattern.compile(
            "(?<scheme>https?://)(?:(?<user>[^/?#]*)@)?(?<authority>(?<host>[\\w.-]+|\\[[0-9A-Fa-f:.]+])(?::(?<port>\\d{1,5}))?)"
                    + "(?<rest>[/?].*)?");
    private static final int MAX_PORT = 65_535;

    /**
     * Splits a URL into its parts.
     *
     * @throws IllegalArgumentException if the URL is not an HTTP or HTTPS URL with a host
     */
    static WebhookUrl of(URI url) {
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

    /** Decodes percent-encoding. A plus sign is kept, because it stands for a space only in forms. */
    private static String decode(String text) {
        return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
        return host;
    }
}
