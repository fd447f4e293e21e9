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
    /** The tables that describe the cluster and its nodes, and the settings that all capabilities share. Each capability declares its own. */
    public static final TableCatalog CORE = new TableCatalog(
            Map.ofEntries(
                    Map.entry("cluster", LIVE_STATE),
                    Map.entry(".staged", LIVE_STATE),
                    Map.entry(LatestStoreWritePosition.TABLE, LIVE_STATE),
                    Map.entry(".public-names", LIVE_STATE),
                    Map.entry(".migrations", DURABLE_STATE),
                    Map.entry("settings", CONFIGURATION)),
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
