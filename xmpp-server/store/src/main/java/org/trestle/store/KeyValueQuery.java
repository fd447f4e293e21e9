package org.trestle.store;

import java.util.List;

/**
 * Selects keyed records of one owner. The result is ordered by the keys' code points.
 *
 * @param keys these keys in this order, or, if it is empty, the keys that start with {@code prefix}
 * @param afterKey only keys after this one, for paging through a prefix; empty for the first page
 * @param values whether to read the values, or only their sizes
 * @param max the maximum number of records; values above {@link #MAX_RECORDS} are reduced
 */
public record KeyValueQuery(String owner, List<String> keys, String prefix, String afterKey, boolean values, int max) {
    public static final int MAX_RECORDS = 10_000;

    public KeyValueQuery {
        keys = List.copyOf(keys);
        if (keys.size() > MAX_RECORDS) {
            throw new IllegalArgumentException("a query can select at most " + MAX_RECORDS + " keys");
        }
        max = Math.max(0, Math.min(max, MAX_RECORDS));
    }

    /** Selects the records with these keys. Missing keys are left out of the result. */
    public static KeyValueQuery keys(String owner, List<String> keys) {
        return new KeyValueQuery(owner, keys, "", "", true, keys.size());
    }

    public static KeyValueQuery key(String owner, String key) {
        return keys(owner, List.of(key));
    }

    public static KeyValueQuery prefix(String owner, String prefix) {
        return new KeyValueQuery(owner, List.of(), prefix, "", true, MAX_RECORDS);
    }

    public KeyValueQuery withoutValues() {
        return new KeyValueQuery(owner, keys, prefix, afterKey, false, max);
    }

    public KeyValueQuery after(String key) {
        return new KeyValueQuery(owner, keys, prefix, key, values, max);
    }
}
