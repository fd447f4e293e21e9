package org.trestle.feature.jitsi.token;

import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;

/**
 * Caches key files by URL, and lets all logins that need the same file share one download. Thread-safe.
 *
 * <p>An unauthenticated client chooses the key ID in its token, and thereby the URL. Two rules keep such a client from
 * disrupting valid logins. Failed lookups are cached separately, so they cannot evict keys. And the limit on concurrent
 * downloads does not apply to a file that is known to exist.
 */
final class PublicKeyCache {
    static final Duration KEY_TTL = Duration.ofHours(1);

    /** If the key server is failing, a cached key is still used until this long after its download. */
    static final Duration STALE_KEY_TTL = Duration.ofHours(24);

    /** The minimum time between two downloads of one file. */
    static final Duration RETRY_INTERVAL = Duration.ofSeconds(10);

    static final int MAX_FILES = 1024;
    static final int MAX_DOWNLOADS_PER_HOST = 64;
    static final int MAX_WAITING_LOGINS = 10_000;
    private static final int MAX_DOWNLOADS = 256;

    private static final KeyLookupResult BUSY =
            new KeyLookupResult.Failed("too many logins are waiting for the key server; try again");

    private record Entry(KeyLookupResult result, long atNanos) {}

    private static final class Download {
        final CompletableFuture<KeyLookupResult> result = new CompletableFuture<>();
        int waiting;
    }

    private final Function<URI, CompletionStage<KeyLookupResult>> downloader;
    private final LongSupplier nanos;
    private final ReentrantLock lock = new ReentrantLock();
    private final Map<URI, Entry> found = BoundedMap.lru(MAX_FILES);
    private final Map<URI, Entry> failures = BoundedMap.fifo(MAX_FILES);
    private final Map<URI, Download> downloads = new HashMap<>();
    private int waiting;

    PublicKeyCache(Function<URI, CompletionStage<KeyLookupResult>> downloader, LongSupplier nanos) {
        this.downloader = downloader;
        this.nanos = nanos;
    }

    /** Returns the keys that were last found at this URL, whatever their age, or null. */
    @Nullable
    KeyLookupResult cached(URI address) {
        lock.lock();
        try {
            Entry known = found.get(address);
            return known == null ? null : known.result();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns the keys at a URL. The stage never fails.
     *
     * @param maxAge the age from which cached keys are downloaded again
     * @param configured whether the operator has chosen the URL, which exempts it from the limit on downloads
     */
    CompletionStage<KeyLookupResult> get(URI address, Duration maxAge, boolean configured) {
        Download download;
        boolean first;
        lock.lock();
        try {
            Entry known = found.get(address);
            Entry failure = failures.get(address);
            if (known != null && isYounger(known, maxAge)) {
                return CompletableFuture.completedFuture(known.result());
            }
            if (failure != null && isYounger(failure, RETRY_INTERVAL)) {
                return CompletableFuture.completedFuture(staleOr(known, failure.result()));
            }
            first = !downloads.containsKey(address);
            if (waiting >= MAX_WAITING_LOGINS || (first && known == null && !configured && isBusy(address))) {
                return CompletableFuture.completedFuture(staleOr(known, BUSY));
            }
            download = downloads.computeIfAbsent(address, none -> new Download());
            download.waiting++;
            waiting++;
        } finally {
            lock.unlock();
        }
        if (first) {
            CompletableFuture.completedFuture(address)
                    .thenCompose(downloader)
                    .exceptionally(invalid -> new KeyLookupResult.Failed("the key server's URL cannot be used"))
                    .thenAccept(result -> download.result.complete(finish(address, download, result)));
        }
        return download.result;
    }

    private boolean isBusy(URI address) {
        long sameHost = downloads.keySet().stream()
                .filter(other -> String.valueOf(other.getAuthority()).equals(address.getAuthority()))
                .count();
        return sameHost >= MAX_DOWNLOADS_PER_HOST || downloads.size() >= MAX_DOWNLOADS;
    }

    private KeyLookupResult finish(URI address, Download download, KeyLookupResult result) {
        lock.lock();
        try {
            downloads.remove(address);
            waiting -= download.waiting;
            failures.remove(address);
            if (result instanceof KeyLookupResult.Absent) {
                found.remove(address); // Drop the cached key: the issuer has withdrawn it.
            }
            Map<URI, Entry> table = result instanceof KeyLookupResult.Found ? found : failures;
            table.put(address, new Entry(result, nanos.getAsLong()));
            return staleOr(found.get(address), result);
        } finally {
            lock.unlock();
        }
    }

    private KeyLookupResult staleOr(@Nullable Entry known, KeyLookupResult result) {
        return known != null && isYounger(known, STALE_KEY_TTL) ? known.result() : result;
    }

    private boolean isYounger(Entry entry, Duration age) {
        return nanos.getAsLong() - entry.atNanos() < age.toNanos();
    }
}
