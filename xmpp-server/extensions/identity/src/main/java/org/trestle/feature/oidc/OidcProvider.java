package org.trestle.feature.oidc;

import com.google.common.primitives.Longs;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWT;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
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
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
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
    private static final String ACCESS_TYPE = "access_type";
    private static final int MAX_REFRESH_TOKEN_CHARS = 8192;

    /** A provider repeats its login form for ever if {@code max_age} passes before the person has got through its other pages. */
    private static final Duration MIN_MAX_AGE = Duration.ofMinutes(15);

    /** The errors that blame a code or a refresh token. Glewlwyd sends the second. */
    private static final Set<String> GRANT_ERRORS = Set.of("invalid_grant", "invalid_code");

    /** The errors that say nothing about a person, because they blame the client's registration or the provider's condition. */
    private static final Set<String> IMPERSONAL_ERRORS = Set.of(
            "invalid_client",
            "unauthorized_client",
            "unsupported_grant_type",
            "invalid_scope",
            "server_error",
            "temporarily_unavailable",
            "slow_down");

    /** Signatures with a public key. An ID token that is unsigned, or signed with the client secret, is refused. */
    private static final Set<JWSAlgorithm> ALGORITHMS = Stream.of(JWSAlgorithm.Family.RSA, JWSAlgorithm.Family.EC)
            .flatMap(Set::stream)
            .collect(Collectors.toUnmodifiableSet());

    /** The fields in which Keycloak and AD FS announce that a refresh token ends with the person's session. */
    private static final List<String> LIFETIME_FIELDS = List.of("refresh_expires_in", "refresh_token_expires_in");

    /**
     * The secrets of one sign-in, which the browser keeps while it visits the provider.
     *
     * @param consent whether this visit asks for consent, because an earlier one has yielded no refresh token
     * @param trial whether the result is only shown
     * @param loginAfter the time after which the person must have logged in at the provider, or null if any session suffices
     */
    record PendingSignIn(
            String state,
            String nonce,
            String verifier,
            String redirectUri,
            boolean consent,
            boolean trial,
            @Nullable Instant loginAfter) {
        static PendingSignIn create(String redirectUri, boolean consent, boolean trial, @Nullable Instant loginAfter) {
            return new PendingSignIn(
                    new State().getValue(),
                    new Nonce().getValue(),
                    new CodeVerifier().getValue(),
                    redirectUri,
                    consent,
                    trial,
                    loginAfter);
        }

        PendingSignIn againForConsent() {
            return create(redirectUri, true, trial, loginAfter);
        }

        PendingSignIn againForLoginAfter(Instant logout) {
            return create(redirectUri, false, trial, logout);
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
    String authorizationUrl(PendingSignIn pending, Instant now) {
        AuthenticationRequest.Builder request = new AuthenticationRequest.Builder(
                        ResponseType.CODE, scope(), client, URI.create(pending.redirectUri()))
                .endpointURI(metadata.getAuthorizationEndpointURI())
                .state(new State(pending.state()))
                .nonce(new Nonce(pending.nonce()))
                .codeChallenge(new CodeVerifier(pending.verifier()), CodeChallengeMethod.S256);
        Map<String, String> parameters = parameters(pending);
        Instant loginAfter = pending.loginAfter();
        if (loginAfter != null) {
            askForLogin(parameters, Duration.between(loginAfter, now), pending.consent());
        }
        parameters.forEach(request::customParameter);
        return request.build().toURI().toASCIIString();
    }

    /**
     * {@code max_age} lets the provider accept a session that has begun since the logout, and obliges it to send {@code auth_time}
     * (OpenID Connect Core section 3.1.2.1). The visit for consent follows the new login, and must not repeat it.
     */
    private static void askForLogin(Map<String, String> parameters, Duration sinceLogout, boolean consent) {
        long seconds = Math.max(sinceLogout.toSeconds(), MIN_MAX_AGE.toSeconds());
        Long chosen = Longs.tryParse(parameters.getOrDefault("max_age", ""));
        parameters.put("max_age", Long.toString(chosen == null ? seconds : Math.min(chosen, seconds)));
        if (!consent && sinceLogout.compareTo(MIN_MAX_AGE) < 0) {
            // Entra ID accepts only one value, so this replaces the operator's.
            parameters.put("prompt", "login");
        }
    }

    /**
     * OpenID Connect Core section 11 requires {@code prompt=consent} for offline access, and Google has a parameter in place of
     * the scope. The first visit omits both, because Entra ID refuses that prompt if only administrators may consent.
     */
    private Map<String, String> parameters(PendingSignIn pending) {
        Map<String, String> parameters = new LinkedHashMap<>(settings.parameters());
        if (pending.consent()) {
            parameters.put("prompt", "consent");
            if (!scope().contains(OFFLINE_ACCESS)) {
                parameters.put(ACCESS_TYPE, "offline");
            }
        }
        return parameters;
    }

    private boolean asksForOfflineAccess(PendingSignIn pending) {
        return scope().contains(OFFLINE_ACCESS)
                || "offline".equals(parameters(pending).get(ACCESS_TYPE));
    }

    /** Returns whether a second visit may yield the refresh token that this answer lacks, and the operator wants one. */
    boolean needsConsent(OIDCTokenResponse answer, PendingSignIn pending) {
        return !pending.consent()
                && answer.getTokens().getRefreshToken() == null
                && (settings.get(OidcOption.SCOPES).isEmpty() || asksForOfflineAccess(pending));
    }

    /** Exchanges an authorization code for tokens, which are not validated yet. */
    OIDCTokenResponse redeem(String code, PendingSignIn pending) throws SignInFailure {
        HTTPResponse response = requestTokens(codeGrant(code, pending));
        if (!response.indicatesSuccess()) {
            throw refusal(response, GRANT_ERRORS.contains(errorCode(response)), "authorization code");
        }
        OIDCTokenResponse answer = parseTokens(response);
        if (answer.getOIDCTokens().getIDToken() == null) {
            throw new SignInFailure(
                    Reason.PROVIDER, "the provider sent no ID token; allow the scope openid for this client");
        }
        return answer;
    }

    /** Uses a refresh token. The failure has the reason {@link Reason#DENIED} only if the provider has refused that token itself. */
    OIDCTokens refresh(Grant.Refresh refresh) throws SignInFailure {
        HTTPResponse response = requestTokens(new RefreshTokenGrant(new RefreshToken(refresh.token())));
        if (response.indicatesSuccess()) {
            return parseTokens(response).getOIDCTokens();
        }
        // Some providers answer a refused token and a wrong client secret alike, and that must suspend nobody.
        throw refusal(
                response,
                GRANT_ERRORS.contains(errorCode(response))
                        || (mayBlamePerson(response) && blamesInventedCode(refresh.redirectUri())),
                "refresh token");
    }

    /**
     * Providers refuse a person with many codes besides {@code invalid_grant}, so every code counts that has no other
     * meaning. Entra ID sends {@code interaction_required}, and Glewlwyd sends none. Dex sends {@code invalid_request}, with
     * status 500 if its own directory no longer has the person.
     */
    private static boolean mayBlamePerson(HTTPResponse response) {
        String error = errorCode(response);
        return !IMPERSONAL_ERRORS.contains(error)
                && switch (response.getStatusCode()) {
                    case HTTPResponse.SC_BAD_REQUEST -> true;
                    case HTTPResponse.SC_UNAUTHORIZED, HTTPResponse.SC_FORBIDDEN -> !error.isEmpty();
                    case HTTPResponse.SC_SERVER_ERROR -> error.equals("invalid_request");
                    default -> false;
                };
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
        return GRANT_ERRORS.contains(errorCode(requestTokens(
                codeGrant(new AuthorizationCode().getValue(), PendingSignIn.create(redirectUri, false, false, null)))));
    }

    /**
     * Returns the refresh token if it outlasts the person's session at the provider, and otherwise an empty string. The end of
     * any other refresh token would not mean that the person has lost access.
     */
    String offlineToken(OIDCTokenResponse answer, PendingSignIn pending) {
        // Entra ID grants offline access without listing it in the scope of its answer.
        Scope granted = answer.getTokens().getAccessToken().getScope();
        boolean listed = granted != null && granted.contains(OFFLINE_ACCESS);
        boolean endsWithSession = LIFETIME_FIELDS.stream()
                .anyMatch(field -> answer.getCustomParameters().get(field) instanceof Number seconds
                        && seconds.longValue() > 0
                        && seconds.longValue() < settings.maxUnconfirmed().toSeconds());
        return asksForOfflineAccess(pending) && (listed || !endsWithSession)
                ? refreshToken(answer.getOIDCTokens(), "")
                : "";
    }

    /** Returns the refresh token of an answer, or {@code fallback} if it has none. A token too large to store counts as empty. */
    static String refreshToken(OIDCTokens tokens, String fallback) {
        String token = tokens.getRefreshToken() == null
                ? fallback
                : tokens.getRefreshToken().getValue();
        return token.length() > MAX_REFRESH_TOKEN_CHARS ? "" : token;
    }

    /** Validates the ID token of a sign-in, and returns its claims with those from the other sources. */
    PersonClaims claims(OIDCTokens tokens, PendingSignIn pending) throws SignInFailure {
        IDTokenClaimsSet idToken = validate(tokens.getIDToken(), new Nonce(pending.nonce()));
        try {
            IdentityLink person =
                    new IdentityLink(settings.issuer(), idToken.getSubject().getValue());
            return new PersonClaims(
                    person, idToken.toJSONObject(), userInfo(tokens, person), accessTokenClaims(tokens, person));
        } catch (IllegalArgumentException unusable) {
            throw invalid("the ID token's subject is invalid", unusable);
        }
    }

    /** Returns the claims after a refresh, whose answer need not have an ID token (OpenID Connect Core section 12.2). */
    PersonClaims claims(OIDCTokens tokens, IdentityLink person) throws SignInFailure {
        Map<String, Object> idToken = tokens.getIDToken() == null
                ? Map.of()
                : requireSubject(validate(tokens.getIDToken(), null).toJSONObject(), person);
        return new PersonClaims(person, idToken, userInfo(tokens, person), accessTokenClaims(tokens, person));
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

    /** Keycloak sends roles only in the access token. A token that is opaque, or that only another service can verify, has no claims. */
    private Map<String, Object> accessTokenClaims(OIDCTokens tokens, IdentityLink person) {
        DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
        processor.setJWSTypeVerifier(
                new DefaultJOSEObjectTypeVerifier<>(JOSEObjectType.JWT, new JOSEObjectType("at+jwt"), null));
        processor.setJWSKeySelector(new JWSVerificationKeySelector<>(ALGORITHMS, new ImmutableJWKSet<>(keys)));
        try {
            JWTClaimsSet claims = processor.process(tokens.getAccessToken().getValue(), null);
            return person.issuer().equals(claims.getIssuer())
                            && person.subject().equals(claims.getSubject())
                    ? claims.toJSONObject()
                    : Map.of();
        } catch (java.text.ParseException | BadJOSEException | JOSEException opaque) {
            return Map.of();
        }
    }

    /** Returns null if the endpoint refuses the access token, as that of AD FS does when the token is for the application. */
    private @Nullable Map<String, Object> userInfo(OIDCTokens tokens, IdentityLink person) throws SignInFailure {
        if (metadata.getUserInfoEndpointURI() == null) {
            return Map.of();
        }
        HTTPResponse response = http.send(
                new UserInfoRequest(metadata.getUserInfoEndpointURI(), tokens.getAccessToken()).toHTTPRequest());
        if (response.getStatusCode() == HTTPResponse.SC_UNAUTHORIZED
                || response.getStatusCode() == HTTPResponse.SC_FORBIDDEN) {
            return null;
        }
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

    private static OIDCTokenResponse parseTokens(HTTPResponse response) throws SignInFailure {
        try {
            return OIDCTokenResponse.parse(response);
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
