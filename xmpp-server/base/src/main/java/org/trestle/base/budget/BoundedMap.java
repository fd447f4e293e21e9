package org.trestle.base.budget;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A map that drops its eldest entry when it exceeds a fixed size. Not thread-safe, not even for concurrent reads. */
public final class BoundedMap<K, V> extends LinkedHashMap<K, V> {
    private static final long serialVersionUID = 1L;

    /** Small, because every session has such a map. */
    private static final int INITIAL_CAPACITY = 4;

    private final int maxEntries;

    private BoundedMap(int maxEntries, boolean accessOrder) {
        super(INITIAL_CAPACITY, 0.75f, accessOrder);
        this.maxEntries = maxEntries;
    }

    /** Creates a map that drops the entry that was least recently read or written. */
    public static <K, V> BoundedMap<K, V> lru(int maxEntries) {
        return new BoundedMap<>(maxEntries, true);
    }

    /** Creates a map that drops the entry that was added first. */
    public static <K, V> BoundedMap<K, V> fifo(int maxEntries) {
        return new BoundedMap<>(maxEntries, false);
    }

    /** Returns the value that adding a new key would drop, or null if the map has room. */
    public @Nullable V nextEviction() {
        return size() < maxEntries || isEmpty() ? null : values().iterator().next();
    }

    @Override
    protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
        return size() > maxEntries;
    }
}
