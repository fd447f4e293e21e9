package org.trestle.store;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of an owner's key-value records, as selected by a {@link KeyValueQuery}.
 *
 * @param version the version of the owner's records before the read, for {@link StoreWrite#ifUnchanged}. Several owners
 *     share one version number, so a write for another owner can also change it
 * @param ownerBytes the size of all key-value records of the owner, as counted towards the quota
 * @param complete false if more records match but were cut off by the query's maximum or by {@link #MAX_BYTES}
 */
public record KeyValueQueryResult(
        String owner, long version, long ownerBytes, List<KeyValueRecord> records, boolean complete) {
    /**
     * The size limit for the keys and values of a page. The record that exceeds the limit is still included, and is the
     * last one.
     */
    public static final int MAX_BYTES = 1 << 20;

    public KeyValueQueryResult {
        records = List.copyOf(records);
    }

    /** Returns the record with this key, or null if the page lacks it. */
    public @Nullable KeyValueRecord get(String key) {
        for (KeyValueRecord record : records) {
            if (record.key().equals(key)) {
                return record;
            }
        }
        return null;
    }
}
