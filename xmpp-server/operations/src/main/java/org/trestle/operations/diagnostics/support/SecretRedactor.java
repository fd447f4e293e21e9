package org.trestle.operations.diagnostics.support;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Removes secrets from a text. It replaces the cluster's known secrets in plain, Base64 and hexadecimal form, and
 * anything that looks like a key, a token or a password.
 */
final class SecretRedactor {
    /** Shorter secrets are not replaced, because they would match many ordinary words. */
    private static final int MIN_SECRET_CHARS = 4;

    private static final String PLACEHOLDER = "[secret]";

    private static final Pattern PRIVATE_KEY = Pattern.compile(
            "-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(-----END [A-Z ]*PRIVATE KEY-----|\\z)", Pattern.DOTALL);

    /** Matches a token for joining the cluster. */
    private static final Pattern TOKEN = Pattern.compile("trestle-[a-z2-7]{30,}");

    private static final Pattern HEADER =
            Pattern.compile("(?i)\\b((?:proxy-)?authorization|(?:set-)?cookie)(\\s*[:=]\\s*)[^\\r\\n]+");
    private static final Pattern NAMED = Pattern.compile(
            "(?i)\\b(password|passwd|passphrase|shared[ _-]?secret|secret|token|api[ _-]?key)(\"?\\s*[:=]\\s*)(\"[^\"]*\"|[^\\s,;\"]+)");

    /** Matches the password in a URL such as {@code https://name:password@host}. */
    private static final Pattern URL_PASSWORD = Pattern.compile("(://[^/\\s:@]*:)[^/\\s@]+(?=@)");

    /** The forms of the known secrets by their first characters, so that one pass over a text finds them all. */
    private final Map<String, List<String>> known;

    /** @param secrets the secrets that the cluster stores in plaintext */
    SecretRedactor(Iterable<String> secrets) {
        Set<String> forms = new LinkedHashSet<>();
        for (String secret : secrets) {
            if (secret.length() >= MIN_SECRET_CHARS) {
                byte[] bytes = secret.getBytes(StandardCharsets.UTF_8);
                forms.add(secret);
                forms.add(Base64.getEncoder().withoutPadding().encodeToString(bytes));
                forms.add(Base64.getUrlEncoder().withoutPadding().encodeToString(bytes));
                forms.add(HexFormat.of().formatHex(bytes));
                forms.add(HexFormat.of().formatHex(bytes).toUpperCase(Locale.ROOT));
            }
        }
        known = forms.stream().collect(Collectors.groupingBy(form -> form.substring(0, MIN_SECRET_CHARS)));
    }

    String redact(String text) {
        String clean = withoutKnownSecrets(text);
        clean = PRIVATE_KEY.matcher(clean).replaceAll(PLACEHOLDER);
        clean = TOKEN.matcher(clean).replaceAll(PLACEHOLDER);
        clean = HEADER.matcher(clean).replaceAll("$1$2" + PLACEHOLDER);
        clean = URL_PASSWORD.matcher(clean).replaceAll("$1" + PLACEHOLDER);
        return NAMED.matcher(clean).replaceAll("$1$2" + PLACEHOLDER);
    }

    /** Secrets that overlap share one placeholder. */
    private String withoutKnownSecrets(String text) {
        StringBuilder clean = new StringBuilder(text.length());
        int copied = 0;
        for (int at = 0; at + MIN_SECRET_CHARS <= text.length(); at++) {
            for (String secret : known.getOrDefault(text.substring(at, at + MIN_SECRET_CHARS), List.of())) {
                if (text.startsWith(secret, at)) {
                    if (at >= copied) {
                        clean.append(text, copied, at).append(PLACEHOLDER);
                    }
                    copied = Math.max(copied, at + secret.length());
                }
            }
        }
        return clean.append(text, copied, text.length()).toString();
    }
}
