package org.trestle.feature.oidc;

import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.trestle.base.crypto.Hmac;
import org.trestle.base.prep.CredentialNormalizer;

/** The settings of the cluster's provider, as the operator has given them. The constructor throws {@link IllegalArgumentException}. */
record OidcSettings(Map<OidcOption, String> values) {
    private static final int DEFAULT_MAX_DAYS = 30;
    private static final int MAX_VALUE_CHARS = 2000;
    private static final int MAX_CA_CHARS = 64 << 10;

    /** The parameters of an authorization request on which the flow and its security depend. */
    private static final Set<String> RESERVED_PARAMETERS = Set.of(
            "client_id",
            "redirect_uri",
            "response_type",
            "response_mode",
            "scope",
            "state",
            "nonce",
            "code_challenge",
            "code_challenge_method",
            "request",
            "request_uri");

    OidcSettings {
        values = Map.copyOf(values);
        requireValid(values);
    }

    static void requireValid(Map<OidcOption, String> values) {
        for (OidcOption required :
                List.of(OidcOption.ISSUER, OidcOption.CLIENT_ID, OidcOption.SECRET_FILE, OidcOption.DOMAIN)) {
            if (!values.containsKey(required)) {
                throw new IllegalArgumentException(required.flag() + " is required");
            }
        }
        values.forEach((option, value) -> {
            int limit = option == OidcOption.CA_FILE ? MAX_CA_CHARS : MAX_VALUE_CHARS;
            if (value.length() > limit) {
                throw new IllegalArgumentException(option.flag() + " has more than " + limit + " characters");
            }
        });
        requireIssuer(values.getOrDefault(OidcOption.ISSUER, ""));
        if (!values.getOrDefault(OidcOption.MAX_DAYS, "1").matches("[1-9][0-9]{0,2}")) {
            throw new IllegalArgumentException("--max-days must be a number from 1 to 999");
        }
        if (!values.getOrDefault(OidcOption.NEW_LOGIN, "on").matches("on|off")) {
            throw new IllegalArgumentException("--new-login must be on or off");
        }
        mailDomains(values);
        parameters(values);
    }

    private static List<String> mailDomains(Map<OidcOption, String> values) {
        String text = values.get(OidcOption.MAIL_DOMAINS);
        try {
            return text == null
                    ? List.of()
                    : Stream.of(text.split("[,\\s]+", -1))
                            .map(CredentialNormalizer::domain)
                            .toList();
        } catch (IllegalArgumentException invalid) {
            throw new IllegalArgumentException(
                    "--mail-domains must be domains with commas between them: " + invalid.getMessage(), invalid);
        }
    }

    private static Map<String, String> parameters(Map<OidcOption, String> values) {
        Map<String, String> parameters = new LinkedHashMap<>();
        String text = values.get(OidcOption.PARAMETERS);
        for (String pair : text == null ? new String[0] : text.split("&", -1)) {
            if (!pair.matches("[\\w.-]+=([^%]|%\\p{XDigit}{2})++")) {
                throw new IllegalArgumentException(
                        "--parameters must have the form of a URL's query: NAME=VALUE&NAME=VALUE");
            }
            String name = pair.substring(0, pair.indexOf('='));
            if (RESERVED_PARAMETERS.contains(name)) {
                throw new IllegalArgumentException(
                        "--parameters cannot set " + name + ", which belongs to the sign-in itself");
            }
            parameters.put(name, URLDecoder.decode(pair.substring(name.length() + 1), StandardCharsets.UTF_8));
        }
        return parameters;
    }

    /** Returns the domains whose addresses become names in the {@link #domain}. */
    List<String> mailDomains() {
        return mailDomains(values);
    }

    /** Returns the operator's further parameters for the authorization request. */
    Map<String, String> parameters() {
        return parameters(values);
    }

    /** The messages do not quote the URL, because it may contain credentials. */
    private static void requireIssuer(String text) {
        URI url;
        try {
            url = new URI(text);
        } catch (URISyntaxException invalid) {
            throw new IllegalArgumentException("--issuer must be a URL, such as https://id.example.com", invalid);
        }
        if (url.getHost() == null || url.getUserInfo() != null || url.getQuery() != null || url.getFragment() != null) {
            throw new IllegalArgumentException(
                    "--issuer must have the form https://HOST[:PORT][/PATH], with an ASCII host name and without a user or a query");
        }
        if (!"https".equals(url.getScheme()) && !isPlainLoopback(url)) {
            throw new IllegalArgumentException(
                    "--issuer must begin with https://, because secrets would otherwise cross the network unencrypted");
        }
        if (url.getPath().endsWith(OidcProvider.DISCOVERY_PATH)) {
            throw new IllegalArgumentException("--issuer must be given without " + OidcProvider.DISCOVERY_PATH);
        }
    }

    static boolean isPlainLoopback(URI url) {
        return "http".equals(url.getScheme())
                && url.getHost() != null
                && url.getHost().matches("localhost|\\[::1]|127(\\.\\d{1,3}){3}");
    }

    /** Returns a value, or an empty string if it is not set. */
    String get(OidcOption option) {
        return values.getOrDefault(option, "");
    }

    String issuer() {
        return get(OidcOption.ISSUER);
    }

    String domain() {
        return get(OidcOption.DOMAIN);
    }

    String usernameClaim() {
        return values.getOrDefault(OidcOption.USERNAME_CLAIM, "preferred_username");
    }

    String rolesClaim() {
        return values.getOrDefault(OidcOption.ROLES_CLAIM, "groups");
    }

    /** Returns whether a sign-in after a logout needs a new login at the provider. */
    boolean requiresNewLogin() {
        return !get(OidcOption.NEW_LOGIN).equals("off");
    }

    boolean usesRoles() {
        return Stream.of(OidcOption.USER_ROLE, OidcOption.AUDIT_ROLE, OidcOption.ADMIN_ROLE)
                .anyMatch(values::containsKey);
    }

    /** Returns how long an account works after the provider has last confirmed its person. */
    Duration maxUnconfirmed() {
        String days = values.get(OidcOption.MAX_DAYS);
        return Duration.ofDays(days == null ? DEFAULT_MAX_DAYS : Integer.parseInt(days));
    }

    /** Identifies the provider and the client, to which refresh tokens are bound. */
    long clientVersion() {
        return version(issuer(), get(OidcOption.CLIENT_ID));
    }

    /** Identifies the rules that give people a role in the console. */
    long rulesVersion() {
        return version(issuer(), rolesClaim(), get(OidcOption.AUDIT_ROLE), get(OidcOption.ADMIN_ROLE));
    }

    private static long version(String... parts) {
        return ByteBuffer.wrap(Hmac.of(
                        "HmacSHA256", new byte[1], String.join("\0", parts).getBytes(StandardCharsets.UTF_8)))
                .getLong();
    }

    /** Returns the settings for display, without the secret. */
    List<String> visible() {
        return new TreeMap<>(values)
                .entrySet().stream()
                        .map(entry -> entry.getKey().flag() + " "
                                + (entry.getKey().isFromFile() ? "(stored)" : entry.getValue()))
                        .toList();
    }

    @Override
    public String toString() {
        return "OidcSettings" + visible();
    }
}
