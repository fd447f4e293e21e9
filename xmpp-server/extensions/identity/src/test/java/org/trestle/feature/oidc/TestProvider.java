package org.trestle.feature.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.oauth2.sdk.pkce.CodeChallenge;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.nimbusds.oauth2.sdk.util.URLUtils;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Tables;

/**
 * An OpenID provider on loopback that can misbehave, which a real one cannot be made to do. It requires PKCE, accepts each code
 * and each refresh token once, and sends no ID token after a refresh.
 */
public final class TestProvider implements AutoCloseable {
    public static final String CLIENT = "trestle";
    public static final String SECRET = "the-client-secret";

    private record Authorization(String subject, Map<String, List<String>> request) {}

    /** The claims of each subject. Removing a subject disables the person. */
    final Map<String, Map<String, Object>> people = new ConcurrentHashMap<>();

    /** Replaces entries of the discovery document. */
    final Map<String, Object> discovery = new ConcurrentHashMap<>();

    /** Replaces claims of the UserInfo endpoint. An empty string removes the claim. */
    final Map<String, Object> userInfo = new ConcurrentHashMap<>();

    volatile ECKey key = newKey();
    volatile Function<JWTClaimsSet.Builder, String> idTokens = claims -> sign(claims, key);
    volatile String secret = SECRET;

    /** Answers every path that ends like this with status 503, unless it is null. */
    volatile @Nullable String failingPath;

    volatile Runnable beforeAnswer = () -> {};

    /** Whether refusals of a refresh request have no body, as with Glewlwyd. */
    volatile boolean terse;

    /** The status and the error code with which a refresh token is refused. */
    volatile Map.Entry<Integer, String> refusal = Map.entry(400, "invalid_grant");

    /** Decides from the authorization request whether a code yields a refresh token. */
    volatile Predicate<Map<String, List<String>>> offline = request -> true;

    /** Further fields of the token endpoint's answers. */
    final Map<String, Object> tokenFields = new ConcurrentHashMap<>();

    volatile int userInfoStatus = 200;

    /** Decides from the authorization request how long ago the person has logged in. With null, the ID token does not say. */
    volatile Function<Map<String, List<String>>, @Nullable Duration> loginAge = request -> Duration.ZERO;

    private final Map<String, Authorization> codes = new ConcurrentHashMap<>();
    private final Map<String, String> refreshTokens = new ConcurrentHashMap<>();
    private final HttpServer server;

    public TestProvider() throws IOException {
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", this::answer);
        server.start();
    }

    public String issuer() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** Stores the settings for this provider. */
    public void configure(Tables tables, String domain) {
        new OidcSettingsStore(tables)
                .put(new OidcSettings(Map.of(
                        OidcOption.ISSUER,
                        issuer(),
                        OidcOption.CLIENT_ID,
                        CLIENT,
                        OidcOption.SECRET_FILE,
                        SECRET,
                        OidcOption.DOMAIN,
                        domain)));
    }

    /** Acts as the person's browser at the provider, and returns the query of the redirect back. */
    Map<String, List<String>> authorize(String url, String subject) {
        Map<String, List<String>> request =
                URLUtils.parseParameters(URI.create(url).getRawQuery());
        String code = UUID.randomUUID().toString();
        codes.put(code, new Authorization(subject, request));
        return Map.of("code", List.of(code), "state", request.get("state"));
    }

    static ECKey newKey() {
        try {
            return new ECKeyGenerator(Curve.P_256)
                    .keyID(UUID.randomUUID().toString())
                    .generate();
        } catch (JOSEException missing) {
            throw new AssertionError(missing);
        }
    }

