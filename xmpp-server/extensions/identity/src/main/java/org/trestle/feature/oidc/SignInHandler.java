package org.trestle.feature.oidc;

import com.nimbusds.openid.connect.sdk.OIDCTokenResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.AccountStatus;
import org.trestle.auth.accounts.IdentityLinkStore;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.oidc.OidcProvider.PendingSignIn;
import org.trestle.feature.oidc.SignInFailure.Reason;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** Turns an authorization code into an account: finds or creates it, and records what the provider has granted. Thread-safe. */
final class SignInHandler {
    private static final Logger LOG = LoggerFactory.getLogger(SignInHandler.class);

    /** The result of a return from the provider. */
    sealed interface Outcome {
        record SignedIn(String jid) implements Outcome {}

        /** The person must visit the provider again, to consent or to log in. */
        record Revisit(PendingSignIn next) implements Outcome {}
    }

    private final Tables tables;
    private final ReplicatedAccountStore accounts;
    private final IdentityLinkStore links;
    private final GrantStore grants;
    private final LogoutStore logouts;
    private final Predicate<String> reserved;

    /** @param reserved tests whether an invitation reserves a bare JID */
    SignInHandler(
            Tables tables,
            ReplicatedAccountStore accounts,
            GrantStore grants,
            LogoutStore logouts,
            Predicate<String> reserved) {
        this.logouts = logouts;
        this.reserved = reserved;
        this.tables = tables;
        this.accounts = accounts;
        this.links = new IdentityLinkStore(tables);
        this.grants = grants;
    }

    /** Blocks. */
    Outcome signIn(OidcProvider provider, String code, PendingSignIn pending) throws SignInFailure, ConsoleException {
        OidcSettings settings = provider.settings();
        OIDCTokenResponse answer = provider.redeem(code, pending);
        PersonClaims claims = provider.claims(answer.getOIDCTokens(), pending);
        Await.done(tables.barrier(), Await.CHANGE_TIMEOUT);
        String jid = links.accountOf(claims.person());
        Instant loginAfter = pending.loginAfter();
        if (loginAfter != null) {
            requireLoginAfter(loginAfter, claims);
        }
        Instant logout = jid == null || !settings.requiresNewLogin() ? null : logouts.last(jid);
        if (logout != null
                && (loginAfter == null || loginAfter.isBefore(logout))
                && !claims.provesLoginWithin(Duration.between(logout, grants.now()))) {
            return new Outcome.Revisit(pending.againForLoginAfter(logout));
        }
        Grant former = jid == null ? null : grants.find(jid);
        Grant grant = grant(settings, claims, former, provider.offlineToken(answer, pending), pending);
        boolean admitted = grant.admits(settings, grants.now());
        if (admitted && !grant.refresh().isUsable(settings) && provider.needsConsent(answer, pending)) {
            return new Outcome.Revisit(pending.againForConsent());
        }
        if (jid == null) {
            requireAdmitted(admitted, claims, settings);
            jid = create(claims, settings);
        }
        requireLocal(jid);
        // A check may have replaced the token that this grant has taken over.
        boolean keepsToken = former != null && grant.refresh().equals(former.refresh());
        if (!grants.write(
                settings, jid, claims.person(), current -> !keepsToken || Objects.equals(current, former), grant)) {
            throw new SignInFailure(Reason.BUSY, "the link of " + jid + " was changed during the sign-in");
        }
        requireAdmitted(admitted, claims, settings);
        requireEnabled(jid);
        return new Outcome.SignedIn(jid);
    }

    /** A visitor can remove the request for a new login from the URL, and a provider can ignore it. */
    private void requireLoginAfter(Instant logout, PersonClaims claims) throws SignInFailure {
        // Glewlwyd 2.7 obeys the request, but its token endpoint always states the time 0, because it has no session
        // cookie.
        boolean hasNoTime = claims.idToken().get("auth_time") instanceof Number time && time.longValue() == 0;
        if (!hasNoTime && !claims.provesLoginWithin(Duration.between(logout, grants.now()))) {
            throw new SignInFailure(
                    Reason.LOGIN,
                    "a sign-in after a logout needs a new login at the provider, but "
                            + (claims.idToken().containsKey("auth_time")
                                    ? "the provider has reused an older one"
                                    : "the ID token lacks the claim auth_time")
                            + "; if the provider cannot confirm new logins, run \"xmpp oidc set --new-login off\"");
        }
    }

