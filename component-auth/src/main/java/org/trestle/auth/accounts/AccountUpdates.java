package org.trestle.auth.accounts;

import static org.trestle.auth.accounts.ReplicatedAccountStore.TABLE;
import static org.trestle.auth.accounts.ReplicatedAccountStore.failed;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.AccountRow.Rating;
import org.trestle.auth.scram.Credentials;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.ScramKey;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** Changes and deletes existing accounts. The methods implement those of {@link Accounts} and {@link Credentials}. Thread-safe. */
final class AccountUpdates {
    private static final Logger LOG = LoggerFactory.getLogger(AccountUpdates.class);

    private final Tables tables;
    private final KeyDerivation derivation;
    private final ReplacedPasswordStore replacedPasswords;
    private final CredentialRevocations revocations;
    private final DismissalStore dismissals;
    private final AccountData accountData;
    private final ExternalAccountStore external;
    private final IdentityLinkStore identityLinks;

    AccountUpdates(
            Tables tables,
            KeyDerivation derivation,
            ReplacedPasswordStore replacedPasswords,
            CredentialRevocations revocations,
            DismissalStore dismissals) {
        this.dismissals = dismissals;
        this.tables = tables;
        this.derivation = derivation;
        this.replacedPasswords = replacedPasswords;
        this.revocations = revocations;
        this.accountData = new AccountData(tables);
        this.external = new ExternalAccountStore(tables);
        this.identityLinks = new IdentityLinkStore(tables);
    }

    /** @param revocation starts the change with the account's revocations, or returns null to refuse it */
    CompletionStage<Void> passwd(String jid, String password, Function<String, Change.@Nullable Builder> revocation) {
        return withRow(jid, row -> {
            if (external.activeLink(row.key()) != null) {
                return failed(
                        ErrorCategory.CONFLICT,
                        "the LDAP directory manages the password of " + row.key() + "; change it there");
            }
            if (identityLinks.isLinked(row.key())) {
                // Otherwise, a device could give itself a password that outlasts its revocation.
                return failed(
                        ErrorCategory.CONFLICT,
                        row.key() + " signs in at the OpenID provider and has only device passwords, which the page"
                                + " /devices issues; \"xmpp oidc unlink " + row.key() + "\" makes it a local account");
            }
            boolean admin = AccountRow.decode(row).admin();
            String weakness = admin ? SecretStrength.refusal(row.key(), password) : null;
            if (weakness != null) {
                return failed(weakness);
            }
            List<ScramKeys> earlier = replacedPasswords.withCurrent(row.key(), keys(row));
            return ReplicatedAccountStore.keys(derivation, password, earlier).thenCompose(keys -> {
                Change.Builder change = revocation.apply(row.key());
                return change == null
                        ? failed("this device has been logged out; log in again")
                        : replacedPasswords.commitBefore(
                                replacedPasswords.add(Change.of(), row.key(), keys, earlier),
                                () -> replace(
                                        row,
                                        new AccountRow(admin, keys, Rating.of(row.key(), password)),
                                        external.unlink(change, row.key())));
            });
        });
    }

    CompletionStage<Void> admin(String jid, boolean admin) {
        return withRow(jid, row -> {
            if (admin && GuestAccounts.contains(tables, row.key())) {
                return failed(GuestAccounts.refusal(row.key()));
            }
            if (admin && !AccountRow.decode(row).admin()) {
                return promote(row);
            }
            Change.Builder change = Change.of();
            Rating rating = AccountRow.decode(row).rating();
            if (!admin && AccountRow.decode(row).admin()) {
                revocations.end(change, row.key(), GrantSource.ADMIN_ROLE);
                // For an ordinary user, the rating UNTRUSTED would claim that the password is weak.
                rating = rating == Rating.UNTRUSTED ? Rating.UNKNOWN : rating;
            }
            return replace(row, new AccountRow(admin, keys(row), rating), change);
        });
    }

    /**
     * An unknown password is tested with the guesses of the doctor. That proves little, and a SCRAM login never reveals the
     * password, so the role then stays on hold until {@link #ratePassword} has seen it.
     */
    private CompletionStage<Void> promote(Row row) {
        ScramKeys keys = keys(row);
        if (keys.all().isEmpty() || identityLinks.isLinked(row.key())) {
            return replace(row, new AccountRow(true, keys));
        }
        return switch (AccountRow.decode(row).rating()) {
            case ACCEPTABLE -> replace(row, new AccountRow(true, keys, Rating.ACCEPTABLE));
            case UNTRUSTED -> refusePromotion(row.key());
            case UNKNOWN ->
                ReplicatedAccountStore.explainBusy(derivation.matchesAny(keys, SecretStrength.guesses(row.key())))
                        .thenCompose(guessed -> guessed
                                ? refusePromotion(row.key())
                                : replace(row, new AccountRow(true, keys, Rating.UNTRUSTED)));
        };
    }

    private static CompletionStage<Void> refusePromotion(String jid) {
        return failed("the password of " + jid + " would open the administration, but it is easy to guess; "
                + "first replace it with \"xmpp user passwd " + jid + "\"");
    }

    void ratePassword(String jid, String passwordVersion, String password) {
        Row row = tables.get(TABLE, jid);
        AccountRow account = row == null ? null : AccountRow.decode(row);
        if (row == null
                || account == null
                || !account.admin()
                || account.rating() == Rating.ACCEPTABLE
                || account.keys().all().stream().noneMatch(key -> key.version().equals(passwordVersion))) {
            return;
        }
        Rating rating = Rating.of(jid, password);
        if ((rating == Rating.UNTRUSTED) != (account.rating() == Rating.UNTRUSTED)) {
            replace(row, new AccountRow(true, keys(row), rating)).whenComplete((done, failure) -> {
                if (failure != null) { // The next login with this password makes another attempt.
                    LOG.debug("cannot yet store the rating of the password of {}: {}", jid, failure.getMessage());
                } else if (rating == Rating.UNTRUSTED) {
                    LOG.warn(
                            "the administrator {} has a weak password, and no rights until \"xmpp user passwd {}\"",
                            jid,
                            jid);
                }
            });
        }
    }

