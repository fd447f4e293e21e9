package org.trestle.node.jitsi;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.console.Await;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Confirmation;
import org.trestle.node.console.ConsoleCommand;
import org.trestle.node.console.Request;
import org.trestle.node.console.SecretFileParser;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.xmpp.DomainCommands;
import org.trestle.xmpp.feature.jitsi.JitsiInstallations;
import org.trestle.xmpp.feature.jitsi.token.PublicKeyCache;
import org.trestle.xmpp.feature.jitsi.token.TokenSettings;
import org.trestle.xmpp.feature.jitsi.token.TokenSettings.KeyType;

/**
 * The {@code xmpp jitsi tokens} commands, which make users log in with a token (JWT) that another application has
 * issued.
 */
final class TokenCommands {
    private static final String GUESTS = "--guests";
    private static final String TENANTS = "--tenants";

    private final Cluster cluster;

    TokenCommands(Cluster cluster) {
        this.cluster = cluster;
    }

    List<ConsoleCommand<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    static List<CommandDefinition<TokenCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "xmpp jitsi tokens enable",
                        "<domain> <issuer> [<key-file>] [--guests] [--tenants]",
                        "requires a token (JWT) to log in; key-file: a public key, a shared secret, or the "
                                + "URL of a key server",
                        TokenCommands::enable),
                CommandDefinition.change(
                        "xmpp jitsi tokens disable",
                        "<domain>",
                        "allows logins without a token again",
                        TokenCommands::disable));
    }

    private Confirmation enable(Request request) throws ConsoleException, IOException {
        String domain = DomainCommands.canonical(request.argument(0));
        if (JitsiInstallations.of(cluster.tables(), domain) == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "Jitsi Meet is not set up for " + domain + "; run \"xmpp jitsi enable " + domain + "\" first");
        }
        TokenSettings terms = terms(request);
        Await.appliedEverywhere(
                cluster,
                cluster.tables()
                        .commit(TokenSettings.put(Change.of(), domain, terms).build()));
        return Confirmation.of("users of " + domain + " need a token issued by " + terms.issuer() + ", signed with "
                + describeKey(terms) + (terms.guests() ? "; users without a token join as guests" : "")
                + (terms.tenants() ? "; a token is valid for the meetings of the tenant in its \"sub\" claim" : ""));
    }

    static String describeKey(TokenSettings terms) {
        return switch (terms.proof()) {
            case SECRET -> "the secret (HS256)";
            case KEY -> "the key (RS256)";
            case KEY_SERVER -> "a key from " + terms.key() + " (RS256)";
        };
    }

    /**
     * Builds the token requirements. The kind of key is detected from its form: a URL, a PEM key, or otherwise a shared
     * secret.
     */
    private static TokenSettings terms(Request request) throws ConsoleException, IOException {
        String issuer = request.argument(1);
        boolean guests = request.has(GUESTS);
        boolean tenants = request.has(TENANTS);
        String named = request.argumentOrNull(2);
        if (named == null) {
            return new TokenSettings(issuer, KeyType.SECRET, promptForSecret(request), guests, tenants);
        }
        byte[] file = isUrl(named)
                ? named.getBytes(StandardCharsets.UTF_8)
                : request.terminal().file(named);
        String text = new String(file, StandardCharsets.UTF_8).strip();
        if (isUrl(text)) {
            return new TokenSettings(issuer, KeyType.KEY_SERVER, address(text), guests, tenants);
        }
        return text.contains("-----BEGIN")
                ? new TokenSettings(issuer, KeyType.KEY, key(text, named), guests, tenants)
                : new TokenSettings(
                        issuer, KeyType.SECRET, SecretFileParser.of(file, "token secret", named), guests, tenants);
    }

    private static boolean isUrl(String text) {
        return text.startsWith("https://") || text.startsWith("http://");
    }

    private static String promptForSecret(Request request) throws ConsoleException, IOException {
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

    private static String key(String pem, String file) throws ConsoleException {
        if (pem.contains("PRIVATE KEY")) {
            throw new ConsoleException(
                    file + " contains a private key, which only the token issuer should have; give the public "
                            + "key (openssl pkey -in " + file + " -pubout). Nothing was changed");
        }
        if (PublicKeyCache.read(pem) == null) {
            throw new ConsoleException(file + " contains no readable public key or certificate (PEM)");
        }
        return pem;
    }

    /**
     * Validates a key server URL. Plain HTTP is allowed only on loopback, because an attacker who can alter keys in
     * transit could log in.
     */
    private static String address(String text) throws ConsoleException {
        URI address = parsed(text);
        boolean safe = address != null
                && address.getHost() != null
                && ("https".equals(address.getScheme())
                        || ("http".equals(address.getScheme())
                                && List.of("localhost", "127.0.0.1", "[::1]").contains(address.getHost())));
        if (!safe) {
            throw new ConsoleException("\"" + text + "\" is not an HTTPS URL such as https://keys.example.com/server");
        }
        return text;
    }

    private static @Nullable URI parsed(String text) {
        try {
            return URI.create(text);
        } catch (IllegalArgumentException none) {
            return null;
        }
    }

    private Confirmation disable(Request request) throws ConsoleException {
        String domain = DomainCommands.canonical(request.argument(0));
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
