package org.trestle.feature.jitsi.token;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jwt.JwtClaims;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.feature.jitsi.token.TokenSettings.KeyType;

/** Tests which tokens are valid, and the error texts for invalid ones. */
@Tag("slow")
final class TokenVerifierTest {
    private static final String SECRET = "short one";
    private static final String RS256 = AlgorithmIdentifiers.RSA_USING_SHA256;

    private static KeyPair keys;

    private final TokenVerifier check = new TokenVerifier(
            new KeyServerClient(new PublicKeyCache(KeyDownloader::download, () -> 0)), InstantSource.system());

    private @Nullable String objection(KeyType proof, String key, String token) throws Exception {
        return check.rejectionReason(new TokenSettings("desk", proof, key, false, false), token)
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
    }

    @BeforeAll
    static void generateSharedKeys() throws Exception {
        keys = generateKeys();
    }

    private static KeyPair generateKeys() throws Exception {
        return KeyPairGenerator.getInstance("RSA").generateKeyPair();
    }

    private static String pem(KeyPair keys) {
        return "-----BEGIN PUBLIC KEY-----\n"
                + Base64.getMimeEncoder().encodeToString(keys.getPublic().getEncoded())
                + "\n-----END PUBLIC KEY-----\n";
    }

    @Test
    void verifiesTokensWithASecret() throws Exception {
        JwtClaims right = Tokens.claims("standup", 300);
        assertNull(objection(KeyType.SECRET, SECRET, Tokens.of(right, SECRET)));
        assertEquals("the token is signed with another key", objection(KeyType.SECRET, SECRET, Tokens.of(right, "x")));
        assertEquals(
                "the token has expired",
                objection(KeyType.SECRET, SECRET, Tokens.of(Tokens.claims("standup", -300), SECRET)));
        JwtClaims other = Tokens.claims("standup", 300);
        other.setIssuer("somebody");
        assertEquals("the token has the wrong issuer", objection(KeyType.SECRET, SECRET, Tokens.of(other, SECRET)));
        JwtClaims nowhere = Tokens.claims("standup", 300);
        nowhere.unsetClaim("room");
        assertEquals("the token has no room claim", objection(KeyType.SECRET, SECRET, Tokens.of(nowhere, SECRET)));
    }

