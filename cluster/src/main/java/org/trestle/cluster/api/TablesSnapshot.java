package org.trestle.cluster.api;

import java.util.Iterator;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of all replicated tables at one log index. It is immutable and shares its rows with the state, so it is
 * cheap to keep.
 */
public interface TablesSnapshot {

    /** Returns the last log index that the snapshot includes. */
    long index();

    /** Returns the tables that this release declares. */
    TableCatalog catalog();

    /** Returns the sorted names of the non-empty tables. */
    Set<String> names();

    /** Returns the number of rows in a table. */
    int size(String table);

    @Nullable
    Row get(String table, String key);

    /** Iterates over the rows of a table in key order. */
    Iterator<Row> rows(String table);
}
