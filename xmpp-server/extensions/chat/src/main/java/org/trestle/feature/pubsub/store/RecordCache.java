package org.trestle.feature.pubsub.store;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.KeyValueRecord;

/** The records of one account that a transaction has read so far. It is used by one thread at a time. */
final class RecordCache {
    /**
     * Thrown when a transaction reads records that have not been loaded yet. The transaction is run again once they are
     * loaded.
     */
    static final class MissException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient KeyValueQuery query;

        private MissException(KeyValueQuery query) {
            super(null, null, false, false);
            this.query = query;
        }

        KeyValueQuery query() {
            return query;
        }
    }

    private final String owner;
    private final List<KeyValueQueryResult> pages = new ArrayList<>();
    private final Set<String> listedPrefixes = new HashSet<>();
    private final NavigableMap<String, Integer> sizes = new TreeMap<>();
    private final Map<String, byte[]> values = new HashMap<>();
    private final Set<String> absent = new HashSet<>();

    RecordCache(BareJid account) {
        this.owner = account.toString();
    }

    /** Returns all query results that the transaction has read. Its commit is conditional on these being unchanged. */
    List<KeyValueQueryResult> pages() {
        return pages;
    }

    /**
     * Returns whether a new page shows that the account's records may have changed since the earlier pages were read.
     * Comparing versions is not enough, because the records of a page can be newer than its version.
     */
    boolean isOutdatedBy(KeyValueQuery query, KeyValueQueryResult page) {
        if (!pages.isEmpty() && pages.get(0).version() != page.version()) {
            return true;
        }
        if (!page.complete() || query.keys().isEmpty()) {
            return false;
        }
        Set<String> found = page.records().stream().map(KeyValueRecord::key).collect(Collectors.toSet());
        return query.keys().stream().anyMatch(key -> sizes.containsKey(key) && !found.contains(key));
    }

    /**
     * Adds one page of query results to the cache. If the query lists keys and has more results, returns the query for
     * the next page. Otherwise returns null.
     */
    @Nullable
    KeyValueQuery add(KeyValueQuery query, KeyValueQueryResult page) {
        pages.add(page);
        for (KeyValueRecord record : page.records()) {
            sizes.put(record.key(), record.size());
            if (query.values()) {
                values.put(record.key(), record.value());
            }
        }
        if (!page.complete()) {
            return query.values() ? null : query.after(page.records().getLast().key());
        }
        if (query.values()) {
            query.keys().stream().filter(key -> !values.containsKey(key)).forEach(absent::add);
        } else {
            listedPrefixes.add(query.prefix());
        }
        return null;
    }

    private boolean isListed(String key) {
        return listedPrefixes.stream().anyMatch(key::startsWith);
    }

    /** Returns the size of each value whose key starts with the prefix. */
    NavigableMap<String, Integer> list(String prefix) {
        if (!isListed(prefix)) {
            throw new MissException(KeyValueQuery.prefix(owner, prefix).withoutValues());
        }
        return new TreeMap<>(withPrefix(sizes, prefix));
    }

    /** Returns a view of the entries whose keys start with the prefix. Keys never contain U+FFFF, which XML forbids. */
    static <V> SortedMap<String, V> withPrefix(NavigableMap<String, V> map, String prefix) {
        return map.subMap(prefix, prefix + Character.MAX_VALUE);
    }

    void load(List<String> keys) {
        List<String> missing = keys.stream()
                .filter(key ->
                        !values.containsKey(key) && !absent.contains(key) && (sizes.containsKey(key) || !isListed(key)))
                .limit(KeyValueQuery.MAX_RECORDS)
                .toList();
        if (!missing.isEmpty()) {
            throw new MissException(KeyValueQuery.keys(owner, missing));
        }
    }

    byte @Nullable [] get(String key) {
        load(List.of(key));
        return values.get(key);
    }

    boolean contains(String key) {
        return sizes.containsKey(key) || get(key) != null;
    }
}
