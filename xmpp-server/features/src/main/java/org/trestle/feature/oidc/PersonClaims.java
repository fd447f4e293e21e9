package org.trestle.feature.oidc;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.auth.accounts.IdentityLink;
import org.trestle.auth.prep.CredentialNormalizer;
import org.trestle.feature.oidc.SignInFailure.Reason;

/**
 * What the provider says about a person, and what the settings make of it.
 *
 * @param idToken the claims of the validated ID token, which take precedence; empty if a refresh has returned none
 * @param userInfo the claims of the UserInfo endpoint; empty if the provider has none
 */
record PersonClaims(IdentityLink person, Map<String, Object> idToken, Map<String, Object> userInfo) {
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

    boolean hasRolesInUserInfo(OidcSettings settings) {
        return find(userInfo, settings.rolesClaim()) != null;
    }

    /** Returns the bare JID for a new account of this person. It never selects an existing account. */
    String newAccount(OidcSettings settings) throws SignInFailure {
        String claim = settings.usernameClaim();
        if (!(claim(claim) instanceof String name)) {
            throw unusable("there is no claim " + claim + "; check --username-claim and --scopes");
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
        // Dropping a foreign domain would give alice@one.example and alice@other.example the same name.
        if (!jid.endsWith("@" + settings.domain())) {
            throw unusable(SignInFailure.quoted(name) + " is not in the domain " + settings.domain());
        }
        if (AnonymousUsernames.matchesFormat(jid.substring(0, jid.indexOf('@')))) {
            throw unusable(SignInFailure.quoted(name) + " is reserved for anonymous users");
        }
        return jid;
    }

    private SignInFailure unusable(String problem) {
        return new SignInFailure(
                Reason.NAME,
                "no account can be created for the subject " + SignInFailure.quoted(person.subject()) + ": " + problem);
    }

    private @Nullable Object claim(String name) {
        Object value = find(idToken, name);
        return value != null ? value : find(userInfo, name);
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
