package org.trestle.feature.oidc;

import com.nimbusds.openid.connect.sdk.token.OIDCTokens;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.IdentityLinkStore;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.error.ErrorCategory;
import org.trestle.feature.oidc.SignInFailure.Reason;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** Turns an authorization code into an account: finds or creates it, and records what the provider has granted. Thread-safe. */
final class SignInHandler {
    private static final Logger LOG = LoggerFactory.getLogger(SignInHandler.class);

    private final Tables tables;
    private final ReplicatedAccountStore accounts;
    private final IdentityLinkStore links;
    private final GrantStore grants;

    SignInHandler(Tables tables, ReplicatedAccountStore accounts, GrantStore grants) {
        this.tables = tables;
        this.accounts = accounts;
        this.links = new IdentityLinkStore(tables);
        this.grants = grants;
    }

    /** Returns the bare JID of the person's account. Blocks. */
    String signIn(OidcProvider provider, String code, OidcProvider.PendingSignIn pending)
            throws SignInFailure, ConsoleException {
        OidcSettings settings = provider.settings();
        OIDCTokens tokens = provider.redeem(code, pending);
        PersonClaims claims = provider.claims(tokens, pending);
        Access access = claims.access(settings);
        Await.done(tables.barrier(), Await.CHANGE_TIMEOUT);
        String jid = links.accountOf(claims.person());
        if (jid == null) {
            requireAccess(access, claims, settings);
            jid = create(claims, settings);
        }
        if (accounts.isExternal(jid)) {
            throw new SignInFailure(Reason.TAKEN, "the LDAP directory has taken over the account " + jid);
        }
        Instant now = grants.now();
        Grant grant = new Grant(
                access,
                settings.rulesVersion(),
                claims.hasRolesInUserInfo(settings),
                now,
                new Grant.Refresh(
                        provider.offlineToken(tokens),
                        settings.clientVersion(),
                        pending.redirectUri(),
                        now.plus(PersonConfirmer.INTERVAL),
                        false));
        if (!grants.write(settings, jid, claims.person(), any -> true, grant)) {
            throw new SignInFailure(Reason.BUSY, "the link of " + jid + " was changed during the sign-in");
        }
        requireAccess(access, claims, settings);
        if (accounts.status(jid).isBlocked(now)) {
            throw new SignInFailure(Reason.DISABLED, jid + " is disabled; \"xmpp user enable " + jid + "\" enables it");
        }
        return jid;
    }

    private static void requireAccess(Access access, PersonClaims claims, OidcSettings settings) throws SignInFailure {
        if (access == Access.NONE) {
            throw new SignInFailure(
                    Reason.ROLE,
                    "the claim " + settings.rolesClaim() + " of the subject "
                            + SignInFailure.quoted(claims.person().subject()) + " does not contain "
                            + settings.get(OidcOption.USER_ROLE));
        }
    }

    private String create(PersonClaims claims, OidcSettings settings) throws SignInFailure, ConsoleException {
        String jid = claims.newAccount(settings);
        if (accounts.hasExternalSource(settings.domain())) {
            throw new SignInFailure(Reason.TAKEN, settings.domain() + " takes its accounts from an LDAP directory");
        }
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
            String problem =
                    "the subject " + SignInFailure.quoted(claims.person().subject()) + " asks for the existing account "
                            + jid + "; if that is the same person, link them with \"xmpp oidc link\"";
            // The login journal omits repeated refusals from one network, but the operator needs each subject.
            LOG.warn("single sign-on refused: {}", problem);
            throw new SignInFailure(Reason.TAKEN, problem, failure);
        }
    }
}
