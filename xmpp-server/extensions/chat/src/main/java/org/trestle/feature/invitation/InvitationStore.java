package org.trestle.feature.invitation;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountException;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.AdministratorCredential;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.auth.accounts.GrantSource;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.budget.Priority;
import org.trestle.base.crypto.Digests;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;
import org.trestle.xmpp.policy.ClusterWideSetting;

/**
 * Stores open links under the SHA-256 hashes of their tokens. A link is used by deleting its row, on the condition that
 * the row still exists, in the same change as its effect. It therefore works once, even on two nodes at the same time.
 * Stateless and thread-safe.
 */
final class InvitationStore {
    /** Maps the hash of a token to its {@link Invitation}. */
    static final String TABLE = "invitations";

    /** Maps a bare JID to the hash of the one link that may create the account or reset its password. */
    static final String ACCOUNTS = "invited-accounts";

    /** Whether the links of all users can create an account. If the row is absent, only those of administrators can. */
    static final ClusterWideSetting<Boolean> USERS_MAY_INVITE = ClusterWideSetting.flag("invitations_by_users");

    static final int MAX_INVITATIONS = 10_000;
    static final Duration DEFAULT_LIFETIME = Duration.ofDays(7);

    /** How long an expired link is kept for a client that presented it in time and has yet to register (XEP-0445 4). */
    static final Duration GRACE_PERIOD = Duration.ofMinutes(10);

    /** Users may create no more links once there are this many, so that the operator always can. */
    private static final int MAX_INVITATIONS_FOR_USERS = MAX_INVITATIONS / 2;

    /** The most open links of a user who is no administrator. The rate limit alone is per node, and ends with a restart. */
    static final int MAX_INVITATIONS_PER_USER = 50;

    private static final int MAX_DELETIONS_PER_CHANGE = 200;
    private static final int TOKEN_BYTES = 16;
    private static final int ID_CHARS = 12;

    private final Tables tables;
    private final Accounts accounts;
    private final InstantSource clock;

    /** A link as it is stored. */
    record Stored(String hash, long version, Invitation invitation) {
        /** Returns the name by which operators refer to the link. It does not reveal the token. */
        String id() {
            return hash.substring(0, ID_CHARS);
        }
    }

    /** A new link. This is the only time that the server knows its token. */
    record Issued(Stored stored, String token) {
        @Override
        public String toString() {
            return "Issued[" + stored.id() + "]";
        }
    }

    InvitationStore(Cluster cluster, Accounts accounts, InstantSource clock) {
        this.tables = cluster.tables();
        this.accounts = accounts;
        this.clock = clock;
    }

    boolean isEmpty() {
        return tables.size(TABLE) == 0;
    }

    boolean mayInviteNewUsers(String jid) {
        return USERS_MAY_INVITE.isSet(tables) || accounts.isAdmin(jid);
    }

    Instant expiryAfter(Duration lifetime) {
        return clock.instant().plus(lifetime).truncatedTo(ChronoUnit.SECONDS);
    }

    Invitation.Issuer issuer(String jid, LoginCredential credential) {
        return new Invitation.Issuer(jid, AccountIdentity.of(tables, jid), credential);
    }

    /** Stores a link. It replaces an operator's earlier link for the same account. Fails with {@link AccountException}. */
    CompletionStage<Issued> issue(Invitation invitation, SecureRandom random) {
        byte[] secret = new byte[TOKEN_BYTES];
        random.nextBytes(secret);
        String token = HexFormat.of().formatHex(secret);
        Stored stored = new Stored(hash(token), Change.ABSENT, invitation);
        return OptimisticUpdate.commit(
                        tables::commit,
                        () -> new Plan<>(creation(stored), new Issued(stored, token)),
                        () -> new AccountException(
                                ErrorCategory.BUSY, "the links of this account keep changing; try again"))
                .thenCompose(issued -> tables.awaitAppliedEverywhere().handle((done, lost) -> issued));
    }

    private Change creation(Stored stored) throws AccountException {
        Invitation invitation = stored.invitation();
        check(invitation);
        Change.Builder change = Change.of().put(TABLE, stored.hash(), invitation.encode(), Change.ABSENT);
        String account = invitation.account();
        if (account != null) {
            Row earlier = tables.get(ACCOUNTS, account);
            if (earlier != null) {
                change.delete(TABLE, text(earlier));
            }
            change.put(
                    ACCOUNTS,
                    account,
                    stored.hash().getBytes(StandardCharsets.US_ASCII),
                    earlier == null ? Change.ABSENT : earlier.version());
        }
        return change.build();
    }

