package org.trestle.node.backup;

import java.nio.charset.StandardCharsets;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.TableKind;

/** Classifies tables for backup and restore, according to {@link TableCatalog}. */
final class BackupTables {
    /** The accounts table. It comes first in the file because it determines the owners of other rows. */
    static final String ACCOUNTS = "users";

    /** The index of publish-subscribe nodes. The value of a row, and not its key, names the account that owns it. */
    private static final String PUBSUB_NODES = "pubsub-nodes";

    private BackupTables() {}

    /** Whether a backup contains the table. A table that this release does not know is treated as live state. */
    static boolean isSaved(String table) {
        TableKind kind = TableCatalog.kindOf(table);
        return kind != null && kind != TableKind.LIVE_STATE;
    }

    /** Whether a rollback leaves the rows of the table unchanged as long as their account exists. */
    static boolean isPreservedOnRollback(String table) {
        return TableCatalog.kindOf(table) == TableKind.DURABLE_STATE;
    }

    /** Whether the keys of the table are names that can hold affiliations and subscriptions. */
    static boolean holdsNames(String table) {
        return table.equals(ACCOUNTS) || table.equals("callbridges");
    }

    /** Returns the account that owns a row, or the empty string if there is none. */
    static String owner(Row row) {
        return row.table().equals(PUBSUB_NODES)
                ? new String(row.value(), StandardCharsets.UTF_8)
                : owner(row.table(), row.key());
    }

    /** Returns the account that the key of a row names, or the empty string if the table's keys name no account. */
    static String owner(String table, String key) {
        if (!table.equals(ACCOUNTS) && !table.startsWith(Accounts.DATA_TABLE_PREFIX)) {
            return "";
        }
        int slash = key.indexOf('/');
        return slash < 0 ? key : key.substring(0, slash);
    }
}
