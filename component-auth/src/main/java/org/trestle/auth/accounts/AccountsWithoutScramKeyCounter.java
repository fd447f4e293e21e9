package org.trestle.auth.accounts;

import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.ScramHash;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** Counts, for each domain and hash function, the accounts that have no SCRAM key for it. Thread-safe. */
final class AccountsWithoutScramKeyCounter {
    private record Counted(String domain, ScramHash hash) {}

    private final Tables tables;
    private final Map<String, Set<ScramHash>> missingByAccount = new ConcurrentHashMap<>();
    private final Map<Counted, Integer> counts = new ConcurrentHashMap<>();

    AccountsWithoutScramKeyCounter(Tables tables) {
        this.tables = tables;
        tables.watch(ReplicatedAccountStore.TABLE, (before, after) -> {
            refresh(before);
            refresh(after);
        });
        tables.rowsFrom(ReplicatedAccountStore.TABLE, 0).forEachRemaining(this::refresh);
    }

    /** Returns the hash functions for which every account of the domain has a key. */
    Set<ScramHash> common(String domain) {
        Set<ScramHash> hashes = EnumSet.allOf(ScramHash.class);
        hashes.removeIf(hash -> counts.containsKey(new Counted(domain, hash)));
        return hashes;
    }

    /**
     * Returns the hash functions for which an account has a SCRAM key. For a nonexistent account, returns all hash
     * functions.
     */
    Set<ScramHash> of(String jid) {
        Set<ScramHash> hashes = EnumSet.allOf(ScramHash.class);
        hashes.removeAll(missingByAccount.getOrDefault(jid, Set.of()));
        return hashes;
    }

    /** Reads the account's current row from the table, so that the order of notifications does not matter. */
    private void refresh(@Nullable Row changed) {
        if (changed == null || !AccountRow.lacksKeys(changed)) {
            return;
        }
        String domain = changed.key().substring(changed.key().indexOf('@') + 1);
        missingByAccount.compute(changed.key(), (jid, former) -> {
            Set<ScramHash> missing = missing(tables.get(ReplicatedAccountStore.TABLE, jid));
            missing.forEach(hash -> count(domain, hash, 1));
            if (former != null) {
                former.forEach(hash -> count(domain, hash, -1));
            }
            return missing.isEmpty() ? null : missing;
        });
    }

    private void count(String domain, ScramHash hash, int change) {
        counts.merge(new Counted(domain, hash), change, (a, b) -> a + b == 0 ? null : a + b);
    }

    /**
     * Returns the hash functions for which the account has no SCRAM key. An account without any key yields the empty
     * set: it cannot use SCRAM at all, so it should not restrict the mechanisms offered for its domain.
     */
    private static Set<ScramHash> missing(@Nullable Row row) {
        try {
            Set<ScramHash> present =
                    row == null ? Set.of() : AccountRow.decode(row).keys().hashes();
            return present.isEmpty() ? Set.of() : EnumSet.complementOf(EnumSet.copyOf(present));
        } catch (IllegalStateException unreadable) {
            return Set.of();
        }
    }
}
