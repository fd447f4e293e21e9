package org.trestle.feature.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWT;
import com.nimbusds.oauth2.sdk.AuthorizationCode;
import com.nimbusds.oauth2.sdk.AuthorizationCodeGrant;
import com.nimbusds.oauth2.sdk.AuthorizationGrant;
import com.nimbusds.oauth2.sdk.ErrorObject;
import com.nimbusds.oauth2.sdk.ParseException;
import com.nimbusds.oauth2.sdk.RefreshTokenGrant;
import com.nimbusds.oauth2.sdk.ResponseType;
import com.nimbusds.oauth2.sdk.Scope;
import com.nimbusds.oauth2.sdk.TokenRequest;
import com.nimbusds.oauth2.sdk.auth.ClientAuthentication;
import com.nimbusds.oauth2.sdk.auth.ClientAuthenticationMethod;
import com.nimbusds.oauth2.sdk.auth.ClientSecretBasic;
import com.nimbusds.oauth2.sdk.auth.ClientSecretPost;
import com.nimbusds.oauth2.sdk.auth.Secret;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.id.State;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.nimbusds.oauth2.sdk.token.RefreshToken;
import com.nimbusds.openid.connect.sdk.AuthenticationRequest;
import com.nimbusds.openid.connect.sdk.Nonce;
import com.nimbusds.openid.connect.sdk.OIDCTokenResponse;
import com.nimbusds.openid.connect.sdk.UserInfoRequest;
import com.nimbusds.openid.connect.sdk.claims.IDTokenClaimsSet;
import com.nimbusds.openid.connect.sdk.op.OIDCProviderMetadata;
import com.nimbusds.openid.connect.sdk.token.OIDCTokens;
import com.nimbusds.openid.connect.sdk.validators.IDTokenValidator;
import java.net.URI;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.IdentityLink;
import org.trestle.feature.oidc.SignInFailure.Reason;

/** The provider as its discovery document describes it, and the requests to it. All methods may block. Thread-safe. */
final class OidcProvider {
    static final String DISCOVERY_PATH = "/.well-known/openid-configuration";

    private static final String OFFLINE_ACCESS = "offline_access";
    private static final int MAX_REFRESH_TOKEN_CHARS = 8192;

    /** The errors that blame a code or a refresh token. Glewlwyd sends the second. */
    private static final Set<String> GRANT_ERRORS = Set.of("invalid_grant", "invalid_code");

    /** Signatures with a public key. An ID token that is unsigned, or signed with the client secret, is refused. */
    private static final Set<JWSAlgorithm> ALGORITHMS = Stream.of(JWSAlgorithm.Family.RSA, JWSAlgorithm.Family.EC)
            .flatMap(Set::stream)
            .collect(Collectors.toUnmodifiableSet());

    /** The secrets of one sign-in, which the browser keeps while it visits the provider. */
    record PendingSignIn(String state, String nonce, String verifier, String redirectUri) {
        static PendingSignIn create(String redirectUri) {
            return new PendingSignIn(
                    new State().getValue(), new Nonce().getValue(), new CodeVerifier().getValue(), redirectUri);
        }
    }

    private final OidcSettings settings;
    private final ProviderHttpClient http;
    private final OIDCProviderMetadata metadata;
    private final ClientID client;
    private volatile JWKSet keys;

    /** Reads the discovery document and the signing keys. */
    OidcProvider(OidcSettings settings, ProviderHttpClient http) throws SignInFailure {
        this.settings = settings;
        this.http = http;
        this.client = new ClientID(settings.get(OidcOption.CLIENT_ID));
        this.metadata = discover(settings.issuer(), http);
        this.keys = downloadKeys();
    }