    @Test
    void everyRefusalNamesItsCause() throws Exception {
        JwtClaims claims = Tokens.claims("standup", 300);
        JwtClaims textTime = Tokens.claims("standup", 300);
        textTime.setClaim("exp", "tomorrow");
        JwtClaims reversed = Tokens.claims("standup", 300);
        reversed.setClaim("iat", reversed.getExpirationTime().getValue() + 10);
        String header = Tokens.of(claims, SECRET).split("\\.", -1)[0];
        Map<String, String> causes = Map.of(
                "x",
                "three parts",
                "a.b.c",
                "header",
                "a.b.c.d.e",
                "encrypted",
                header + ".eA.eA",
                "payload",
                Tokens.of(textTime, SECRET),
                "must be numbers",
                Tokens.of(reversed, SECRET),
                "inconsistent",
                Tokens.of(claims, null, AlgorithmIdentifiers.NONE, null),
                "not signed",
                Tokens.of(claims, generateKeys().getPrivate(), RS256, null),
                "signed with RS256, but the server has a shared secret");
        for (Map.Entry<String, String> cause : causes.entrySet()) {
            String reason = String.valueOf(objection(KeyType.SECRET, SECRET, cause.getKey()));
            assertTrue(reason.contains(cause.getValue()), reason);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "RSA, 2048, RS256 RS384 RS512 PS256 PS384 PS512",
        "EC, 256, ES256",
        "EC, 384, ES384",
        "EC, 521, ES512",
        "Ed25519, 255, EdDSA"
    })
    void acceptsTheAlgorithmsOfAPublicKey(String type, int bits, String algorithms) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(type);
        generator.initialize(bits);
        KeyPair keys = generator.generateKeyPair();
        for (String algorithm : algorithms.split(" ", -1)) {
            String token = Tokens.of(Tokens.claims("standup", 300), keys.getPrivate(), algorithm, "a");
            assertNull(objection(KeyType.KEY, pem(keys), token), algorithm);
            assertNull(objection(KeyType.KEY, keySet(keys, "a"), token), algorithm);
            assertEquals("no key has the token's key ID (kid)", objection(KeyType.KEY, keySet(keys, "b"), token));
        }
    }

    @Test
    void acceptsTheAlgorithmsOfASecret() throws Exception {
        for (String algorithm : List.of("HS384", "HS512")) {
            String token = Tokens.of(Tokens.claims("standup", 300), Tokens.secret(SECRET), algorithm, null);
            assertNull(objection(KeyType.SECRET, SECRET, token), algorithm);
        }
    }

    /** An earlier release stored the first line of any file without PEM markers as the secret. */
    @Test
    void aPublicKeyThatWasStoredAsASecretVerifiesNoHmac() throws Exception {
        JwtClaims claims = Tokens.claims("standup", 300);
        String bare = Base64.getEncoder().encodeToString(keys.getPublic().getEncoded());
        for (String stored : List.of(bare, keySet(keys, "a"), bare.substring(0, 64), "{")) {
            assertNotNull(objection(KeyType.SECRET, stored, Tokens.of(claims, stored)), stored);
        }
        assertNull(objection(KeyType.SECRET, bare, Tokens.of(claims, keys.getPrivate(), RS256, null)));
    }

    private static String keySet(KeyPair keys, String id) throws Exception {
        JsonWebKey key = JsonWebKey.Factory.newJwk(keys.getPublic());
        key.setKeyId(id);
        return new JsonWebKeySet(key).toJson();
    }

    @Test
    void downloadsAKeySetAndExplainsUnusableAnswers() throws Exception {
        Map<String, String> files = Map.of(
                "/jwks.json", keySet(keys, "a"),
                "/v2.0/keys", keySet(keys, "a"),
                "/page.json", "<!DOCTYPE html>",
                "/huge.json", "x".repeat(SigningKeys.MAX_FILE_BYTES + 1));
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            String body = files.get(exchange.getRequestURI().getPath());
            exchange.sendResponseHeaders(body == null ? 503 : 200, 0);
            exchange.getResponseBody().write(String.valueOf(body).getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        server.start();
        try {
            String base = "http://127.0.0.1:" + server.getAddress().getPort();
            String token = Tokens.of(Tokens.claims("standup", 300), keys.getPrivate(), RS256, "a");
            assertNull(objection(KeyType.KEY_SERVER, base + "/jwks.json", token));
            assertNull(objection(KeyType.KEY_SERVER, base + "/v2.0/keys", token));
            for (Map.Entry<String, String> cause : Map.of("/page.json", "HTML", "/huge.json", "256 KiB", "/down", "503")
                    .entrySet()) {
                String reason = String.valueOf(objection(KeyType.KEY_SERVER, base + cause.getKey(), token));
                assertTrue(reason.contains(cause.getValue()), reason);
            }
        } finally {
            server.stop(0);
        }
    }

    /** Otherwise anybody could sign a token by using the public key as an HMAC secret. */
    @Test
    void publicKeyAcceptsOnlySignaturesOfThePrivateKey() throws Exception {
        JwtClaims claims = Tokens.claims("standup", 300);
        assertNull(objection(KeyType.KEY, pem(keys), Tokens.of(claims, keys.getPrivate(), RS256, null)));
        assertEquals(
                "the token is signed with another key",
                objection(
                        KeyType.KEY, pem(keys), Tokens.of(claims, generateKeys().getPrivate(), RS256, null)));
        assertEquals(
                "the token is signed with HS256, but the key is for RS256, RS384, RS512, PS256, PS384, PS512",
                objection(KeyType.KEY, pem(keys), Tokens.of(claims, pem(keys))));
    }

    @Test
    void aKeyServerIsAskedOnceForEachKey() throws Exception {
        AtomicInteger asked = new AtomicInteger();
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        // The SHA-256 of "first key".
        String file = "/keys/"
                + KeyServerClient.address("http://x", "first key").getPath().substring(1);
        server.createContext("/", exchange -> {
            asked.incrementAndGet();
            byte[] body = pem(keys).getBytes(StandardCharsets.UTF_8);
            boolean there = exchange.getRequestURI().getPath().equals(file);
            exchange.sendResponseHeaders(there ? 200 : 404, there ? body.length : -1);
            if (there) {
                exchange.getResponseBody().write(body);
            }
            exchange.close();
        });
        server.start();
        try {
            String address = "http://127.0.0.1:" + server.getAddress().getPort() + "/keys";
            JwtClaims claims = Tokens.claims("standup", 300);
            for (int i = 0; i < 3; i++) {
                assertNull(objection(
                        KeyType.KEY_SERVER, address, Tokens.of(claims, keys.getPrivate(), RS256, "first key")));
                assertEquals(
                        "the token's signing key is unavailable: the key server answered with HTTP status 404",
                        objection(KeyType.KEY_SERVER, address, Tokens.of(claims, keys.getPrivate(), RS256, "other")));
            }
            assertEquals(3, asked.get(), "two keys, and the URL itself in case it is a JWK set");
            assertEquals(
                    "the token does not name its signing key: the key server answered with HTTP status 404",
                    objection(KeyType.KEY_SERVER, address, Tokens.of(claims, keys.getPrivate(), RS256, null)));
        } finally {
            server.stop(0);
        }
    }

    @Test
    void acceptsListsOfIssuersAndAudiences() throws Exception {
        JwtClaims claims = Tokens.claims("standup", 300);
        claims.setIssuer("portal");
        claims.setAudience("chat", "meet");
        assertNull(objection(claims, List.of("app", "portal"), List.of("meet")));
        assertNull(objection(claims, List.of("*"), List.of("*")));
        assertEquals("the token has the wrong issuer", objection(claims, List.of("app"), List.of("meet")));
        assertEquals("the token has the wrong audience", objection(claims, List.of("portal"), List.of("mail")));
        claims.unsetClaim("aud");
        assertEquals("the token has no audience claim (aud)", objection(claims, List.of("portal"), List.of("meet")));
    }

    private @Nullable String objection(JwtClaims claims, List<String> issuers, List<String> audiences)
            throws Exception {
        TokenSettings settings = new TokenSettings("desk", KeyType.SECRET, SECRET, false, false, issuers, audiences);
        return check.rejectionReason(settings, Tokens.of(claims, SECRET))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
    }
}
