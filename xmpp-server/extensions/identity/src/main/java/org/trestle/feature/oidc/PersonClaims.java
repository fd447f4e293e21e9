package org.trestle.feature.oidc;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.auth.accounts.IdentityLink;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.feature.oidc.SignInFailure.Reason;

/**
 * What the provider says about a person, and what the settings make of it.
 *
 * @param idToken the claims of the validated ID token, which take precedence; empty if a refresh has returned none
 * @param userInfo the claims of the UserInfo endpoint; empty if the provider has none, and null if it has refused the access token
 * @param accessToken the claims of the access token if the provider has signed it for this person, and otherwise empty
 */
record PersonClaims(
        IdentityLink person,
        Map<String, Object> idToken,
        @Nullable Map<String, Object> userInfo,
        Map<String, Object> accessToken) {
    private static final int MAX_LISTED_CHARS = 1000;

    /** The claims that serve the protocol, and say nothing about the person. */
    private static final Set<String> PROTOCOL_CLAIMS = Set.of(
            "iss", "aud", "azp", "exp", "iat", "nbf", "jti", "typ", "sid", "nonce", "at_hash", "c_hash", "auth_time");

    Access access(OidcSettings settings) {
        Object claim = claim(settings.rolesClaim());
        List<?> roles = claim instanceof List<?> list ? list : claim == null ? List.of() : List.of(claim);
        Predicate<OidcOption> has = option -> !settings.get(option).isEmpty() && roles.contains(settings.get(option));
        if (has.test(OidcOption.ADMIN_ROLE)) {
            return Access.ADMIN;
        }
        if (has.test(OidcOption.AUDIT_ROLE)) {
            return Access.AUDIT;
        }
        return settings.get(OidcOption.USER_ROLE).isEmpty() || has.test(OidcOption.USER_ROLE)
                ? Access.USER
                : Access.NONE;
    }

    /**
     * Returns whether the ID token proves a login at the provider within this time. Both of its times come from the provider's
     * clock, which therefore need not agree with the cluster's. They are whole seconds.
     */
    boolean provesLoginWithin(Duration time) {
        return idToken.get("auth_time") instanceof Number login
                && idToken.get("iat") instanceof Number issued
                && issued.longValue() - login.longValue() <= Math.ceilDiv(time.toMillis(), 1000);
    }

    boolean hasRoles(OidcSettings settings) {
        return claim(settings.rolesClaim()) != null;
    }

    boolean hasRolesInUserInfo(OidcSettings settings) {
        return userInfo != null && find(userInfo, settings.rolesClaim()) != null;
    }

    /** Fails if the person's roles are known to come from the UserInfo endpoint, and this has refused to answer. */
    void requireRoleSource(OidcSettings settings, @Nullable Grant former) throws SignInFailure {
        if (userInfo == null
                && former != null
                && former.rolesInUserInfo()
                && settings.usesRoles()
                && !hasRoles(settings)) {
            throw new SignInFailure(
                    Reason.PROVIDER, "the UserInfo endpoint, which has the roles, refused the access token");
        }
    }

    /**
     * Returns whether the account depends on roles that the provider has replaced with a reference (OpenID Connect Core section
     * 5.6.2), as Entra ID does for more than 200 groups.
     */
    boolean withholdsRequiredRole(OidcSettings settings) {
        return access(settings) == Access.NONE
                && !hasRoles(settings)
                && claim("_claim_names") instanceof Map<?, ?> references
                && references.containsKey(settings.rolesClaim());
    }

    /** Explains why the person lacks the role for an account, and what would change that. */
    String missingRole(OidcSettings settings) {
        String role = settings.get(OidcOption.USER_ROLE);
        String claim =
                "the claim " + settings.rolesClaim() + " of the subject " + SignInFailure.quoted(person.subject());
        if (withholdsRequiredRole(settings)) {
            return claim
                    + " is too large for a token; let the provider send only the groups of this application, or use application roles";
        }
        String elsewhere = byPath().entrySet().stream()
                .filter(each -> each.getValue() instanceof List<?> list && list.contains(role))
                .map(each -> "; --roles-claim " + SignInFailure.quoted(each.getKey()) + " would find it")
                .findFirst()
                .orElse("");
        return claim
                + (hasRoles(settings) ? " does not contain " : " has not arrived, and must contain ")
                + role
                + elsewhere
                + arrived();
    }

    /** Lists the names of the claims for a log, which must not have their values. */
    private String arrived() {
        return "; claims that arrived: "
                + TerminalEscaper.quoted(String.join(", ", byPath().keySet()), MAX_LISTED_CHARS)
                + (userInfo == null ? "; the UserInfo endpoint refused the access token" : "");
    }

    private Map<String, Object> byPath() {
        Map<String, Object> all = byPath(accessToken);
        all.putAll(byPath(Objects.requireNonNullElse(userInfo, Map.of())));
        all.putAll(byPath(idToken));
        return all;
    }

    /** Returns the claims about the person by the paths with which the settings would name them. */
    static Map<String, Object> byPath(Map<?, ?> claims) {
        Map<String, Object> flat = new TreeMap<>();
        claims.forEach((name, value) -> {
            if (value instanceof Map<?, ?> nested) {
                byPath(nested).forEach((path, inner) -> flat.put(name + "." + path, inner));
            } else if (value != null && !PROTOCOL_CLAIMS.contains(String.valueOf(name))) {
                flat.put(String.valueOf(name), value);
            }
        });
        return flat;
    }

    /** Returns the bare JID for a new account of this person. It never selects an existing account. */
    String newAccount(OidcSettings settings) throws SignInFailure {
        String claim = settings.usernameClaim();
        if (!(claim(claim) instanceof String name)) {
            throw unusable("there is no claim " + claim + "; check --username-claim and --scopes" + arrived());
        }
        if (claim.equals("email") && !"true".equals(String.valueOf(claim("email_verified")))) {
            throw unusable("the provider has not verified the address " + SignInFailure.quoted(name));
        }
        String jid;
        try {
            jid = CredentialNormalizer.bareJid(name.contains("@") ? name : name + "@" + settings.domain());
        } catch (IllegalArgumentException invalid) {
            throw unusable(SignInFailure.quoted(name) + " is not a valid user name");
        }
        // Dropping any domain would let alice@other.example take the name of alice@one.example.
        String domain = jid.substring(jid.indexOf('@') + 1);
        if (!domain.equals(settings.domain()) && !settings.mailDomains().contains(domain)) {
            throw unusable(SignInFailure.quoted(name) + " is not in the domain " + settings.domain()
                    + "; --mail-domains accepts the addresses of other domains");
        }
        String username = jid.substring(0, jid.indexOf('@'));
        if (AnonymousUsernames.matchesFormat(username)) {
            throw unusable(SignInFailure.quoted(name) + " is reserved for anonymous users");
        }
        return username + "@" + settings.domain();
    }

    private SignInFailure unusable(String problem) {
        return new SignInFailure(
                Reason.NAME,
                "no account can be created for the subject " + SignInFailure.quoted(person.subject()) + ": " + problem);
    }

    private @Nullable Object claim(String name) {
        Object value = find(idToken, name);
        if (value == null && userInfo != null) {
            value = find(userInfo, name);
        }
        return value != null ? value : find(accessToken, name);
    }

    /** Finds a claim by its name, which may contain dots, or else by a path such as {@code realm_access.roles}. */
    private static @Nullable Object find(Map<?, ?> claims, String name) {
        int dot = name.indexOf('.');
        if (claims.containsKey(name) || dot < 0) {
            return claims.get(name);
        }
        return claims.get(name.substring(0, dot)) instanceof Map<?, ?> nested
                ? find(nested, name.substring(dot + 1))
                : null;
    }
}