    static String sign(JWTClaimsSet.Builder claims, ECKey key) {
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(key.getKeyID()).build(), claims.build());
        try {
            token.sign(new ECDSASigner(key));
        } catch (JOSEException missing) {
            throw new AssertionError(missing);
        }
        return token.serialize();
    }

    private void answer(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        beforeAnswer.run();
        String failing = failingPath;
        try (exchange) {
            switch (failing != null && path.endsWith(failing) ? "" : path) {
                case OidcProvider.DISCOVERY_PATH -> reply(exchange, 200, metadata());
                case "/keys" -> reply(exchange, 200, new JWKSet(key).toJSONObject());
                case "/token" -> token(exchange);
                case "/userinfo" -> {
                    String subject = exchange.getRequestHeaders()
                            .getFirst("Authorization")
                            .substring("Bearer ".length());
                    if (userInfoStatus != 200) {
                        reply(exchange, userInfoStatus, Map.of());
                        return;
                    }
                    Map<String, Object> claims = new HashMap<>(people.get(subject));
                    claims.put("sub", subject);
                    claims.putAll(userInfo);
                    claims.values().removeIf(""::equals);
                    reply(exchange, 200, claims);
                }
                default -> reply(exchange, 503, Map.of());
            }
        }
    }

    private Map<String, Object> metadata() {
        Map<String, Object> document = new HashMap<>(Map.of(
                "issuer", issuer(),
                "authorization_endpoint", issuer() + "/authorize",
                "token_endpoint", issuer() + "/token",
                "userinfo_endpoint", issuer() + "/userinfo",
                "jwks_uri", issuer() + "/keys",
                "subject_types_supported", List.of("public"),
                "scopes_supported", List.of("openid", "profile", "offline_access")));
        document.putAll(discovery);
        return document;
    }

    private void token(HttpExchange exchange) throws IOException {
        Map<String, List<String>> form =
                URLUtils.parseParameters(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
        boolean refresh = form.containsKey("refresh_token");
        String expected =
                "Basic " + Base64.getEncoder().encodeToString((CLIENT + ":" + secret).getBytes(StandardCharsets.UTF_8));
        boolean known = expected.equals(exchange.getRequestHeaders().getFirst("Authorization"));
        Map<String, Object> tokens = new HashMap<>();
        boolean issues = refresh
                || !known
                || !codes.containsKey(form.get("code").get(0))
                || offline.test(codes.get(form.get("code").get(0)).request());
        String subject = !known
                ? null
                : refresh ? refreshTokens.get(form.get("refresh_token").get(0)) : redeem(form, tokens);
        if (subject != null && people.containsKey(subject)) {
            if (refresh) {
                refreshTokens.remove(form.get("refresh_token").get(0));
            }
            if (issues) {
                String next = UUID.randomUUID().toString();
                refreshTokens.put(next, subject);
                tokens.put("refresh_token", next);
            }
            tokens.putAll(Map.of("access_token", subject, "token_type", "Bearer"));
            tokens.putAll(tokenFields);
            reply(exchange, 200, tokens);
        } else if (refresh && terse) {
            exchange.sendResponseHeaders(400, -1);
        } else if (refresh && known) {
            reply(exchange, refusal.getKey(), Map.of("error", refusal.getValue()));
        } else {
            reply(exchange, known ? 400 : 401, Map.of("error", known ? "invalid_grant" : "invalid_client"));
        }
    }

    private @Nullable String redeem(Map<String, List<String>> form, Map<String, Object> tokens) {
        Authorization granted = codes.remove(form.get("code").get(0));
        String challenge = CodeChallenge.compute(
                        CodeChallengeMethod.S256,
                        new CodeVerifier(form.get("code_verifier").get(0)))
                .getValue();
        if (granted == null
                || !granted.request().get("code_challenge").equals(List.of(challenge))
                || !granted.request().get("redirect_uri").equals(form.get("redirect_uri"))) {
            return null;
        }
        Instant now = Instant.now();
        Duration age = loginAge.apply(granted.request());
        JWTClaimsSet.Builder claims = new JWTClaimsSet.Builder()
                .issuer(issuer())
                .subject(granted.subject())
                .audience(CLIENT)
                .issueTime(Date.from(now))
                .claim("auth_time", age == null ? null : now.minus(age).getEpochSecond())
                .expirationTime(Date.from(Instant.now().plusSeconds(600)))
                .claim("nonce", granted.request().get("nonce").get(0));
        people.get(granted.subject()).forEach(claims::claim);
        tokens.put("id_token", idTokens.apply(claims));
        return granted.subject();
    }

    private static void reply(HttpExchange exchange, int status, Map<String, ?> json) throws IOException {
        byte[] body = JSONObjectUtils.toJSONString(json).getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().add("Content-Type", "application/json");
        exchange.getResponseHeaders().add("Connection", "close"); // This avoids the delay of Nagle's algorithm.
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
