package org.trestle.auth.accounts;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.prep.SaslPrep;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;

/**
 * One run of an account import. Each batch is written in one change while the keys of the next batch are derived on all
 * processors. The import has its own threads, so that it does not delay logins.
 */
final class AccountImport {
    private static final int BATCH_SIZE = 200;
    /** How often a batch is submitted while the cluster has no leader. */
    private static final int MAX_SUBMISSIONS = 3;

    private final Tables tables;
    private final DeletedAccountTombstones deletedNames;
    private final KeyDerivation derivation;
    private final ImportFile file;
    private final ReplacedPasswordStore replacedPasswords;
    private final boolean passwords;
    private final Predicate<ImportReport> shouldContinue;
    private final ExecutorService workers;

    private int added;
    private int updated;
    private int unchanged;

    /**
     * Prepares the import of {@code file}.
     *
     * @param passwords whether to replace the passwords of existing accounts with those from the file
     */
    AccountImport(
            Tables tables,
            DeletedAccountTombstones deletedNames,
            KeyDerivation derivation,
            ImportFile file,
            boolean passwords,
            Predicate<ImportReport> shouldContinue) {
        this.tables = tables;
        this.deletedNames = deletedNames;
        this.derivation = derivation;
        this.file = file;
        this.replacedPasswords = new ReplacedPasswordStore(tables);
        this.passwords = passwords;
        this.shouldContinue = shouldContinue;
        this.workers = Executors.newFixedThreadPool(
                Runtime.getRuntime().availableProcessors(),
                Thread.ofPlatform().name("trestle-import-", 1).daemon().factory());
    }

    /**
     * A batch of accounts from the file. {@code keys} holds the SCRAM keys, by JID, of the accounts that must be added
     * or updated.
     */
    private record Batch(List<ImportFile.Entry> entries, Map<String, ScramKeys> keys, Set<String> newPasswords) {}

