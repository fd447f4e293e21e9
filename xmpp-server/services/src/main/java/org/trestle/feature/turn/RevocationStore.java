package org.trestle.feature.turn;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.turn.credentials.Revocation;
import org.trestle.turn.credentials.TurnRestSharedSecret;

/**
 * Stores the revocations of users' time-limited TURN credentials. These credentials are derived from shared keys. Each
 * revocation takes a unique generation number from a counter, and records which shared key was the newest at that time.
 *
 * <p>A revocation is deleted once its recorded key and all older keys are retired, because all credentials that it
 * revoked are then invalid anyway.
 *
 * <p>This relies on the recorded key really being the newest. Adding a key therefore also writes the counter, so that
 * it conflicts with a concurrent revocation.
 */
final class RevocationStore {
    static final String TABLE = ".turn-revoked";

    /** The maximum number of revoked users. Every node keeps all of them in memory. */
    static final int MAX_REVOCATIONS = 10_000;

    /** The maximum number of rows that one change deletes, so that it fits into one log entry. */
    private static final int MAX_DELETES_PER_CHANGE = 500;

    private static final String COUNTER = ".turn-revocations";
    private static final String LAST = "last";

    private final Tables tables;

    RevocationStore(Tables tables) {
        this.tables = tables;
    }

    Map<String, Revocation> all() {
        Map<String, Revocation> all = new HashMap<>();
        for (Row row : tables.rows(TABLE)) {
            Revocation revocation = TurnCredentialRowCodec.revocation(row);
            if (revocation != null) {
                all.put(row.key(), revocation);
            }
        }
        return all;
    }

    boolean full(String name) {
        return tables.get(TABLE, name) == null && tables.rows(TABLE).size() >= MAX_REVOCATIONS;
    }

    /**
     * Adds to {@code change} a row that revokes all credentials issued so far to the user {@code name}. {@code keys}
     * must be the complete current set of shared keys.
     */
    void add(Change.Builder change, String name, Collection<TurnRestSharedSecret> keys) {
        long generation = count(change, 1);
        int newest = keys.stream().mapToInt(TurnRestSharedSecret::epoch).max().orElse(0);
        change.put(TABLE, name, TurnCredentialRowCodec.encode(new Revocation(generation, newest)));
    }

    /**
     * Adds a conditional write of the revocation counter to {@code change}, so that it conflicts with any concurrent
     * revocation.
     */
    void touch(Change.Builder change) {
        count(change, 0);
    }

    private long count(Change.Builder change, int more) {
        Row before = tables.get(COUNTER, LAST);
        long count = TurnCredentialRowCodec.number(before) + more;
        change.put(
                COUNTER, LAST, TurnCredentialRowCodec.encode(count), before == null ? Change.ABSENT : before.version());
        return count;
    }

    /**
     * Adds to {@code change} the deletion of obsolete revocations, whose shared keys have all been retired. The
     * revocation of the user {@code kept} is not deleted. {@code keys} must be the complete set of keys.
     */
    void drop(Change.Builder change, Collection<TurnRestSharedSecret> keys, String kept) {
        int oldest = keys.stream()
                .filter(TurnRestSharedSecret::valid)
                .mapToInt(TurnRestSharedSecret::epoch)
                .min()
                .orElse(0);
        int dropped = 0;
        for (Row row : tables.rows(TABLE)) {
            Revocation revocation = row.key().equals(kept) ? null : TurnCredentialRowCodec.revocation(row);
            if (revocation != null && revocation.upToEpoch() < oldest && dropped++ < MAX_DELETES_PER_CHANGE) {
                change.delete(TABLE, row.key(), row.version());
            }
        }
    }
}