    private static OIDCProviderMetadata discover(String issuer, ProviderHttpClient http) throws SignInFailure {
        URI url = URI.create(issuer.replaceFirst("/$", "") + DISCOVERY_PATH);
        OIDCProviderMetadata metadata;
        try {
            metadata = OIDCProviderMetadata.parse(http.get(url));
        } catch (ParseException | IllegalArgumentException invalid) {
            throw invalid(url + " is not a discovery document", invalid);
        }
        if (!metadata.getIssuer().getValue().equals(issuer)) {
            throw new SignInFailure(
                    Reason.PROVIDER,
                    "the provider calls itself "
                            + SignInFailure.quoted(metadata.getIssuer().getValue())
                            + "; --issuer must be exactly that");
        }
        if (metadata.getAuthorizationEndpointURI() == null
                || metadata.getTokenEndpointURI() == null
                || metadata.getJWKSetURI() == null) {
            throw new SignInFailure(Reason.PROVIDER, "the provider does not offer the authorization code flow");
        }
        boolean local = OidcSettings.isPlainLoopback(url);
        for (URI endpoint : Arrays.asList(
                metadata.getAuthorizationEndpointURI(),
                metadata.getTokenEndpointURI(),
                metadata.getJWKSetURI(),
                metadata.getUserInfoEndpointURI())) {
            if (endpoint != null
                    && !"https".equals(endpoint.getScheme())
                    && !(local && OidcSettings.isPlainLoopback(endpoint))) {
                throw new SignInFailure(
                        Reason.PROVIDER,
                        "the provider's endpoint " + SignInFailure.quoted(endpoint.toString()) + " does not use HTTPS");
            }
        }
        return metadata;
    }

    private JWKSet downloadKeys() throws SignInFailure {
        try {
            JWKSet downloaded = JWKSet.parse(http.get(metadata.getJWKSetURI()));
            if (downloaded.isEmpty()) {
                throw new SignInFailure(
                        Reason.PROVIDER, "the provider publishes no signing key; give it an RSA or EC key");
            }
            return downloaded;
        } catch (java.text.ParseException invalid) {
            throw invalid(metadata.getJWKSetURI() + " is not a key set", invalid);
        }
    }

    OidcSettings settings() {
        return settings;
    }

    /** Returns the configured scopes, or else those that the provider offers and the configured claims need. */
    Scope scope() {
        Scope scope = new Scope("openid");
        String configured = settings.get(OidcOption.SCOPES);
        if (!configured.isEmpty()) {
            scope.addAll(Scope.parse(configured));
            return scope;
        }
        Scope offered = metadata.getScopes() == null ? new Scope("profile", "email") : metadata.getScopes();
        Stream.of(
                        "profile",
                        OFFLINE_ACCESS,
                        settings.usernameClaim().equals("email") ? "email" : "profile",
                        settings.usesRoles() ? settings.rolesClaim() : "profile")
                .filter(offered::contains)
                .forEach(scope::add);
        return scope;
    }

    /** Returns the URL at which a person signs in. */
    String authorizationUrl(PendingSignIn pending) {
        return new AuthenticationRequest.Builder(ResponseType.CODE, scope(), client, URI.create(pending.redirectUri()))
                .endpointURI(metadata.getAuthorizationEndpointURI())
                .state(new State(pending.state()))
                .nonce(new Nonce(pending.nonce()))
                .codeChallenge(new CodeVerifier(pending.verifier()), CodeChallengeMethod.S256)
                .build()
                .toURI()
                .toASCIIString();
    }

    /** Exchanges an authorization code for tokens, which are not validated yet. */
    OIDCTokens redeem(String code, PendingSignIn pending) throws SignInFailure {
        HTTPResponse response = requestTokens(codeGrant(code, pending));
        if (!response.indicatesSuccess()) {
            throw refusal(response, GRANT_ERRORS.contains(errorCode(response)), "authorization code");
        }
        OIDCTokens tokens = parseTokens(response);
        if (tokens.getIDToken() == null) {
            throw new SignInFailure(
                    Reason.PROVIDER, "the provider sent no ID token; allow the scope openid for this client");
        }
        return tokens;
    }

