package org.trestle.auth.accounts;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** Finds and deletes the rows that accounts own, in the tables whose names start with {@link Accounts#DATA_TABLE_PREFIX}. */
final class AccountData {
    /**
     * The maximum number of an account's data rows that are deleted in the same change as the account itself. Further
     * rows are deleted in earlier changes.
     */
    static final int MAX_ROWS_PER_CHANGE = 1_000;

    /**
     * The maximum total size of the keys of the rows that are deleted in the same change as their account. It is half
     * of the maximum size of a change.
     */
    static final int MAX_CHANGE_BYTES = 256 << 10;

    private static final int OVERHEAD = 32;

    private final Tables tables;

    AccountData(Tables tables) {
        this.tables = tables;
    }

    /**
     * Returns all rows that an account owns. The {@link AccountStatus} row is last, so that an expired account whose
     * rows are deleted in several changes still counts as expired until the final one.
     */
    List<Row> of(String jid) {
        List<Row> rows = new ArrayList<>();
        for (String table : tables.names()) {
            if (endsWithAccount(table) && !table.equals(AccountStatus.TABLE)) {
                add(rows, tables.get(table, jid));
                rows.addAll(tables.rows(table, jid + "/"));
            }
        }
        add(rows, tables.get(AccountStatus.TABLE, jid));
        return rows;
    }

    private static boolean endsWithAccount(String table) {
        return table.startsWith(Accounts.DATA_TABLE_PREFIX) && !table.equals(Accounts.UPLOADS_TABLE);
    }

    private static void add(List<Row> rows, @Nullable Row row) {
        if (row != null) {
            rows.add(row);
        }
    }

    /**
     * Deletes an account's data rows until the remaining ones fit into one change. Completes with those remaining rows,
     * which the caller deletes together with the account.
     */
    CompletionStage<List<Row>> deleteExcess(String jid) {
        Row account = tables.get(ReplicatedAccountStore.TABLE, jid);
        List<Row> rows = of(jid);
        int fitting = fitting(rows, MAX_ROWS_PER_CHANGE, MAX_CHANGE_BYTES);
        if (fitting == rows.size()) {
            return CompletableFuture.completedFuture(rows);
        }
        // The rows may belong to a new account of this name by the time of the commit.
        Change.Builder change =
                Change.of().require(Precondition.Version.of(ReplicatedAccountStore.TABLE, jid, account));
        rows.subList(0, fitting).forEach(row -> change.delete(row.table(), row.key()));
        return tables.commit(change.build())
                .thenCompose(outcome -> outcome.applied()
                        ? deleteExcess(jid)
                        : ReplicatedAccountStore.failed(
                                ErrorCategory.BUSY,
                                "account " + jid + " was changed by somebody else at the same moment; try again"));
    }

    /**
     * Deletes data rows whose account no longer exists, as many as fit into one change, and completes with their
     * number. Such rows result from writes that raced with the deletion of the account. Scans all rows on the calling
     * thread.
     */
    CompletionStage<Integer> sweep() {
        List<Row> orphans = new ArrayList<>();
        if (tables.rows(ReplicatedAccountStore.TABLE).isEmpty()) {
            // Delete nothing if the accounts table is empty. The accounts may then be stored elsewhere, so a data row
            // without a matching account is not necessarily orphaned.
            return CompletableFuture.completedFuture(0);
        }
        for (String table : tables.names()) {
            if (endsWithAccount(table)) {
                for (Row row : tables.rows(table)) {
                    // An owner without a localpart is a gateway.
                    if (account(row).contains("@")
                            && tables.get(ReplicatedAccountStore.TABLE, account(row)) == null
                            && !PubSubNodeHolders.contains(account(row))) {
                        orphans.add(row);
                    }
                }
            }
        }
        return deleteOrphans(orphans);
    }

    /** Deletes the rows that were written while the deletions of these accounts were in flight. */
    CompletionStage<Integer> sweep(List<String> deleted) {
        return deleteOrphans(deleted.stream()
                .filter(jid -> jid.contains("@") && tables.get(ReplicatedAccountStore.TABLE, jid) == null)
                .flatMap(jid -> of(jid).stream())
                .toList());
    }

    private CompletionStage<Integer> deleteOrphans(List<Row> orphans) {
        if (orphans.isEmpty()) {
            return CompletableFuture.completedFuture(0);
        }
        // Use only half of the byte limit for deletions. For each deleted row, the change may need a second operation,
        // which checks that the row's account still does not exist.
        List<Row> rows = orphans.subList(0, fitting(orphans, MAX_ROWS_PER_CHANGE, MAX_CHANGE_BYTES / 2));
        Change.Builder change = Change.of();
        rows.forEach(row -> change.delete(row.table(), row.key(), row.version()));
        rows.stream()
                .map(AccountData::account)
                .distinct()
                .forEach(jid -> change.delete(ReplicatedAccountStore.TABLE, jid, Change.ABSENT));
        return tables.commit(change.build()).thenApply(outcome -> outcome.applied() ? rows.size() : 0);
    }

    private static String account(Row row) {
        int slash = row.key().indexOf('/');
        return slash < 0 ? row.key() : row.key().substring(0, slash);
    }

    /**
     * Returns how many rows from the start of the list can be deleted in one change within the given limits. The result
     * is at least 1 unless the list is empty.
     */
    static int fitting(List<Row> rows, int maxRows, int maxBytes) {
        int bytes = 0;
        for (int i = 0; i < rows.size(); i++) {
            bytes += cost(rows.get(i));
            if (i > 0 && (i == maxRows || bytes > maxBytes)) {
                return i;
            }
        }
        return rows.size();
    }

    /** Returns an upper bound for the encoded size of the row's deletion. */
    private static int cost(Row row) {
        return OVERHEAD + row.table().length() + 3 * row.key().length();
    }
}
