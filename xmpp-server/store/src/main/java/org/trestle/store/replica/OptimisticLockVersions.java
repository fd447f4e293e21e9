package org.trestle.store.replica;

import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Provides the version numbers that conditional writes to key-value records are checked against. The records are on
 * disk, which the Raft state machine does not read. Every write to an owner's records therefore also rewrites an empty
 * row in the in-memory replicated tables, and the state machine checks the version of that row.
 *
 * <p>Owners are hashed onto a fixed number of rows to bound the heap usage. A collision only causes an unnecessary
 * retry.
 */
final class OptimisticLockVersions {
    private static final int ROWS = 1_024;

    private OptimisticLockVersions() {}

    /**
     * Returns the key of the owner's version row. {@link String#hashCode} is specified by Java, so all nodes compute
     * the same key.
     */
    static String key(String owner) {
        return "version/" + Math.floorMod(owner.hashCode(), ROWS);
    }

    static long current(Tables tables, String owner) {
        Row row = tables.get(LatestStoreWritePosition.TABLE, key(owner));
        return row == null ? Change.ABSENT : row.version();
    }
}
