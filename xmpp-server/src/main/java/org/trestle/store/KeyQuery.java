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
public record KeyQuery(String owner, List<String> keys, String prefix, String afterKey, boolean values, int max) {
    public static final int MAX_RECORDS = 10_000;

    public KeyQuery {
        keys = List.copyOf(keys);
        if (keys.size() > MAX_RECORDS) {
            throw new IllegalArgumentException("a query can select at most " + MAX_RECORDS + " keys");
        }
        max = Math.max(0, Math.min(max, MAX_RECORDS));
    }

    /** Selects the records with these keys. Missing keys are left out of the result. */
    public static KeyQuery keys(String owner, List<String> keys) {
        return new KeyQuery(owner, keys, "", "", true, keys.size());
    }

    public static KeyQuery key(String owner, String key) {
        return keys(owner, List.of(key));
    }

    public static KeyQuery prefix(String owner, String prefix) {
        return new KeyQuery(owner, List.of(), prefix, "", true, MAX_RECORDS);
    }

    public KeyQuery withoutValues() {
        return new KeyQuery(owner, keys, prefix, afterKey, false, max);
    }

    public KeyQuery after(String key) {
        return new KeyQuery(owner, keys, prefix, key, values, max);
    }

    public KeyQuery limit(int records) {
        return new KeyQuery(owner, keys, prefix, afterKey, values, records);
    }
}