    /** Uses a refresh token. The failure has the reason {@link Reason#DENIED} only if the provider has refused that token itself. */
    OIDCTokens refresh(Grant.Refresh refresh) throws SignInFailure {
        HTTPResponse response = requestTokens(new RefreshTokenGrant(new RefreshToken(refresh.token())));
        if (response.indicatesSuccess()) {
            return parseTokens(response);
        }
        // Glewlwyd answers an invalid token and a wrong client secret alike. A wrong secret must not suspend everybody.
        String error = errorCode(response);
        boolean unexplained = response.getStatusCode() == HTTPResponse.SC_BAD_REQUEST && error.isEmpty();
        throw refusal(
                response,
                GRANT_ERRORS.contains(error) || (unexplained && blamesInventedCode(refresh.redirectUri())),
                "refresh token");
    }

    /**
     * Tests the client ID and secret with a refresh token and codes that do not exist. Returns true if the provider blames only
     * those and false if its answers are inconclusive, and throws if it blames the client's credentials.
     *
     * @param redirectUris the URIs that may be registered. Some providers blame the client for any other.
     */
    boolean acceptsClient(List<String> redirectUris) throws SignInFailure {
        HTTPResponse response = requestTokens(new RefreshTokenGrant(new RefreshToken()));
        if (blamesClient(response)) {
            throw refusal(response, false, "client");
        }
        boolean accepted = GRANT_ERRORS.contains(errorCode(response));
        for (String redirectUri : redirectUris) {
            accepted = accepted || blamesInventedCode(redirectUri);
        }
        return accepted;
    }

    private boolean blamesInventedCode(String redirectUri) throws SignInFailure {
        return GRANT_ERRORS.contains(errorCode(
                requestTokens(codeGrant(new AuthorizationCode().getValue(), PendingSignIn.create(redirectUri)))));
    }

    /**
     * Returns the refresh token if it outlasts the person's session at the provider, and otherwise an empty string. The end of
     * any other refresh token would not mean that the person has lost access.
     */
    String offlineToken(OIDCTokens tokens) {
        Scope granted = tokens.getAccessToken().getScope();
        boolean offline = scope().contains(OFFLINE_ACCESS) && (granted == null || granted.contains(OFFLINE_ACCESS));
        return offline ? refreshToken(tokens, "") : "";
    }

    /** Returns the refresh token of an answer, or {@code fallback} if it has none. A token too large to store counts as empty. */
    static String refreshToken(OIDCTokens tokens, String fallback) {
        String token = tokens.getRefreshToken() == null
                ? fallback
                : tokens.getRefreshToken().getValue();
        return token.length() > MAX_REFRESH_TOKEN_CHARS ? "" : token;
    }

    /** Validates the ID token of a sign-in, and returns its claims with those of the UserInfo endpoint. */
    PersonClaims claims(OIDCTokens tokens, PendingSignIn pending) throws SignInFailure {
        IDTokenClaimsSet idToken = validate(tokens.getIDToken(), new Nonce(pending.nonce()));
        try {
            IdentityLink person =
                    new IdentityLink(settings.issuer(), idToken.getSubject().getValue());
            return new PersonClaims(person, idToken.toJSONObject(), userInfo(tokens, person));
        } catch (IllegalArgumentException unusable) {
            throw invalid("the ID token's subject is invalid", unusable);
        }
    }

    /** Returns the claims after a refresh, whose answer need not have an ID token (OpenID Connect Core section 12.2). */
    PersonClaims claims(OIDCTokens tokens, IdentityLink person) throws SignInFailure {
        Map<String, Object> idToken = tokens.getIDToken() == null
                ? Map.of()
                : requireSubject(validate(tokens.getIDToken(), null).toJSONObject(), person);
        return new PersonClaims(person, idToken, userInfo(tokens, person));
    }

    private IDTokenClaimsSet validate(JWT idToken, @Nullable Nonce nonce) throws SignInFailure {
        try {
            try {
                return validator().validate(idToken, nonce);
            } catch (BadJOSEException perhapsNewKey) {
                keys = downloadKeys();
                return validator().validate(idToken, nonce);
            }
        } catch (BadJOSEException | JOSEException refused) {
            throw invalid("the ID token is invalid", refused);
        }
    }

