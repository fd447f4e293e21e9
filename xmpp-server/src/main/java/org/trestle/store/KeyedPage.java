package org.trestle.store;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a {@link KeyQuery}.
 *
 * @param version the version of the owner's records before the read, for {@link StoreWrite#ifUnchanged}. It also changes
 *     with the records of a few other owners
 * @param ownerBytes the size of all keyed records of the owner, as it counts towards the quota
 * @param complete false if the query's maximum or {@link #MAX_BYTES} ended the page before the last matching record
 */
public record KeyedPage(String owner, long version, long ownerBytes, List<KeyedRecord> records, boolean complete) {
    /** A page ends with the record that takes its keys and values beyond this size. */
    public static final int MAX_BYTES = 1 << 20;

    public KeyedPage {
        records = List.copyOf(records);
    }

    /** Returns the record with this key, or null if the page lacks it. */
    public @Nullable KeyedRecord get(String key) {
        for (KeyedRecord record : records) {
            if (record.key().equals(key)) {
                return record;
            }
        }
        return null;
    }
}