    CompletionStage<Void> expireAt(String jid, Instant expiry) {
        return withRow(
                jid,
                row -> updateStatus(
                        row,
                        now -> new AccountStatus(
                                now.disabled(), AccountStatus.guest(expiry).expiry(), now.suspended())));
    }

    CompletionStage<Void> enable(String jid, boolean enabled) {
        return withRow(
                jid, row -> updateStatus(row, now -> new AccountStatus(!enabled, now.expiry(), now.suspended())));
    }

    private CompletionStage<Void> updateStatus(Row account, UnaryOperator<AccountStatus> change) {
        String key = account.key();
        Row accountStatus = tables.get(AccountStatus.TABLE, key);
        AccountStatus changed = change.apply(AccountStatus.decode(accountStatus));
        long expected = accountStatus == null ? Change.ABSENT : accountStatus.version();
        if (!changed.equals(AccountStatus.DEFAULT)) {
            Change.Builder write = Change.of()
                    .require(new Precondition.Exists(TABLE, key))
                    .put(AccountStatus.TABLE, key, changed.encode(), expected);
            return written(key, (changed.disabled() ? revocations.revokeAll(write, key) : write).build());
        }
        return accountStatus == null
                ? CompletableFuture.completedFuture(null)
                : written(
                        key,
                        Change.of().delete(AccountStatus.TABLE, key, expected).build());
    }

    CompletionStage<Void> del(String jid) {
        return withRow(
                jid,
                row -> dismissals
                        .beforeDeletion(row)
                        .thenCompose(recorded -> accountData.deleteExcess(row.key()))
                        .thenCompose(rest -> {
                            Change.Builder change = Change.of().delete(TABLE, row.key(), row.version());
                            rest.forEach(owned -> change.delete(owned.table(), owned.key()));
                            return confirmed(
                                    row.key(),
                                    DeletedAccountTombstones.commitDeletion(
                                            tables, change.build(), List.of(row.key())));
                        }));
    }

    CompletionStage<Void> addKey(String jid, String passwordVersion, ScramKey key) {
        return withRow(jid, row -> {
            AccountRow account = AccountRow.decode(row);
            List<ScramKey> keys = new ArrayList<>(account.keys().all());
            if (account.keys().of(key.hash()) != null
                    || keys.stream().noneMatch(each -> each.version().equals(passwordVersion))) {
                return failed(ErrorCategory.CONFLICT, "the keys of " + jid + " have changed since the login");
            }
            keys.add(key);
            return replace(row, account.withKeys(ScramKeys.from(keys)));
        });
    }

    void addMissingKeys(String jid, String password) {
        Row row = tables.get(TABLE, jid);
        if (row == null) {
            return;
        }
        AccountRow account = AccountRow.decode(row);
        ScramKeys current = keys(row);
        // Verify the password against the current keys before deriving more keys from it. The account's password may
        // have been changed since the login.
        derivation
                .matches(current, password)
                .thenCompose(matches -> matches
                        ? derivation
                                .complete(current, password)
                                .thenCompose(keys -> replace(row, account.withKeys(keys)))
                        : CompletableFuture.<Void>completedFuture(null))
                .whenComplete((done, failed) -> {
                    if (failed != null) { // The next login with this password makes another attempt to store the keys.
                        LOG.debug("cannot yet store the missing keys of {}: {}", jid, failed.getMessage());
                    }
                });
    }

    private interface RowWork {
        CompletionStage<Void> on(Row row);
    }

    private CompletionStage<Void> withRow(String jid, RowWork work) {
        String key;
        try {
            key = CredentialNormalizer.bareJid(jid);
        } catch (IllegalArgumentException notValid) {
            return failed(String.valueOf(notValid.getMessage()));
        }
        Row row = tables.get(TABLE, key);
        if (row == null) {
            return failed(ErrorCategory.MISSING, "there is no account " + key + "; to see them, type: xmpp user list");
        }
        try {
            return work.on(row);
        } catch (IllegalStateException unreadable) {
            return failed(String.valueOf(unreadable.getMessage()));
        }
    }

    private CompletionStage<Void> replace(Row row, AccountRow account) {
        return replace(row, account, Change.of());
    }

    private CompletionStage<Void> replace(Row row, AccountRow account, Change.Builder change) {
        change.put(TABLE, row.key(), account.encode(AccountIdentity.of(row)), row.version());
        return written(
                row.key(),
                AlternateScramKeyStore.write(change, row.key(), account.keys(), tables)
                        .build());
    }

    private CompletionStage<Void> written(String key, Change change) {
        return confirmed(key, tables.commit(change));
    }

    private CompletionStage<Void> confirmed(String key, CompletionStage<Tables.Outcome> commit) {
        return commit.thenCompose(outcome -> outcome.applied()
                ? tables.awaitAppliedEverywhere(Tables.ALL_SLOW_MEMBERS).exceptionally(lost -> null)
                : failed(
                        ErrorCategory.BUSY,
                        "account " + key + " was changed by somebody else at the same moment; try again"));
    }

    private ScramKeys keys(Row row) {
        return AlternateScramKeyStore.with(AccountRow.decode(row).keys(), tables, row.key());
    }
}
