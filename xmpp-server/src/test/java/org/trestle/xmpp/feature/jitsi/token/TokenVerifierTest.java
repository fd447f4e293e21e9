package org.trestle.xmpp.feature.jitsi.token;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.InstantSource;
import java.util.Base64;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jwt.JwtClaims;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.xmpp.feature.jitsi.token.TokenSettings.KeyType;

/** Tests which tokens are valid, and the error texts for invalid ones. */
final class TokenVerifierTest {
    private static final String SECRET = "short one";
    private static final String RS256 = AlgorithmIdentifiers.RSA_USING_SHA256;

    private final TokenVerifier check = new TokenVerifier(new PublicKeyCache(System::nanoTime), InstantSource.system());

    private @Nullable String objection(KeyType proof, String key, String token) throws Exception {
        return check.rejectionReason(new TokenSettings("desk", proof, key, false, false), token)
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
    }

    private static KeyPair keys() throws Exception {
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
        for (String wrong : new String[] {"x", "a.b.c", Tokens.of(right, null, AlgorithmIdentifiers.NONE, null)}) {
            assertEquals("the token is invalid", objection(KeyType.SECRET, SECRET, wrong), wrong);
        }
    }

    /** Otherwise anybody could sign a token by using the public key as an HMAC secret. */
    @Test
    void publicKeyAcceptsOnlySignaturesOfThePrivateKey() throws Exception {
        KeyPair keys = keys();
        JwtClaims claims = Tokens.claims("standup", 300);
        assertNull(objection(KeyType.KEY, pem(keys), Tokens.of(claims, keys.getPrivate(), RS256, null)));
        assertEquals(
                "the token is signed with another key",
                objection(KeyType.KEY, pem(keys), Tokens.of(claims, keys().getPrivate(), RS256, null)));
        assertEquals("the token is invalid", objection(KeyType.KEY, pem(keys), Tokens.of(claims, pem(keys))));
    }

    @Test
    void aKeyServerIsAskedOnceForEachKey() throws Exception {
        KeyPair keys = keys();
        AtomicInteger asked = new AtomicInteger();
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        // The SHA-256 of "first key".
        String file = "/keys/"
                + PublicKeyCache.address("http://x", "first key").getPath().substring(1);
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
                        "the token's signing key is unavailable",
                        objection(KeyType.KEY_SERVER, address, Tokens.of(claims, keys.getPrivate(), RS256, "other")));
            }
            assertEquals(2, asked.get(), "a failed lookup is cached");
            assertEquals(
                    "the token does not name its signing key",
                    objection(KeyType.KEY_SERVER, address, Tokens.of(claims, keys.getPrivate(), RS256, null)));
        } finally {
            server.stop(0);
        }
    }
}
