package org.trestle.cluster.state;

import java.util.AbstractMap;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map from the name of a table to its rows. A table without rows is absent. Every command replaces this
 * map, so successive versions share the index of the names, and a write copies only an array of references.
 */
final class TableMap extends AbstractMap<String, SortedRows> {
    static final TableMap EMPTY = new TableMap(Map.of(), new SortedRows[0], 0);

    /** The position of each table in {@link #rows}. A table that has become empty keeps it until a table is added. */
    private final Map<String, Integer> positions;

    private final SortedRows[] rows;
    private final int size;

    private TableMap(Map<String, Integer> positions, SortedRows[] rows, int size) {
        this.positions = positions;
        this.rows = rows;
        this.size = size;
    }

    static TableMap of(Map<String, SortedRows> tables) {
        Map<String, Integer> positions = new HashMap<>();
        SortedRows[] rows = new SortedRows[tables.size()];
        tables.forEach((name, table) -> {
            if (table.size() > 0) {
                rows[positions.size()] = table;
                positions.put(name, positions.size());
            }
        });
        return new TableMap(positions, Arrays.copyOf(rows, positions.size()), positions.size());
    }

    /** Returns the rows of a table, which are empty if it does not exist. */
    SortedRows table(String name) {
        Integer position = positions.get(name);
        return position == null ? SortedRows.EMPTY : rows[position];
    }

    /** Returns a copy in which a table has these rows. */
    TableMap with(String name, SortedRows table) {
        Integer position = positions.get(name);
        if (position == null) {
            Map<String, SortedRows> tables = toHashMap();
            tables.put(name, table);
            return of(tables);
        }
        SortedRows[] changed = rows.clone();
        changed[position] = table;
        return new TableMap(
                positions, changed, size + Integer.signum(table.size()) - Integer.signum(rows[position].size()));
    }

    @Override
    public @Nullable SortedRows get(Object name) {
        SortedRows table = name instanceof String text ? table(text) : SortedRows.EMPTY;
        return table.size() == 0 ? null : table;
    }

    @Override
    public boolean containsKey(Object name) {
        return get(name) != null;
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public Set<Entry<String, SortedRows>> entrySet() {
        return toHashMap().entrySet();
    }

    private Map<String, SortedRows> toHashMap() {
        Map<String, SortedRows> tables = new HashMap<>();
        positions.forEach((name, position) -> {
            if (rows[position].size() > 0) {
                tables.put(name, rows[position]);
            }
        });
        return tables;
    }
}
