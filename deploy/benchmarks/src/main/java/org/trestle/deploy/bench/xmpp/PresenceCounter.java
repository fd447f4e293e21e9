package org.trestle.deploy.bench.xmpp;

import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import org.trestle.deploy.bench.server.RosterBenchmarkAccounts;

/**
 * Tracks which users have received the presence of which contacts, counting each pair once. Updated on the load
 * generator's thread.
 */
final class PresenceCounter {
    private final BitSet seen = new BitSet(RosterBenchmarkAccounts.COUNT * RosterBenchmarkAccounts.COUNT);
    private final CompletableFuture<Void> complete = new CompletableFuture<>();
    private volatile int missing = RosterBenchmarkAccounts.COUNT * RosterBenchmarkAccounts.CONTACTS;

    /** Returns a future that completes when every user has seen every contact. */
    CompletableFuture<Void> complete() {
        return complete;
    }

    /** Returns the number of outstanding presences. */
    int missing() {
        return missing;
    }

    /**
     * Records that {@code receiver} has seen {@code from} become available. Duplicates and a user's own presence are
     * ignored.
     */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the load generator's thread updates the volatile count.
    void arrived(int receiver, String from) {
        int sender = from.startsWith("f") ? Integer.parseInt(from, 1, from.length(), 10) : receiver;
        int pair = receiver * RosterBenchmarkAccounts.COUNT + sender;
        if (sender != receiver && !seen.get(pair)) {
            seen.set(pair);
            missing--;
            if (missing == 0) {
                complete.complete(null);
            }
        }
    }
}
