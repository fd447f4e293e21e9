package org.trestle.xmpp.replication;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;

/**
 * Caches the encoded state of sessions that have moved away from this node, by the ID of the move. The new node may ask
 * for the state before or after this node learns of the move, and again if the answer is lost. Thread-safe.
 */
final class MigratedSessionStateCache {
    private final class Entry {
        final CompletableFuture<byte[]> state = new CompletableFuture<>();
        Timers.Timer expiry;

        /** Null while the state has only been requested. */
        @Nullable
        Supplier<CompletionStage<Boolean>> isNeeded;

        Entry(String move) {
            expiry = timers.after(lifetime, () -> expire(move));
        }
    }

    private final Timers timers;
    private final Duration lifetime;
    private final long maxFetchedBytes;

    private final Object lock = new Object();

    // Guarded by the lock.
    private final Map<String, Entry> entries = new HashMap<>();
    private final Map<String, Integer> fetchedOldestFirst = new LinkedHashMap<>();
    private long fetchedBytes;

    /**
     * Creates the cache. State that has already been fetched is kept in case the request is repeated, and
     * {@code maxFetchedBytes} limits the total size of such state.
     */
    MigratedSessionStateCache(Timers timers, Duration lifetime, long maxFetchedBytes) {
        this.timers = timers;
        this.lifetime = lifetime;
        this.maxFetchedBytes = maxFetchedBytes;
    }

    /** Returns the future for the encoded session state that belongs to a move ID, and creates it if necessary. */
    CompletableFuture<byte[]> state(String move) {
        synchronized (lock) {
            return entries.computeIfAbsent(move, Entry::new).state;
        }
    }

    /** Keeps the state of a move, which need not be ready yet, for further lifetimes while it is needed. */
    void retain(String move, Supplier<CompletionStage<Boolean>> isNeeded) {
        synchronized (lock) {
            entries.computeIfAbsent(move, Entry::new).isNeeded = isNeeded;
        }
    }

    private void expire(String move) {
        Supplier<CompletionStage<Boolean>> isNeeded;
        synchronized (lock) {
            Entry entry = entries.get(move);
            isNeeded = entry == null ? null : entry.isNeeded;
            if (entry == null || isNeeded == null) {
                remove(move);
                return;
            }
            entry.expiry = timers.after(lifetime, () -> expire(move));
        }
        isNeeded.get().thenAccept(needed -> {
            if (!needed) {
                remove(move);
            }
        });
    }

    /** Returns the encoded session state for a move to the node that requests it. */
    CompletionStage<byte[]> fetch(String move) {
        return state(move).whenComplete((bytes, failure) -> {
            if (bytes != null) {
                fetched(move, bytes.length);
            }
        });
    }

    /** Returns whether the state of a move is ready or retained. A request alone does not count. */
    boolean contains(String move) {
        synchronized (lock) {
            Entry entry = entries.get(move);
            return entry != null && (entry.isNeeded != null || entry.state.isDone());
        }
    }

    /** Records that a state has been sent, after which it may be evicted. */
    void fetched(String move, int bytes) {
        synchronized (lock) {
            if (entries.containsKey(move) && fetchedOldestFirst.putIfAbsent(move, bytes) == null) {
                fetchedBytes += bytes;
            }
            // The newest entry is never evicted, because it is the one most likely to be requested again.
            while (fetchedBytes > maxFetchedBytes && fetchedOldestFirst.size() > 1) {
                remove(fetchedOldestFirst.keySet().iterator().next());
            }
        }
    }

    private void remove(String move) {
        synchronized (lock) {
            Entry entry = entries.remove(move);
            if (entry != null) {
                entry.expiry.cancel();
            }
            Integer bytes = fetchedOldestFirst.remove(move);
            if (bytes != null) {
                fetchedBytes -= bytes;
            }
        }
    }
}