    /** Describes what a sign-in would do, and changes nothing. Returns null if the person must consent first. Blocks. */
    @Nullable
    TrialReport trial(OidcProvider provider, String code, PendingSignIn pending)
            throws SignInFailure, ConsoleException {
        OidcSettings settings = provider.settings();
        OIDCTokenResponse answer = provider.redeem(code, pending);
        PersonClaims claims = provider.claims(answer.getOIDCTokens(), pending);
        if (provider.needsConsent(answer, pending)) {
            return null;
        }
        boolean offline = !provider.offlineToken(answer, pending).isEmpty();
        Await.done(tables.barrier(), Await.CHANGE_TIMEOUT);
        String linked = links.accountOf(claims.person());
        try {
            Grant grant = grant(settings, claims, linked == null ? null : grants.find(linked), "", pending);
            requireAdmitted(grant.admits(settings, grants.now()), claims, settings);
            String jid = linked == null ? newAccount(claims, settings) : linked;
            if (linked != null) {
                requireLocal(jid);
                requireEnabled(jid);
            } else if (accounts.exists(jid)) {
                throw new SignInFailure(Reason.TAKEN, taken(claims, jid));
            }
            return new TrialReport(
                    claims,
                    offline,
                    List.of(
                            "Result: admitted",
                            "Account: " + jid + (linked == null ? " (would be created)" : ""),
                            "Role: " + (accounts.isAdmin(jid) ? Access.ADMIN : grant.access()).label()));
        } catch (SignInFailure refusal) {
            return new TrialReport(claims, offline, List.of("Result: refused", "Reason: " + refusal.description()));
        }
    }

    /** A working refresh token is kept if the answer has none, because Google sends one only together with a consent. */
    private Grant grant(
            OidcSettings settings, PersonClaims claims, @Nullable Grant former, String token, PendingSignIn pending)
            throws SignInFailure {
        claims.requireRoleSource(settings, former);
        Instant now = grants.now();
        Grant.Refresh refresh = token.isEmpty()
                        && former != null
                        && !former.held()
                        && former.admits(settings, now)
                        && former.refresh().isUsable(settings)
                ? former.refresh()
                : new Grant.Refresh(
                        token,
                        settings.clientVersion(),
                        pending.redirectUri(),
                        now.plus(PersonConfirmer.INTERVAL),
                        false);
        return former != null && claims.withholdsRequiredRole(settings)
                ? former.withUnknownRoles().with(refresh)
                : new Grant(
                        claims.access(settings),
                        settings.rulesVersion(),
                        claims.hasRolesInUserInfo(settings),
                        now,
                        refresh,
                        false);
    }

    private static void requireAdmitted(boolean admitted, PersonClaims claims, OidcSettings settings)
            throws SignInFailure {
        if (!admitted) {
            throw new SignInFailure(Reason.ROLE, claims.missingRole(settings));
        }
    }

    private void requireLocal(String jid) throws SignInFailure {
        if (accounts.isExternal(jid)) {
            throw new SignInFailure(Reason.TAKEN, "the LDAP directory has taken over the account " + jid);
        }
    }

    /** Ignores a suspension, which a sign-in ends. */
    private void requireEnabled(String jid) throws SignInFailure {
        AccountStatus status = accounts.status(jid);
        if (status.disabled() || status.isExpired(grants.now())) {
            throw new SignInFailure(Reason.DISABLED, jid + " is disabled; \"xmpp user enable " + jid + "\" enables it");
        }
    }

    private String newAccount(PersonClaims claims, OidcSettings settings) throws SignInFailure {
        String jid = claims.newAccount(settings);
        if (accounts.hasExternalSource(settings.domain())) {
            throw new SignInFailure(Reason.TAKEN, settings.domain() + " takes its accounts from an LDAP directory");
        }
        if (!accounts.exists(jid) && reserved.test(jid)) {
            throw new SignInFailure(
                    Reason.TAKEN,
                    "an invitation reserves the name " + jid + "; \"xmpp invite revoke " + jid + "\" releases it");
        }
        return jid;
    }

    private static String taken(PersonClaims claims, String jid) {
        return "the subject " + SignInFailure.quoted(claims.person().subject()) + " asks for the existing account "
                + jid + "; if that is the same person, link them with \"xmpp oidc link\"";
    }

    private String create(PersonClaims claims, OidcSettings settings) throws SignInFailure, ConsoleException {
        String jid = newAccount(claims, settings);
        try {
            Await.done(accounts.linked().create(jid, claims.person()), Await.CHANGE_TIMEOUT);
            return jid;
        } catch (ConsoleException failure) {
            if (failure.category() != ErrorCategory.CONFLICT) {
                throw failure;
            }
            String concurrent = links.accountOf(claims.person()); // The person may be signing in twice at once.
            if (concurrent != null) {
                return concurrent;
            }
            String problem = taken(claims, jid);
            // The login journal omits repeated refusals from one network, but the operator needs each subject.
            LOG.warn("single sign-on refused: {}", problem);
            throw new SignInFailure(Reason.TAKEN, problem, failure);
        }
    }
}
