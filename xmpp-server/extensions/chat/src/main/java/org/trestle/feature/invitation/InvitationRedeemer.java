package org.trestle.feature.invitation;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.AccountException;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.SecretStrength;
import org.trestle.base.budget.GuessLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.RateLimit;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.groups.GroupStore;
import org.trestle.feature.invitation.InvitationStore.Stored;
import org.trestle.feature.roster.RosterImport;
import org.trestle.protocol.jid.BareJid;

/** Checks tokens, and creates the account or sets the password of a link, for XMPP clients and the landing page. Thread-safe. */
public final class InvitationRedeemer {
    public static final LimitedRate INVALID_INVITATIONS = new LimitedRate(
            "invalid-invitations",
            RateLimit.oneEvery(Duration.ofSeconds(30), 20),
            "Different invalid invitation and reset links per network, on the landing page and again on client streams",
            "Status 429, or `resource-constraint`. Valid links pass.");

    private static final Logger LOG = LoggerFactory.getLogger(InvitationRedeemer.class);

    private final Tables tables;
    private final Accounts accounts;
    private final InvitationStore store;
    private final RosterImport rosters;
    private final GuessLimiter invalidTokens;

    /** Why a link was not used. The landing page has a text for each code. */
    enum Refusal {
        INVALID_LINK("this link is not valid: it has expired, has been used or has been revoked; ask for a new one"),
        TOO_OFTEN("too many invalid links were tried from your network; try again in a few minutes"),
        WRONG_NAME("this link is for another user name"),
        INVALID_NAME("this user name is not allowed"),
        NAME_TAKEN("this name is taken"),
        INVALID_PASSWORD("this password is empty, too long or has characters that are not allowed"),
        WEAK_PASSWORD(
                "this password is too easy to guess for an administrator; choose at least 8 characters that are no common password"),
        NOT_AVAILABLE("this server cannot set this password; ask its operator"),
        BUSY("the server did not confirm the change; try again, and log in if the link no longer works");

        final String message;

        Refusal(String message) {
            this.message = message;
        }

        String code() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** Carries a refusal to the protocol that reports it. */
    static final class RefusedException extends Exception {
        private static final long serialVersionUID = 1L;

        final Refusal refusal;

        RefusedException(Refusal refusal) {
            super(refusal.message, null, false, false);
            this.refusal = refusal;
        }
    }

    InvitationRedeemer(Cluster cluster, Accounts accounts, InvitationStore store, Timers timers) {
        this.tables = cluster.tables();
        this.accounts = accounts;
        this.store = store;
        this.rosters = new RosterImport(tables);
        this.invalidTokens = new GuessLimiter(INVALID_INVITATIONS, timers::nanos);
    }

    /** Returns the link of a token that a client in this network has presented. A token cannot be guessed, so a valid one always passes. */
    Stored check(String token, String network) throws RefusedException {
        Stored stored = store.find(token);
        if (stored == null) {
            throw new RefusedException(
                    invalidTokens.reserve(network, token) == null ? Refusal.TOO_OFTEN : Refusal.INVALID_LINK);
        }
        return stored;
    }

