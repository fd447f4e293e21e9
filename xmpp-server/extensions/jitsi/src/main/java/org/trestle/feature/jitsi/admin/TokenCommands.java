package org.trestle.feature.jitsi.admin;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.text.TextDecoder;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.domains.DomainArguments;
import org.trestle.feature.jitsi.token.KeyFormatException;
import org.trestle.feature.jitsi.token.SigningKeys;
import org.trestle.feature.jitsi.token.TokenSettings;
import org.trestle.feature.jitsi.token.TokenSettings.KeyType;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.SecretFileParser;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The {@code xmpp jitsi tokens} commands, which make users log in with a token (JWT) that another application has
 * issued.
 */
final class TokenCommands {
    private static final String GUESTS = "--guests";
    private static final String TENANTS = "--tenants";
    private static final int MAX_LIST_CHARS = 4000;
    private static final int MAX_STORED_KEY_BYTES = 40 << 10;
    private static final Pattern KEY_LOCATION = Pattern.compile("(?i)https?://|\\.(json|pem|crt|pub)[\"']?$");
    private static final Pattern URL_START = Pattern.compile("(?i)(https?|ftp|file)://");

    private final Cluster cluster;

    TokenCommands(Cluster cluster) {
        this.cluster = cluster;
    }

    static List<CommandDefinition<TokenCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.transaction(
                        "xmpp jitsi tokens enable",
                        "<domain> <issuer> [<key-file>] [--guests] [--tenants] [--other-issuers LIST] [--audiences LIST]",
                        "requires a token (JWT) to log in; key-file: a shared secret, public keys (PEM, DER, JWK), or the "
                                + "URL of a JWK set or key server; LIST: names separated by commas, or * for any",
                        TokenCommands::enable),
                CommandDefinition.transaction(
                        "xmpp jitsi tokens disable",
                        "<domain>",
                        "allows logins without a token again",
                        TokenCommands::disable));
    }

    private Confirmation enable(ConsoleRequest request) throws ConsoleException, IOException {
        String domain = JitsiCommands.installation(cluster, request).domain();
        List<String> otherIssuers = list(request, "--other-issuers");
        List<String> audiences = list(request, "--audiences");
        TokenSettings terms = settings(request, domain).accepting(otherIssuers, audiences);
        Await.appliedEverywhere(
                cluster,
                cluster.tables()
                        .commit(TokenSettings.put(Change.of(), domain, terms).build()));
        return Confirmation.of("users of " + domain + " need a token issued by " + terms.describeIssuers()
                + ", signed with "
                + terms.describeKey() + (terms.guests() ? "; users without a token join as guests" : "")
                + (terms.tenants() ? "; a token is valid for the meetings of the tenant in its \"sub\" claim" : ""));
    }

    private List<String> list(ConsoleRequest request, String option) throws ConsoleException {
        String text = request.option(option);
        if (text == null) {
            return List.of();
        }
        List<String> names = Stream.of(text.split(",", -1)).map(String::strip).toList();
        if (names.contains("") || text.length() > MAX_LIST_CHARS) {
            throw new ConsoleException(option + " needs names that are separated by commas, with at most "
                    + MAX_LIST_CHARS + " characters; nothing was changed");
        }
        return names;
    }

    /** Builds the token settings. The kind of key is detected from its form: a URL, public keys, or a shared secret. */
    private TokenSettings settings(ConsoleRequest request, String domain) throws ConsoleException, IOException {
        String named = request.argumentOrNull(2);
        String typed = named == null ? promptForSecret(request) : named;
        byte[] file = named == null || isUrl(named)
                ? typed.getBytes(StandardCharsets.UTF_8)
                : request.terminal().file(named);
        SecretFileParser.requireSmall(file, "key", Objects.requireNonNullElse(named, "the input"));
        Key key = key(file, named);
        key.requireUnambiguousOrInUse(TokenSettings.of(cluster.tables(), domain));
        return new TokenSettings(
                request.argument(1), key.type(), key.text(), request.has(GUESTS), request.has(TENANTS));
    }

    /**
     * A shared secret, public keys or their URL, in the stored form.
     *
     * @param objection why the file of a shared secret is ambiguous, or null
     */
    record Key(KeyType type, String text, @Nullable String objection) {
        Key(KeyType type, String text) {
            this(type, text, null);
        }

        void requireUnambiguousOrInUse(@Nullable TokenSettings stored) throws ConsoleException {
            if (objection != null && (stored == null || !stored.key().equals(text))) {
                throw new ConsoleException(objection);
            }
        }
    }

    /** @param named the name of the file, or null for a secret that was typed at the prompt */
    static Key key(byte[] file, @Nullable String named) throws ConsoleException {
        String text = TextDecoder.trim(TextDecoder.decode(file));
        if (isUrl(text)) {
            return new Key(KeyType.KEY_SERVER, storable(address(text)));
        }
        try {
            SigningKeys keys = SigningKeys.parse(file);
            if (keys != null) {
                return new Key(KeyType.KEY, storable(keys.encode()));
            }
            SecretFileParser.Reading reading = named == null
                    ? SecretFileParser.Reading.unambiguous(new String(file, StandardCharsets.UTF_8))
                    : SecretFileParser.read(file, "token secret", named);
            String secret = reading.secret();
            if (KEY_LOCATION.matcher(secret).find()) {
                throw new ConsoleException(
                        "the token secret looks like the location of a key, which is not secret; give "
                                + "the file or the complete HTTPS URL as the last argument. Nothing was changed");
            }
            return new Key(KeyType.SECRET, storable(secret), reading.objection());
        } catch (KeyFormatException unusable) {
            throw new ConsoleException(
                    (named == null || named.equals("-") ? "the input" : named) + " contains " + unusable.getMessage()
                            + ". Nothing was changed",
                    unusable);
        }
    }

    private static String storable(String key) throws ConsoleException {
        if (key.getBytes(StandardCharsets.UTF_8).length > MAX_STORED_KEY_BYTES) {
            throw new ConsoleException("the keys take more than " + (MAX_STORED_KEY_BYTES >> 10)
                    + " KiB; remove those that are not in use, or give the URL of the JWK set");
        }
        return key;
    }

    private static boolean isUrl(String text) {
        return URL_START.matcher(text).lookingAt();
    }

    private static String promptForSecret(ConsoleRequest request) throws ConsoleException, IOException {
        String secret;
        try {
            secret = request.terminal().secret("Enter token secret: ");
        } catch (ConsoleException refused) {
            throw new ConsoleException(refused.getMessage() + " (give a file that contains the token secret)", refused);
        }
        if (secret.isEmpty()) {
            throw new ConsoleException("the token secret is empty; nothing was changed");
        }
        return secret;
    }

    /**
     * Validates a key server URL. Plain HTTP is allowed only on loopback, because an attacker who can alter keys in
     * transit could log in.
     */
    private static String address(String typed) throws ConsoleException {
        String text = IdnConverter.url(typed);
        URI address = parsed(text);
        boolean safe = address != null
                && address.getHost() != null
                && ("https".equalsIgnoreCase(address.getScheme())
                        || ("http".equalsIgnoreCase(address.getScheme())
                                && List.of("localhost", "127.0.0.1", "[::1]").contains(address.getHost())));
        if (!safe) {
            throw new ConsoleException("\"" + text + "\" is not an HTTPS URL such as https://keys.example.com/server");
        }
        return text;
    }

    private static @Nullable URI parsed(String text) {
        try {
            return URI.create(text);
        } catch (IllegalArgumentException failure) {
            return null;
        }
    }

    private Confirmation disable(ConsoleRequest request) throws ConsoleException {
        String domain = DomainArguments.canonical(request.argument(0));
        if (TokenSettings.of(cluster.tables(), domain) == null) {
            return Confirmation.of(domain + " does not require tokens; nothing was changed");
        }
        Await.appliedEverywhere(
                cluster,
                cluster.tables()
                        .commit(TokenSettings.put(Change.of(), domain, null).build()));
        return Confirmation.of("users of " + domain + " no longer need a token");
    }
}
