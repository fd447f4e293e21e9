package org.trestle.auth.attempts;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.NodeMemory;

/**
 * Counts failures by key, and forgets them at a fixed rate. Only one timestamp is stored per key: the time at which its
 * last failure expires. Keys are kept in two generations, so that the older half can be evicted at once when there are
 * too many. Thread-safe.
 */
final class LoginFailureCounter {
    private static final long HEAP_BYTES_PER_KEY = 32 * 1024;

    /**
     * Longer keys are stored as hashes, because a client chooses the account name in a key and could make it kilobytes
     * long.
     */
    private static final int MAX_KEY_CHARS = 96;

    private final long recovery;
    private final int maxKeys;
    private final AtomicReference<Generations> generations =
            new AtomicReference<>(new Generations(new ConcurrentHashMap<>(), new ConcurrentHashMap<>()));
    private final LongAdder evicted = new LongAdder();

    private record Generations(ConcurrentHashMap<String, Long> current, ConcurrentHashMap<String, Long> previous) {
        @Nullable
        Long get(String key) {
            Long found = current.get(key);
            return found == null ? previous.get(key) : found;
        }
    }

    LoginFailureCounter(LoginFailureRateLimit budget, int remembered) {
        this.recovery = budget.recovery().toNanos();
        this.maxKeys = (int) Math.min(remembered, NodeMemory.heapPercent(100) / HEAP_BYTES_PER_KEY);
    }

    /** Returns whether the key has fewer than {@code allowed} failures. */
    boolean below(String name, int allowed, long now) {
        String key = key(name);
        Long clear = generations().get(key);
        return clear == null || failures(clear, now) < allowed;
    }

    /** Counts a failure if the key has fewer than {@code allowed}. Otherwise returns false and changes nothing. */
    boolean add(String name, int allowed, long now) {
        String key = key(name);
        Generations all = roomFor(key);
        boolean[] counted = {false};
        all.current().compute(key, (same, current) -> {
            Long clear = current == null ? all.previous().get(key) : current;
            counted[0] = clear == null || failures(clear, now) < allowed;
            if (!counted[0]) {
                return clear;
            }
            return (clear == null || clear - now < 0 ? now : clear) + recovery;
        });
        return counted[0];
    }

    /** Removes one failure. */
    void remove(String name, long now) {
        String key = key(name);
        Generations all = generations();
        all.current().computeIfPresent(key, (same, clear) -> clear - recovery - now <= 0 ? null : clear - recovery);
    }

    void clear(String name) {
        String key = key(name);
        Generations all = generations();
        all.current().remove(key);
        all.previous().remove(key);
    }

    /** Returns the number of keys that were evicted because there were too many. */
    long evicted() {
        return evicted.sum();
    }

    /**
     * Returns how many failures have not expired yet, rounded up. {@code clear} is the time at which the last one
     * expires.
     */
    private long failures(long clear, long now) {
        long remainingNanos = clear - now;
        return remainingNanos <= 0 ? 0 : (remainingNanos + recovery - 1) / recovery;
    }

    private Generations roomFor(String key) {
        Generations all = generations();
        if (all.current().size() < maxKeys / 2 || all.current().containsKey(key)) {
            return all;
        }
        Generations next = new Generations(new ConcurrentHashMap<>(), all.current());
        if (generations.compareAndSet(all, next)) {
            evicted.add(all.previous().size());
        }
        return generations();
    }

    private Generations generations() {
        return Objects.requireNonNull(generations.get());
    }

    private static String key(String name) {
        if (name.length() <= MAX_KEY_CHARS) {
            return name;
        }
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256").digest(name.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("this Java runtime lacks SHA-256", missing);
        }
    }
}
