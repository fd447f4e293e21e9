package org.trestle.cluster.api;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;
import static org.trestle.cluster.api.TableKind.LIVE_STATE;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Declares every replicated table as configuration or live state. {@link Cluster#tables()} refuses to write a table that
 * is missing here, so a new table cannot be used until its behavior in a backup has been decided.
 */
public final class TableCatalog {
    /** The tables of the cluster, the accounts and the XMPP core. Each capability declares its own. */
    public static final TableCatalog CORE = new TableCatalog(
            Map.ofEntries(
                    // Tables that describe the cluster and its nodes.
                    Map.entry("cluster", LIVE_STATE),
                    Map.entry(".staged", LIVE_STATE),
                    Map.entry(LatestStoreWritePosition.TABLE, LIVE_STATE),
                    Map.entry("draining", LIVE_STATE),
                    Map.entry(".public-names", LIVE_STATE),
                    Map.entry(".migrations", DURABLE_STATE),
                    // The progress of a restore, and the accounts and rooms whose stored data a rollback has yet to
                    // restore.
                    Map.entry(".restore", LIVE_STATE),
                    Map.entry("of-account.restoring", LIVE_STATE),
                    Map.entry("of-room.restoring", LIVE_STATE),
                    Map.entry("settings", CONFIGURATION),
                    Map.entry("store-limits", CONFIGURATION),
                    // This table holds the connection settings of the external database in which records (bulk data)
                    // are
                    // stored. It is not backed up: a backup contains the records themselves, and a restored cluster
                    // must not
                    // write to the original cluster's database.
                    Map.entry("store-database", LIVE_STATE),
                    Map.entry("domains", CONFIGURATION),
                    Map.entry("older-api", CONFIGURATION),

                    // ACME certificates are DURABLE_STATE, so rolling back to a backup leaves them unchanged. The
                    // certificate
                    // in the backup might have expired.
                    Map.entry(".acme", DURABLE_STATE),
                    Map.entry(".acme-challenges", LIVE_STATE),

                    // Tables of operator accounts, call bridges and other components.
                    Map.entry("operators", CONFIGURATION),
                    Map.entry("operators.ssh", CONFIGURATION),
                    Map.entry(".page-sessions", LIVE_STATE),
                    Map.entry("callbridges", CONFIGURATION),
                    Map.entry("callbridge-grants", CONFIGURATION),
                    Map.entry("callbridge-handover", CONFIGURATION),
                    Map.entry("callbridge-pools", CONFIGURATION),
                    Map.entry("callbridge-drains", LIVE_STATE),
                    Map.entry("components", CONFIGURATION),
                    Map.entry("connector-leases", LIVE_STATE),
                    Map.entry("bridge-calls", LIVE_STATE),
                    Map.entry("bridge-placements", LIVE_STATE),
                    Map.entry("bridge-call-ids", LIVE_STATE),
                    Map.entry("bridge-homes", LIVE_STATE),
                    Map.entry("bridge-health", LIVE_STATE),

                    // Tables of user accounts and their data.
                    Map.entry(".auth", CONFIGURATION),
                    Map.entry("users", CONFIGURATION),
                    Map.entry(".deleted-names", DURABLE_STATE),
                    Map.entry("of-account.other-form", CONFIGURATION),
                    Map.entry("of-account.standing", CONFIGURATION),
                    Map.entry("of-account.fast-tokens", LIVE_STATE),
                    Map.entry("of-account.replaced-passwords", LIVE_STATE),
                    Map.entry("of-account.guest-bridge", LIVE_STATE),
                    // Revocations are DURABLE_STATE, like the push registrations and upload slots that they apply to.
                    Map.entry("of-account.revocations", DURABLE_STATE),
                    Map.entry("of-account.device-passwords", DURABLE_STATE), // A rollback must not undo a revocation.
                    Map.entry("of-account.oidc-link", CONFIGURATION),
                    Map.entry(".oidc-link-guard", LIVE_STATE),
                    Map.entry("archive-senders", LIVE_STATE),
                    Map.entry("of-account.reserved-addresses", LIVE_STATE)),
            tables -> Set.of());

    private final Map<String, TableKind> kinds;
    private final Function<Tables, Set<String>> temporaryOwners;

    private TableCatalog(Map<String, TableKind> kinds, Function<Tables, Set<String>> temporaryOwners) {
        this.kinds = Map.copyOf(kinds);
        this.temporaryOwners = temporaryOwners;
    }

    public TableCatalog withTemporaryOwners(Function<Tables, Set<String>> owners) {
        return new TableCatalog(kinds, owners);
    }

    /** Returns the JIDs, such as those of guests, whose rows are live state in any table. Their keys begin with the JID. */
    public Set<String> temporaryOwners(Tables tables) {
        return temporaryOwners.apply(tables);
    }

    /** Returns a catalog that also declares these tables. Throws {@link IllegalArgumentException} for a duplicate. */
    public TableCatalog with(Map<String, TableKind> tables) {
        Map<String, TableKind> all = new HashMap<>(kinds);
        tables.forEach((table, kind) -> {
            if (all.put(table, kind) != null) {
                throw new IllegalArgumentException("the replicated table \"" + table + "\" is declared twice");
            }
        });
        return new TableCatalog(all, temporaryOwners);
    }

    /** Returns the names of all declared tables, in order. */
    public Set<String> names() {
        return new TreeSet<>(kinds.keySet());
    }

    /** Returns the kind of a table, or null if this release does not know the table. */
    public @Nullable TableKind kindOf(String table) {
        return kinds.get(table);
    }

    /** Throws {@link IllegalStateException} if the change puts a row into an undeclared table. Deletions are allowed. */
    public void requireDeclared(Change change) {
        for (Change.Op op : change.ops()) {
            if (!op.delete() && !kinds.containsKey(op.table())) {
                throw new IllegalStateException("the replicated table \"" + op.table()
                        + "\" is not declared; declare it in its capability as configuration or live state");
            }
        }
    }
}