    CompletionStage<ImportReport> run() {
        return from(0, derived(0))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(withProgress(failure)))
                .whenComplete((report, failure) -> workers.shutdownNow());
    }

    private CompletionStage<ImportReport> from(int start, CompletionStage<Batch> ready) {
        if (start >= file.entries().size()) {
            return CompletableFuture.completedFuture(report());
        }
        return ready.thenComposeAsync(
                batch -> {
                    int end = start + batch.entries().size();
                    CompletionStage<Batch> next = derived(end);
                    return commit(batch, 1)
                            .thenComposeAsync(
                                    done -> shouldContinue.test(report())
                                            ? from(end, next)
                                            : CompletableFuture.completedFuture(report()),
                                    workers);
                },
                workers);
    }

    private CompletionStage<Batch> derived(int start) {
        Batch batch = new Batch(
                file.entries()
                        .subList(
                                start,
                                Math.min(start + BATCH_SIZE, file.entries().size())),
                new ConcurrentHashMap<>(),
                ConcurrentHashMap.newKeySet());
        return CompletableFuture.allOf(batch.entries().stream()
                        .map(account -> CompletableFuture.runAsync(() -> derive(account, batch), workers))
                        .toArray(CompletableFuture[]::new))
                .thenApply(all -> batch);
    }

    private void derive(ImportFile.Entry account, Batch batch) {
        Row row = tables.get(ReplicatedAccountStore.TABLE, account.jid());
        if (row == null
                || (passwords
                        && new ExternalAccountStore(tables).activeLink(row.key()) == null
                        && !new IdentityLinkStore(tables).isLinked(row.key())
                        && !hasPassword(row, account.password()))) {
            batch.keys()
                    .put(
                            account.jid(),
                            derivation.deriveAfter(row == null ? List.of() : earlierKeys(row), account.password()));
            if (row != null && !isPassword(row, account.password())) {
                batch.newPasswords().add(account.jid());
            }
        }
    }

    /**
     * Returns whether the account's stored keys match this password and are complete: there is a key for every hash
     * function and, if SASLprep changes the password, keys for that form too.
     */
    private boolean hasPassword(Row row, String password) {
        ScramKeys keys = AlternateScramKeyStore.with(AccountRow.decode(row).keys(), tables, row.key());
        boolean hasAllForms = keys.alternate() != null || SaslPrep.of(password).equals(password);
        return keys.isComplete() && hasAllForms && KeyDerivation.matchesNow(keys.sha1(), password);
    }

    private List<ScramKeys> earlierKeys(Row row) {
        return replacedPasswords.withCurrent(
                row.key(), AlternateScramKeyStore.with(AccountRow.decode(row).keys(), tables, row.key()));
    }

    /** Returns whether this is the account's password, even if some of its keys are missing. */
    private static boolean isPassword(Row row, String password) {
        return AccountRow.decode(row).keys().all().stream()
                .limit(1)
                .anyMatch(key -> KeyDerivation.matchesNow(key, password));
    }

    private CompletionStage<Void> commit(Batch batch, int submission) {
        return OptimisticUpdate.retry(
                        number -> deletedNames.prepare(batch.keys().keySet()).thenCompose(clean -> write(batch)),
                        written -> !written,
                        () -> new AccountException(
                                ErrorCategory.BUSY, "these accounts are being changed concurrently; try again"))
                .thenAccept(written -> {})
                .exceptionallyCompose(
                        failure -> submission < MAX_SUBMISSIONS && isTransient(FailureCauses.cause(failure))
                                ? commit(batch, submission + 1)
                                : CompletableFuture.failedFuture(failure));
    }

    /** Completes with false after a conflict. */
    private CompletionStage<Boolean> write(Batch batch) {
        Change.Builder change = Change.of();
        Change.Builder oldKeys = Change.of();
        int fresh = 0;
        int changed = 0;
        // Counts the accounts that an earlier attempt has already written with the same SCRAM keys. A commit can take
        // effect even though it was reported as failed.
        int before = 0;
        Map<String, AccountRow.Rating> ratings = new HashMap<>();
        batch.entries().forEach(each -> ratings.put(each.jid(), AccountRow.Rating.of(each.jid(), each.password())));
        for (Map.Entry<String, ScramKeys> account : batch.keys().entrySet()) {
            Row row = tables.get(ReplicatedAccountStore.TABLE, account.getKey());
            boolean admin = row != null && AccountRow.decode(row).admin();
            long identity = row == null ? AccountIdentity.create() : AccountIdentity.of(row);
            byte[] value = new AccountRow(
                            admin,
                            account.getValue(),
                            ratings.getOrDefault(account.getKey(), AccountRow.Rating.UNKNOWN))
                    .encode(identity);
            if (row == null) {
                change.put(ReplicatedAccountStore.TABLE, account.getKey(), value, Change.ABSENT);
                DeletedAccountTombstones.requireClean(change, account.getKey());
                deleteLeftovers(change, account.getKey());
                AlternateScramKeyStore.write(change, account.getKey(), account.getValue(), tables);
                fresh++;
            } else if (Arrays.equals(row.value(), value)) {
                before++;
            } else if (passwords) {
                change.put(ReplicatedAccountStore.TABLE, account.getKey(), value, row.version());
                AlternateScramKeyStore.write(change, account.getKey(), account.getValue(), tables);
                if (batch.newPasswords().contains(account.getKey())) {
                    new CredentialRevocations(tables).revokeForNewPassword(change, account.getKey());
                }
                replacedPasswords.add(oldKeys, account.getKey(), account.getValue(), earlierKeys(row));
                changed++;
            }
        }
        int nowAdded = fresh + before;
        int nowUpdated = changed;
        if (fresh + changed == 0) {
            count(batch, nowAdded, nowUpdated);
            return CompletableFuture.completedFuture(true);
        }
        return replacedPasswords
                .commitBefore(oldKeys, () -> tables.commit(change.build()))
                .thenApply(outcome -> {
                    if (outcome.applied()) {
                        count(batch, nowAdded, nowUpdated);
                    }
                    return outcome.applied();
                });
    }

    /**
     * Deletes rows that were written while a former account of this name was being deleted, so that the new account
     * does not inherit them.
     */
    private void deleteLeftovers(Change.Builder change, String jid) {
        for (Row leftover : new AccountData(tables).of(jid)) {
            if (!leftover.table().equals(AlternateScramKeyStore.TABLE)) {
                change.delete(leftover.table(), leftover.key());
            }
        }
    }

    /**
     * Returns whether a retry may succeed. The absence of a leader is temporary, but a full replicated state is not.
     */
    private static boolean isTransient(Throwable failure) {
        return failure instanceof ClusterUnavailableException && !(failure instanceof StateFullException);
    }

    private void count(Batch batch, int nowAdded, int nowUpdated) {
        added += nowAdded;
        updated += nowUpdated;
        unchanged += batch.entries().size() - nowAdded - nowUpdated;
    }

    private ImportReport report() {
        int remaining = file.entries().size() - added - updated - unchanged;
        return new ImportReport(added, updated, unchanged, file.refused(), remaining, file.errors());
    }

    /** Adds the import's progress to the failure's message if any accounts have already been imported. */
    private Throwable withProgress(Throwable failure) {
        Throwable cause = FailureCauses.cause(failure);
        int done = added + updated + unchanged;
        boolean expected = cause instanceof ClusterUnavailableException || cause instanceof AccountException;
        return done == 0 || !expected
                ? cause
                : new AccountException(cause.getMessage() + "; " + done + " of "
                        + file.entries().size() + " users are done: repeat the command to resume the import");
    }
}
