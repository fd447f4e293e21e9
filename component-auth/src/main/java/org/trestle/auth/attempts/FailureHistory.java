package org.trestle.auth.attempts;

import java.util.ArrayDeque;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.crypto.Fingerprints;

/** Remembers how each pair of a network and an account has failed to log in. The least recently used pair is forgotten first. Thread-safe. */
final class FailureHistory {
    /** A person's devices may have different old passwords. */
    private static final int PASSWORDS_PER_PAIR = 4;

    private final Fingerprints fingerprints = new Fingerprints();
    private final Map<Long, Failures> byPair;

    private static final class Failures {
        final ArrayDeque<Long> passwords = new ArrayDeque<>(PASSWORDS_PER_PAIR);
        int guessesInARow;
    }

    FailureHistory(int maxPairs) {
        byPair = BoundedMap.lru(maxPairs);
    }

    /** Returns the history of one pair, as it concerns a password. The password is null if the mechanism hides it. */
    Entry of(String pair, @Nullable String password) {
        return new Entry(fingerprints.of(pair, ""), password == null ? null : fingerprints.of(pair, password));
    }

    final class Entry {
        private final long pair;
        private final @Nullable Long password;

        private Entry(long pair, @Nullable Long password) {
            this.pair = pair;
            this.password = password;
        }

        int guessesInARow() {
            synchronized (byPair) {
                Failures failures = byPair.get(pair);
                return failures == null ? 0 : failures.guessesInARow;
            }
        }

        boolean hasPasswordFailed() {
            synchronized (byPair) {
                Failures failures = byPair.get(pair);
                return failures != null && password != null && failures.passwords.contains(password);
            }
        }

        /** Records that the password is wrong, and returns whether that was known. */
        boolean recordWrongPassword() {
            if (password == null) {
                return false;
            }
            synchronized (byPair) {
                ArrayDeque<Long> passwords = byPair.computeIfAbsent(pair, absent -> new Failures()).passwords;
                boolean known = passwords.remove(password);
                if (passwords.size() == PASSWORDS_PER_PAIR) {
                    passwords.removeFirst();
                }
                passwords.addLast(password);
                return known;
            }
        }

        void recordGuess() {
            synchronized (byPair) {
                byPair.computeIfAbsent(pair, absent -> new Failures()).guessesInARow++;
            }
        }

        /** Keeps the other wrong passwords, because the person's other devices still have them. */
        void recordSuccess() {
            synchronized (byPair) {
                Failures failures = byPair.get(pair);
                if (failures != null) {
                    failures.guessesInARow = 0;
                    failures.passwords.removeIf(wrong -> wrong.equals(password));
                }
            }
        }
    }
}