    /**
     * Uses a link, and completes with the bare JID that now has the password. Fails with {@link RefusedException}. A link
     * stays usable after a refusal of the name or the password.
     *
     * @param username may be empty if the link names the account
     */
    CompletionStage<String> redeem(Stored checked, String username, String password) {
        try {
            Stored stored = store.refresh(checked);
            if (stored == null || stored.invitation().kind() == Invitation.Kind.CONTACT) {
                throw new RefusedException(Refusal.INVALID_LINK);
            }
            String jid = account(stored.invitation(), username);
            requireValid(password);
            if (accounts.hasAdminRole(jid) && SecretStrength.refusal(jid, password) != null) {
                throw new RefusedException(Refusal.WEAK_PASSWORD);
            }
            CompletionStage<?> written = stored.invitation().kind() == Invitation.Kind.RESET
                    ? accounts.passwd(
                            jid,
                            password,
                            InvitationStore.consume(Change.of(), stored).build())
                    : create(stored, jid, password);
            return written.handle((done, failure) -> {
                if (failure != null) {
                    throw new CompletionException(
                            new RefusedException(explain(stored, jid, FailureCauses.cause(failure))));
                }
                LOG.info(
                        "{} has used the {} link {}",
                        jid,
                        stored.invitation().kind().value(),
                        stored.id());
                return jid;
            });
        } catch (RefusedException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }

    private static String account(Invitation invitation, String username) throws RefusedException {
        String named = invitation.account();
        if (named != null && username.isEmpty()) {
            return named;
        }
        String jid;
        try {
            jid = CredentialNormalizer.bareJid(CredentialNormalizer.username(username) + "@" + invitation.domain());
        } catch (IllegalArgumentException invalid) {
            throw new RefusedException(Refusal.INVALID_NAME);
        }
        if (named != null && !named.equals(jid)) {
            throw new RefusedException(Refusal.WRONG_NAME);
        }
        return jid;
    }

    private static void requireValid(String password) throws RefusedException {
        try {
            CredentialNormalizer.password(password);
        } catch (IllegalArgumentException invalid) {
            throw new RefusedException(Refusal.INVALID_PASSWORD);
        }
    }

    private CompletionStage<?> create(Stored stored, String jid, String password) throws RefusedException {
        Invitation invitation = stored.invitation();
        Row reservation = tables.get(InvitationStore.ACCOUNTS, jid);
        if (invitation.account() == null
                && (accounts.exists(jid) || accounts.isAnonymous(jid) || store.forAccount(jid) != null)) {
            throw new RefusedException(Refusal.NAME_TAKEN);
        }
        String contact = invitation.contact();
        if (accounts.hasExternalSource(invitation.domain())
                || (contact != null && !tables.admits(StateBudgets.STATE_ACCOUNTS, Priority.ANONYMOUS))) {
            throw new RefusedException(Refusal.NOT_AVAILABLE);
        }
        Change.Builder change = InvitationStore.consume(Change.of(), stored)
                .require(Precondition.Version.of(InvitationStore.ACCOUNTS, jid, reservation));
        GroupStore.addFirstMemberships(change, jid, invitation.groups());
        CompletionStage<?> added = accounts.add(jid, password, change.build());
        return contact == null ? added : added.thenCompose(account -> connect(BareJid.of(contact), BareJid.of(jid)));
    }

    /** Makes two accounts each other's contacts. The new account is usable without that, so a failure is only logged. */
    private CompletionStage<Void> connect(BareJid inviter, BareJid invitee) {
        return rosters.both(inviter, List.of(invitee))
                .thenCompose(added ->
                        added ? rosters.both(invitee, List.of(inviter)) : CompletableFuture.completedFuture(false))
                .thenAccept(added -> {
                    if (!added) {
                        LOG.warn(
                                "{} has invited {}, but their rosters could not be changed; they must add each other",
                                inviter,
                                invitee);
                    }
                });
    }

    private Refusal explain(Stored stored, String jid, Throwable failure) {
        if (!(failure instanceof AccountException refused)) {
            return failure instanceof StateFullException ? Refusal.NOT_AVAILABLE : Refusal.BUSY;
        }
        if (store.refresh(stored) == null) {
            return Refusal.INVALID_LINK;
        }
        if (stored.invitation().kind().createsAccount() && accounts.exists(jid)) {
            return Refusal.NAME_TAKEN;
        }
        if (refused.category() == ErrorCategory.BUSY) {
            return Refusal.BUSY;
        }
        LOG.warn("the link {} cannot be used: {}", stored.id(), refused.getMessage());
        return Refusal.NOT_AVAILABLE;
    }

    /** Returns the refusal with which a stage of {@link #redeem} has failed. */
    static Refusal refusalOf(Throwable failure) {
        return FailureCauses.cause(failure) instanceof RefusedException refused ? refused.refusal : Refusal.BUSY;
    }
}
