package org.trestle.turn.credentials;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Hmac;

/**
 * The username of time-limited credentials, as in the REST API of other TURN servers. Its form is {@code expiry:name},
 * where the expiry is in seconds since 1970 and the name identifies the user. The password is the Base64-encoded
 * HMAC-SHA1 of the username.
 *
 * <p>After a user's credentials have been revoked, new usernames have the form {@code expiry;generation:name}, where
 * the generation number identifies the revocation. The generation precedes the colon, so everything after the colon
 * belongs to the name.
 *
 * <p>The name may be followed by {@code /login=} and a reference to the login that obtained the credentials. Only the
 * issuer can interpret that reference. Quotas and the revocation of a user apply to the name without it. The
 * reference may be followed by {@code /for=} and a {@link RelayShare}.
 *
 * <p>The other forms that coturn accepts are valid too: {@code name:expiry}, and an expiry without a name.
 *
 * @param name empty if the issuer does not name its users
 * @param generation 0 if the username contains no generation
 * @param login empty if the username refers to no login
 * @param share empty if the user may use the whole relay
 */
public record TimeLimitedUsername(Instant expiry, long generation, String name, String login, String share) {
    private static final int MAX_DIGITS = 12;
    private static final String LOGIN_MARKER = "/login=";
    private static final String SHARE_MARKER = "/for=";

    /** These forms need the digits of a plausible date, so that a mistyped static user is still reported as unknown. */
    private static final Pattern NAME_FIRST = Pattern.compile("(.*):(\\d{10,12})(?:\\D.*)?");

    private static final Pattern EXPIRY_WITH_SUFFIX = Pattern.compile("(\\d{10,12})[^\\d;:][^:]*");

    public TimeLimitedUsername(Instant expiry, long generation, String name) {
        this(expiry, generation, name, "", "");
    }

    /** Parses a username. Returns null if it is not time-limited. */
    public static @Nullable TimeLimitedUsername parse(String username) {
        int colon = username.indexOf(':');
        String head = colon < 0 ? username : username.substring(0, colon);
        int semicolon = head.indexOf(';');
        long expiry = number(semicolon < 0 ? head : head.substring(0, semicolon));
        long generation = semicolon < 0 ? 0 : number(head.substring(semicolon + 1));
        if (expiry < 0 || generation < 0 || (semicolon >= 0 && colon < 0)) {
            return parseOtherForm(username);
        }
        String name = colon < 0 ? "" : username.substring(colon + 1);
        int marker = name.lastIndexOf(LOGIN_MARKER);
        String[] loginAndShare =
                (marker < 0 ? "" : name.substring(marker + LOGIN_MARKER.length())).split(SHARE_MARKER, 2);
        return new TimeLimitedUsername(
                Instant.ofEpochSecond(expiry),
                generation,
                marker < 0 ? name : name.substring(0, marker),
                loginAndShare[0],
                loginAndShare.length > 1 ? loginAndShare[1] : "");
    }

    /** Like coturn, this ignores what follows the digits of the expiry, such as the fraction of a second. */
    private static @Nullable TimeLimitedUsername parseOtherForm(String username) {
        Matcher named = NAME_FIRST.matcher(username);
        if (named.matches()) {
            return new TimeLimitedUsername(Instant.ofEpochSecond(number(named.group(2))), 0, named.group(1));
        }
        Matcher unnamed = EXPIRY_WITH_SUFFIX.matcher(username);
        return unnamed.matches()
                ? new TimeLimitedUsername(Instant.ofEpochSecond(number(unnamed.group(1))), 0, "")
                : null;
    }

    /** Parses a decimal number. Returns a negative value if the text is not a number or has too many digits. */
    private static long number(String digits) {
        if (digits.isEmpty() || digits.length() > MAX_DIGITS) {
            return -1;
        }
        long number = 0;
        for (int i = 0; i < digits.length(); i++) {
            char digit = digits.charAt(i);
            if (digit < '0' || digit > '9') {
                return -1;
            }
            number = number * 10 + (digit - '0');
        }
        return number;
    }

    /** Returns the value of the USERNAME attribute. */
    public String username() {
        return expiry.getEpochSecond() + (generation == 0 ? "" : ";" + generation) + ":" + name
                + (login.isEmpty() && share.isEmpty() ? "" : LOGIN_MARKER + login)
                + (share.isEmpty() ? "" : SHARE_MARKER + share);
    }

    /** Derives the password from {@code secret}. */
    static String password(String secret, String username) {
        return Base64.getEncoder()
                .encodeToString(Hmac.of(
                        "HmacSHA1",
                        secret.getBytes(StandardCharsets.UTF_8),
                        username.getBytes(StandardCharsets.UTF_8)));
    }
}
