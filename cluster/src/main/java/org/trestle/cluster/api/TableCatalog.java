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
                    Map.of(".migrations", DURABLE_STATE, "settings", CONFIGURATION), Map.of(), tables -> Set.of())
            .withLiveState(Map.of(
                    "cluster",
                    "It has the members, the CA and the trusted certificates of one cluster. A former node must not be admitted to a restored one.",
                    ".staged",
                    "It has the pieces of a change that has not been applied.",
                    LatestStoreWritePosition.TABLE,
                    "It coordinates the nodes' copies of the store. The records are saved.",
                    ".public-names",
                    "Each node announces the public name from its configuration file."));

    private final Map<String, TableKind> kinds;
    private final Map<String, String> omissionReasons;
    private final Function<Tables, Set<String>> temporaryOwners;

    private TableCatalog(
            Map<String, TableKind> kinds,
            Map<String, String> omissionReasons,
            Function<Tables, Set<String>> temporaryOwners) {
        this.omissionReasons = Map.copyOf(omissionReasons);
        this.kinds = Map.copyOf(kinds);
        this.temporaryOwners = temporaryOwners;
    }

    public TableCatalog withTemporaryOwners(Function<Tables, Set<String>> owners) {
        return new TableCatalog(kinds, omissionReasons, owners);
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
        return new TableCatalog(all, omissionReasons, temporaryOwners);
    }

    /** Like {@link #with}, for tables of {@link TableKind#LIVE_STATE}, each with the reason why backups omit it. */
    public TableCatalog withLiveState(Map<String, String> reasons) {
        Map<String, TableKind> live = new HashMap<>();
        reasons.keySet().forEach(table -> live.put(table, LIVE_STATE));
        Map<String, String> all = new HashMap<>(omissionReasons);
        all.putAll(reasons);
        return new TableCatalog(with(live).kinds, all, temporaryOwners);
    }

    /** Returns why backups omit a table, or null if its declaration gives no reason. */
    public @Nullable String omissionReason(String table) {
        return omissionReasons.get(table);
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
