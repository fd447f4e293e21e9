package org.trestle.base.budget;

import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Fingerprints;

/**
 * Limits how many different values each key may try. Repeating a value reveals nothing, and so costs nothing during the
 * limit's refill time. A key at its limit is refused every value, or it could find out what others have tried. Thread-safe.
 */
public final class GuessLimiter {
    private final KeyedRateLimiter guesses;
    private final LongSupplier nanoTime;
    private final Fingerprints fingerprints = new Fingerprints();
    private final Map<Long, Guess> recent;

    private static final class Guess {
        final long chargedAt;
        long unrefundedAttempts;

        Guess(long chargedAt) {
            this.chargedAt = chargedAt;
        }
    }

    public GuessLimiter(LimitedRate rate, LongSupplier nanoTime) {
        this(rate, rate.limit(), nanoTime);
    }

    /** Creates a limiter with a limit that is derived from the declared one. */
    public GuessLimiter(LimitedRate rate, RateLimit limit, LongSupplier nanoTime) {
        this.guesses = new KeyedRateLimiter(rate, limit, nanoTime);
        this.nanoTime = nanoTime;
        this.recent = BoundedMap.lru(guesses.maxKeys());
    }

    /** Counts a value before it is checked. Returns null at the limit. The caller refunds a correct value. */
    public KeyedRateLimiter.@Nullable Reservation reserve(String key, String value) {
        long fingerprint = fingerprints.of(key, value);
        long now = nanoTime.getAsLong();
        synchronized (recent) {
            if (!guesses.tryAcquire(key)) {
                return null;
            }
            Guess known = recent.get(fingerprint);
            Guess guess;
            if (known != null
                    && now - known.chargedAt < guesses.limit().period().toNanos()) {
                guesses.refund(key, 1);
                guess = known;
            } else {
                guess = new Guess(now);
                recent.put(fingerprint, guess);
            }
            guess.unrefundedAttempts++;
            return new KeyedRateLimiter.Reservation(() -> refund(key, fingerprint, guess));
        }
    }

    /** Returns whether the key has used so few guesses that three quarters would remain after another one. */
    public boolean hasSpareGuess(String key) {
        return guesses.admits(key, guesses.limit().burst() * 3 / 4 + 1);
    }

    private void refund(String key, long fingerprint, Guess guess) {
        synchronized (recent) {
            if (--guess.unrefundedAttempts == 0) {
                recent.remove(fingerprint, guess);
                guesses.refund(key, 1);
            }
        }
    }
}
