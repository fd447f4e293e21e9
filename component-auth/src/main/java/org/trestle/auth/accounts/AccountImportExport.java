package org.trestle.auth.accounts;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.ScramKey;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;

/** Creates accounts in batches from the credentials of another server, and reads credentials for an export. Thread-safe. */
public final class AccountImportExport {
    /** Derives the keys from the passwords of a batch, on all processors. */
    private static final Executor KEY_DERIVATION =
            BoundedExecutors.create("account-import", Runtime.getRuntime().availableProcessors(), 65_536);

    /** The maximum number of accounts in one call of {@link #create}, which writes them in one log entry. */
    public static final int MAX_BATCH_ACCOUNTS = 200;

    /**
     * An account to create. With neither a password nor keys, the account cannot log in until it is given a password or
     * is linked to a directory entry.
     *
     * @param password the password in plain text, or null; it takes precedence over {@code keys}
     * @param keys at most one key for each hash function, in any order
     * @param alternateKeys the keys of the password's second form ({@link ScramKeys#alternate}), or none
     * @param disabled whether the account is disabled from the start
     */
    public record Entry(
            String jid,
            @Nullable String password,
            List<ScramKey> keys,
            List<ScramKey> alternateKeys,
            boolean disabled,
            boolean admin) {
        /** Describes an enabled account that is not an administrator. */
        public Entry(String jid, @Nullable String password, List<ScramKey> keys) {
            this(jid, password, keys, List.of(), false, false);
        }

        @Override
        public String toString() {
            return "Entry[" + jid + "]";
        }
    }

    /** What happened to an entry. An account that exists is left unchanged. */
    public enum Outcome {
        CREATED,
        EXISTS,
        REFUSED
    }

    /**
     * The result for one entry.
     *
     * @param jid the normalised bare JID, or the entry's text if that is invalid
     * @param reason why the entry was refused, or an empty string
     */
    public record Result(String jid, Outcome outcome, String reason) {}

    /** An entry after validation. {@code keys} is null unless the account is to be written. */
    private record Checked(
            Entry entry, Result result, @Nullable ScramKeys keys) {}

    private final Tables tables;
    private final DeletedAccountTombstones deletedNames;
    private final KeyDerivation derivation;
    private final ServedDomains domains;

    AccountImportExport(
            Tables tables, DeletedAccountTombstones deletedNames, KeyDerivation derivation, ServedDomains domains) {
        this.tables = tables;
        this.deletedNames = deletedNames;
        this.derivation = derivation;
        this.domains = domains;
    }

    /** Returns what {@link #create} would do with an entry, and changes nothing. */
    public Result preview(Entry entry) {
        return check(entry, false).result();
    }

    /**
     * Creates the accounts that do not exist, and completes with one result per entry, in order. Keys are derived from
     * passwords before this method returns, so the caller must not be an event loop.
     */
    public CompletionStage<List<Result>> create(List<Entry> entries) {
        if (entries.size() > MAX_BATCH_ACCOUNTS) {
            throw new IllegalArgumentException("a batch has at most " + MAX_BATCH_ACCOUNTS + " accounts");
        }
        var checks = entries.stream()
                .map(entry -> BoundedExecutors.supply(KEY_DERIVATION, () -> check(entry, true)))
                .toList();
        return CompletableFuture.allOf(checks.toArray(CompletableFuture<?>[]::new))
                .thenCompose(done -> write(
                        checks.stream().map(checked -> checked.getNow(null)).toList()));
    }

    /** Returns an account's keys, even if it is disabled. The list is empty if it has no local password or does not exist. */
    public List<ScramKey> keys(String jid) {
        Row row = tables.get(ReplicatedAccountStore.TABLE, jid);
        return row == null ? List.of() : AccountRow.decode(row).keys().all();
    }

    /** Returns the keys of the second form of an account's password. The list is empty for most passwords. */
    public List<ScramKey> alternateKeys(String jid) {
        ScramKeys alternate = AlternateScramKeyStore.with(ScramKeys.from(keys(jid)), tables, jid)
                .alternate();
        return alternate == null ? List.of() : alternate.all();
    }

    private Checked check(Entry entry, boolean derive) {
        String jid = entry.jid();
        try {
            jid = CredentialNormalizer.bareJid(jid);
            if (tables.get(ReplicatedAccountStore.TABLE, domains.checked(jid)) != null) {
                return new Checked(entry, new Result(jid, Outcome.EXISTS, ""), null);
            }
            Result created = new Result(jid, Outcome.CREATED, "");
            if (entry.password() != null) {
                String password = CredentialNormalizer.password(entry.password());
                return new Checked(entry, created, derive ? derivation.derive(password) : null);
            }
            ScramKeys keys = ScramKeys.from(entry.keys());
            return new Checked(
                    entry,
                    created,
                    entry.alternateKeys().isEmpty() ? keys : keys.withAlternate(ScramKeys.from(entry.alternateKeys())));
        } catch (IllegalArgumentException invalid) {
            return new Checked(entry, new Result(jid, Outcome.REFUSED, String.valueOf(invalid.getMessage())), null);
        }
    }

    private CompletionStage<List<Result>> write(List<Checked> batch) {
        List<String> names = batch.stream()
                .filter(each -> each.keys() != null)
                .map(each -> each.result().jid())
                .distinct()
                .toList();
        return OptimisticUpdate.retry(
                        number -> deletedNames.prepare(names).thenCompose(clean -> attempt(batch)),
                        Optional::isEmpty,
                        () -> new AccountException(
                                ErrorCategory.BUSY, "these accounts are being changed concurrently; try again"))
                .thenApply(Optional::orElseThrow);
    }

    /** Completes with an empty result after a conflict. */
    private CompletionStage<Optional<List<Result>>> attempt(List<Checked> batch) {
        Change.Builder builder = Change.of();
        Set<String> added = new HashSet<>();
        List<Result> results = new ArrayList<>();
        for (Checked each : batch) {
            String jid = each.result().jid();
            if (each.keys() == null) {
                results.add(each.result());
            } else if (tables.get(ReplicatedAccountStore.TABLE, jid) != null || !added.add(jid)) {
                results.add(new Result(jid, Outcome.EXISTS, ""));
            } else {
                add(builder, jid, each.keys(), each.entry());
                results.add(each.result());
            }
        }
        return added.isEmpty()
                ? CompletableFuture.completedFuture(Optional.of(results))
                : tables.commit(builder.build())
                        .thenApply(outcome -> outcome.applied() ? Optional.of(results) : Optional.empty());
    }

    /** Adds an account, and deletes the rows that a former account of this name has left behind. */
    private void add(Change.Builder change, String jid, ScramKeys keys, Entry entry) {
        long identity = AccountIdentity.create();
        change.put(
                ReplicatedAccountStore.TABLE, jid, new AccountRow(entry.admin(), keys).encode(identity), Change.ABSENT);
        DeletedAccountTombstones.requireClean(change, jid);
        for (Row leftover : new AccountData(tables).of(jid)) {
            boolean replaced = leftover.table().equals(AlternateScramKeyStore.TABLE)
                    || (entry.disabled() && leftover.table().equals(AccountStatus.TABLE));
            if (!replaced) {
                change.delete(leftover.table(), leftover.key());
            }
        }
        if (entry.disabled()) {
            change.put(AccountStatus.TABLE, jid, new AccountStatus(true, null).encode());
        }
        AlternateScramKeyStore.write(change, jid, keys, tables);
    }
}