    /** Throws if the link cannot be issued now. */
    void check(Invitation invitation) throws AccountException {
        // Links share their memory with the operator's settings, so users may fill only the smallest share of it.
        boolean full = invitation.kind().addsContact()
                ? !tables.hasFewerRows(TABLE, MAX_INVITATIONS_FOR_USERS)
                        || !tables.admits(StateBudgets.STATE_SETTINGS, Priority.UNAUTHENTICATED)
                : !tables.hasFewerRows(TABLE, MAX_INVITATIONS);
        if (full) {
            throw new AccountException(
                    ErrorCategory.BUSY, "the server has too many open invitations; an operator can revoke some");
        }
        String inviter = invitation.contact();
        if (inviter != null && !accounts.isAdmin(inviter) && hasUsedShare(inviter)) {
            throw new AccountException(
                    ErrorCategory.BUSY, "you have too many open invitations; wait until some are used or have expired");
        }
        if (invitation.kind().createsAccount() && accounts.hasExternalSource(invitation.domain())) {
            throw new AccountException(
                    ErrorCategory.CONFLICT,
                    invitation.domain() + " takes its accounts from an LDAP directory; add the user there");
        }
        String account = invitation.account();
        if (invitation.kind().createsAccount() && account != null && accounts.exists(account)) {
            throw new AccountException(
                    ErrorCategory.CONFLICT,
                    "account " + account + " exists already; \"xmpp user reset " + account
                            + "\" prints a link for a new password");
        }
    }

    /** A user may also have no more links than remain for all users, so that the largest consumers are refused first. */
    private boolean hasUsedShare(String inviter) {
        List<Row> all = ReadSet.untracked(() -> tables.rows(TABLE));
        long own = all.stream()
                .filter(row -> inviter.equals(Invitation.decode(row).contact()) && usable(row, Duration.ZERO) != null)
                .count();
        long free = Math.min(MAX_INVITATIONS_PER_USER, MAX_INVITATIONS_FOR_USERS - all.size()) - own;
        // Concurrent links matter only if there are so many that they could be the rest of this user's share.
        ReadSet.require(Precondition.Count.atMost(TABLE, "", all.size() + free - 1));
        return free <= 0;
    }

    /** Returns the link with this token, or null unless it can be used now. */
    @Nullable
    Stored find(String token) {
        return usable(tables.get(TABLE, hash(token)), Duration.ZERO);
    }

    /** Reads a link again that {@link #find} has returned. It may have expired since. */
    @Nullable
    Stored refresh(Stored stored) {
        return usable(tables.get(TABLE, stored.hash()), GRACE_PERIOD);
    }

    /** Returns the usable link that reserves this bare JID or resets its password, or null. */
    @Nullable
    Stored forAccount(String jid) {
        Row row = tables.get(ACCOUNTS, jid);
        return row == null ? null : usable(tables.get(TABLE, text(row)), Duration.ZERO);
    }

    /** Returns the usable links, those that expire first at the top. */
    List<Stored> list() {
        return tables.rows(TABLE).stream()
                .map(row -> usable(row, Duration.ZERO))
                .filter(Objects::nonNull)
                .sorted(Comparator.comparing(stored -> stored.invitation().expires()))
                .toList();
    }

    private @Nullable Stored usable(@Nullable Row row, Duration grace) {
        if (row == null) {
            return null;
        }
        Invitation invitation = Invitation.decode(row);
        Invitation.Issuer issuer = invitation.issuer();
        AdministratorCredential creator = invitation.creator();
        String account = invitation.account();
        boolean ended = !clock.instant().isBefore(invitation.expires().plus(grace))
                || (creator != null && creator.isRevoked(tables, accounts))
                || (issuer != null && hasLostSource(invitation.kind(), issuer))
                || (invitation.kind().createsAccount() && account != null && accounts.exists(account));
        return ended ? null : new Stored(row.key(), row.version(), invitation);
    }

    private boolean hasLostSource(Invitation.Kind kind, Invitation.Issuer issuer) {
        CredentialRevocations revocations = accounts.revocations();
        return revocations.isRevokedOrDeleted(issuer.jid(), issuer.credential())
                || AccountIdentity.of(tables, issuer.jid()) != issuer.identity()
                || (kind == Invitation.Kind.RESET
                        && revocations.hasEnded(issuer.jid(), GrantSource.PASSWORD, issuer.credential()))
                || (kind.createsAccount() && !mayInviteNewUsers(issuer.jid()));
    }

    /** Adds the deletion of a link to a change, which then fails if the link has been used or revoked. */
    static Change.Builder consume(Change.Builder change, Stored stored) {
        String account = stored.invitation().account();
        change.delete(TABLE, stored.hash(), stored.version());
        return account == null ? change : change.delete(ACCOUNTS, account);
    }

    /** Deletes some links that can no longer be used, and completes with true if more may remain. */
    CompletionStage<Boolean> deleteEnded() {
        Change.Builder change = Change.of();
        List<Row> ended = tables.rows(TABLE).stream()
                .filter(row -> usable(row, GRACE_PERIOD) == null)
                .limit(MAX_DELETIONS_PER_CHANGE)
                .toList();
        ended.forEach(row -> consume(change, new Stored(row.key(), row.version(), Invitation.decode(row))));
        return ended.isEmpty()
                ? CompletableFuture.completedFuture(false)
                : tables.commit(change.build()).thenApply(outcome -> true);
    }

    private static String text(Row row) {
        return new String(row.value(), StandardCharsets.US_ASCII);
    }

    private static String hash(String token) {
        return Digests.sha256Hex(token);
    }
}
