package org.trestle.feature.oidc;

import com.nimbusds.openid.connect.sdk.token.OIDCTokens;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.IdentityLink;
import org.trestle.auth.accounts.IdentityLinkStore;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.feature.oidc.SignInFailure.Reason;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Asks the provider whether the people of the linked accounts still have access, because device passwords work without the
 * provider. An account is suspended when the provider refuses its refresh token, when the person has lost the required role, or
 * when no confirmation has arrived for too long. Any other failure changes nothing. All methods block. Thread-safe.
 */
final class PersonConfirmer {
    /** The time between two confirmations of one person. */
    static final Duration INTERVAL = Duration.ofMinutes(10);

    private static final Logger LOG = LoggerFactory.getLogger(PersonConfirmer.class);

    /**
     * The result for one account.
     *
     * @param problem why the result is {@link Outcome#FAILED}; otherwise empty
     */
    record Result(Outcome outcome, String problem) {
        static Result of(Outcome outcome) {
            return new Result(outcome, "");
        }
    }

    enum Outcome {
        CONFIRMED,
        SUSPENDED,
        /** There is no refresh token with which to ask. */
        NO_TOKEN,
        FAILED
    }

    private final ReplicatedAccountStore accounts;
    private final IdentityLinkStore links;
    private final GrantStore grants;

    PersonConfirmer(ReplicatedAccountStore accounts, IdentityLinkStore links, GrantStore grants) {
        this.accounts = accounts;
        this.links = links;
        this.grants = grants;
    }

    /** Returns the accounts whose confirmation is due, those that have waited longest first. */
    List<String> due(OidcSettings settings) {
        Instant now = grants.now();
        List<Map.Entry<String, Instant>> due = new ArrayList<>();
        for (String jid : links.accounts()) {
            Grant grant = grants.find(jid);
            if (grant != null
                    && !accounts.isExternal(jid)
                    && grant.refresh().isUsable(settings)
                    && !now.isBefore(grant.refresh().due())) {
                due.add(Map.entry(jid, grant.refresh().due()));
            }
        }
        return due.stream()
                .sorted(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Corrects every suspension that does not agree with its grant, as after an expiry. This does not need the provider. */
    void applyGrants(OidcSettings settings) throws ConsoleException {
        for (String jid : links.accounts()) {
            Grant grant = grants.find(jid);
            IdentityLink person = links.find(jid);
            if (grant != null
                    && person != null
                    && !accounts.isExternal(jid)
                    && accounts.status(jid).suspended() == grant.admits(settings, grants.now())) {
                replace(
                        settings,
                        jid,
                        person,
                        grant,
                        grant,
                        "the provider last admitted the person at " + grant.confirmed());
            }
        }
    }

    /** @param early whether to ask even if the confirmation is not due yet */
    Result confirm(OidcProvider provider, String jid, boolean early) throws ConsoleException {
        OidcSettings settings = provider.settings();
        Grant before = grants.find(jid);
        IdentityLink person = links.find(jid);
        if (before == null
                || person == null
                || accounts.isExternal(jid)
                || !before.refresh().isUsable(settings)) {
            return Result.of(accounts.status(jid).suspended() ? Outcome.SUSPENDED : Outcome.NO_TOKEN);
        }
        Instant now = grants.now();
        Grant.Refresh refresh = before.refresh();
        Grant claimed = before.with(refresh.started(now.plus(INTERVAL)));
        boolean mayStart = !now.isBefore(refresh.due()) || (early && !refresh.inFlight());
        if (!mayStart || !grants.write(settings, jid, person, before::equals, claimed)) {
            return early
                    ? new Result(Outcome.FAILED, "another check of " + jid + " is in progress")
                    : Result.of(Outcome.NO_TOKEN);
        }
        Grant after = claimed.with(claimed.refresh().finished(refresh.token()));
        String cause = "the person lacks the required role";
        String problem = "";
        try {
            OIDCTokens tokens = provider.refresh(refresh);
            // The provider may have replaced the token, so the new one must be stored even if the next step fails.
            after = after.with(claimed.refresh().finished(OidcProvider.refreshToken(tokens, refresh.token())));
            after = confirmed(after, provider.claims(tokens, person), settings, now);
        } catch (SignInFailure failure) {
            cause = failure.description();
            if (failure.reason() == Reason.DENIED) {
                after = after.refused();
            } else {
                problem = cause;
            }
        }
        replace(settings, jid, person, claimed, after, cause);
        if (!problem.isEmpty()) {
            return new Result(Outcome.FAILED, problem);
        }
        return Result.of(accounts.status(jid).suspended() ? Outcome.SUSPENDED : Outcome.CONFIRMED);
    }

    private static Grant confirmed(Grant grant, PersonClaims claims, OidcSettings settings, Instant now) {
        boolean inUserInfo = grant.rolesInUserInfo() || claims.hasRolesInUserInfo(settings);
        // Some providers send roles only in ID tokens, and no ID token after a refresh. That does not mean "no roles".
        boolean rolesKnown = inUserInfo || !claims.idToken().isEmpty() || !settings.usesRoles();
        return rolesKnown
                ? new Grant(claims.access(settings), settings.rulesVersion(), inUserInfo, now, grant.refresh())
                : new Grant(grant.access(), grant.rulesVersion(), false, now, grant.refresh());
    }

    /** Writes a grant unless the person has signed in meanwhile, and logs a change of the suspension. */
    private void replace(
            OidcSettings settings, String jid, IdentityLink person, Grant expected, Grant next, String cause)
            throws ConsoleException {
        boolean wasSuspended = accounts.status(jid).suspended();
        if (grants.write(settings, jid, person, expected::equals, next)
                && accounts.status(jid).suspended() != wasSuspended) {
            if (wasSuspended) {
                LOG.info("{} is no longer suspended: the OpenID provider admits the person", jid);
            } else {
                LOG.info("suspended {} until the OpenID provider admits the person again: {}", jid, cause);
            }
        }
    }
}