    private IDTokenValidator validator() {
        return new IDTokenValidator(
                metadata.getIssuer(),
                client,
                new JWSVerificationKeySelector<SecurityContext>(ALGORITHMS, new ImmutableJWKSet<>(keys)),
                null);
    }

    private Map<String, Object> userInfo(OIDCTokens tokens, IdentityLink person) throws SignInFailure {
        if (metadata.getUserInfoEndpointURI() == null) {
            return Map.of();
        }
        HTTPResponse response = http.send(
                new UserInfoRequest(metadata.getUserInfoEndpointURI(), tokens.getAccessToken()).toHTTPRequest());
        if (!response.indicatesSuccess()) {
            throw new SignInFailure(
                    Reason.PROVIDER, "the UserInfo endpoint answered with HTTP status " + response.getStatusCode());
        }
        try {
            return requireSubject(response.getBodyAsJSONObject(), person);
        } catch (ParseException invalid) {
            throw invalid("the answer of the UserInfo endpoint is not plain JSON", invalid);
        }
    }

    private static Map<String, Object> requireSubject(Map<String, Object> claims, IdentityLink person)
            throws SignInFailure {
        if (!person.subject().equals(claims.get("sub"))) {
            throw new SignInFailure(Reason.PROVIDER, "the provider sent the claims of another subject");
        }
        return claims;
    }

    private static AuthorizationGrant codeGrant(String code, PendingSignIn pending) {
        return new AuthorizationCodeGrant(
                new AuthorizationCode(code), URI.create(pending.redirectUri()), new CodeVerifier(pending.verifier()));
    }

    private HTTPResponse requestTokens(AuthorizationGrant grant) throws SignInFailure {
        Secret secret = new Secret(settings.get(OidcOption.SECRET_FILE));
        List<ClientAuthenticationMethod> methods = metadata.getTokenEndpointAuthMethods();
        ClientAuthentication authentication =
                methods == null || methods.contains(ClientAuthenticationMethod.CLIENT_SECRET_BASIC)
                        ? new ClientSecretBasic(client, secret)
                        : new ClientSecretPost(client, secret);
        return http.send(new TokenRequest.Builder(metadata.getTokenEndpointURI(), authentication, grant)
                .build()
                .toHTTPRequest());
    }

    private static OIDCTokens parseTokens(HTTPResponse response) throws SignInFailure {
        try {
            return OIDCTokenResponse.parse(response).getOIDCTokens();
        } catch (ParseException | IllegalArgumentException invalid) {
            // The parser's message may quote a token.
            throw new SignInFailure(Reason.PROVIDER, "the answer of the token endpoint is not a token response");
        }
    }

    private static String errorCode(HTTPResponse response) {
        return Objects.requireNonNullElse(ErrorObject.parse(response).getCode(), "");
    }

    private static boolean blamesClient(HTTPResponse response) {
        String error = errorCode(response);
        return error.equals("invalid_client")
                || (response.getStatusCode() == HTTPResponse.SC_UNAUTHORIZED && !GRANT_ERRORS.contains(error));
    }

    private static SignInFailure refusal(HTTPResponse response, boolean blamesGrant, String grant) {
        String error = errorCode(response);
        String answer = " (HTTP status " + response.getStatusCode()
                + (error.isEmpty() ? "" : ", " + SignInFailure.quoted(error)) + ")";
        if (blamesGrant) {
            return new SignInFailure(Reason.DENIED, "the provider refused the " + grant + answer);
        }
        return new SignInFailure(
                Reason.PROVIDER,
                (blamesClient(response)
                                ? "the provider refused the client ID or the client secret"
                                : "the token endpoint failed; check the client secret and the redirect URI")
                        + answer);
    }

    private static SignInFailure invalid(String what, Exception cause) {
        return new SignInFailure(Reason.PROVIDER, what + ": " + SignInFailure.quoted(cause.getMessage()), cause);
    }
}
