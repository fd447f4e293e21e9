package org.trestle.store.replica;

import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.RecordHead;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Lets the state machine decide conditional writes without reading the disk. Every write to an owner's keyed records also
 * writes an empty replicated row, whose version is the condition. Owners share a fixed number of such rows, so the heap
 * does not grow with them; sharing only causes an occasional needless retry.
 */
final class OwnerVersions {
    private static final int ROWS = 1_024;

    private OwnerVersions() {}

    /** The hash function of {@link String} is specified, so all nodes compute the same key. */
    static String key(String owner) {
        return "version/" + Math.floorMod(owner.hashCode(), ROWS);
    }

    static long current(Tables tables, String owner) {
        Row row = tables.get(RecordHead.TABLE, key(owner));
        return row == null ? Change.ABSENT : row.version();
    }
}
