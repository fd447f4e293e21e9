package org.trestle.operations.backup;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.TableKind;

/** Classifies tables for backup and restore, according to {@link TableCatalog}. */
final class BackupTables {
    /** The accounts table. It comes first in the file because it determines the owners of other rows. */
    static final String ACCOUNTS = "users";

    /** The table with one row for each room. Rooms and accounts own the data of the backup sections. */
    static final String ROOMS = "rooms";

    /** The tables of offline messages and of the records of uploaded files. */
    static final String OFFLINE_MESSAGES = Accounts.DATA_TABLE_PREFIX + "offline";

    static final String UPLOADS = Accounts.UPLOADS_TABLE;

    /**
     * The table that indexes pubsub nodes. In this table, the owning account is named in a row's value rather than in
     * its key.
     */
    private static final String PUBSUB_NODES = "pubsub-nodes";

    private BackupTables() {}

    /**
     * Returns whether backups include the table. Tables of transient state and {@linkplain #withoutOwner tables without an
     * owner} are excluded.
     */
    static boolean isSaved(TableCatalog catalog, String table) {
        TableKind kind = catalog.kindOf(table);
        return kind != null && kind != TableKind.LIVE_STATE;
    }

    /** Returns those of the tables that no capability of this node declares, so that their rows can be neither saved nor restored. */
    static List<String> withoutOwner(TableCatalog catalog, Collection<String> tables) {
        return tables.stream()
                .filter(table -> catalog.kindOf(table) == null)
                .sorted()
                .toList();
    }

    /**
     * Returns whether a rollback keeps the table's current rows. Rows that belong to an account are kept only if that
     * account still exists.
     */
    static boolean isPreservedOnRollback(TableCatalog catalog, String table) {
        return catalog.kindOf(table) == TableKind.DURABLE_STATE;
    }

    /**
     * Returns whether this is the table of accounts, call bridges or gateways. Room affiliations and subscriptions can refer
     * to the keys of these tables.
     */
    static boolean holdsNames(String table) {
        return table.equals(ACCOUNTS) || table.equals("callbridges") || table.equals(GatewayStore.TABLE);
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
