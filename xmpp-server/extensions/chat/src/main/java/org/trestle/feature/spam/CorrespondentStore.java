package org.trestle.feature.spam;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/**
 * Remembers the addresses outside its roster to which an account has written, so that they can answer. An account has one
 * row, with a hash of each address. When the row is full, the address that was added first is dropped. Thread-safe.
 */
final class CorrespondentStore {
    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "correspondents";
    static final int MAX_PER_ACCOUNT = 500;

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;
    private final Accounts accounts;
    private final BackgroundTaskHealth health;

    /**
     * The hashes that have not been committed yet, as immutable sets. An account has an entry while its one commit is in
     * flight, so that an account that writes to many addresses causes few commits.
     */
    private final Map<String, Set<Long>> pending = new ConcurrentHashMap<>();

    CorrespondentStore(Tables tables, Accounts accounts, BackgroundTaskHealth health) {
        this.tables = tables;
        this.accounts = accounts;
        this.health = health;
    }

    boolean contains(BareJid account, Jid peer) {
        String key = account.toString();
        long hash = hash(account, peer);
        return pending.getOrDefault(key, Set.of()).contains(hash)
                || decode(tables.get(TABLE, key)).contains(hash);
    }

    /** Adds an address. This node knows it at once, and the others when they have applied the commit. */
    void add(BareJid account, Jid peer) {
        if (contains(account, peer)) {
            return;
        }
        Set<Long> added = Set.of(hash(account, peer));
        @SuppressWarnings("ReferenceEquality") // The map returns this very set only if the account had no entry.
        boolean first = pending.merge(account.toString(), added, CorrespondentStore::union) == added;
        if (first) {
            commitPending(account.toString());
        }
    }

    /** After a failure, which raises an alarm, the account's next message to the address adds it again. */
    private void commitPending(String account) {
        Set<Long> batch = pending.getOrDefault(account, Set.of());
        health.watch(commit(account, batch)).whenComplete((done, failure) -> {
            Set<Long> remaining = pending.computeIfPresent(account, (same, all) -> {
                Set<Long> rest = new LinkedHashSet<>(all);
                rest.removeAll(batch);
                return rest.isEmpty() ? null : rest;
            });
            if (remaining != null) {
                commitPending(account);
            }
        });
    }

    private CompletionStage<Boolean> commit(String account, Set<Long> batch) {
        return OptimisticUpdate.commit(
                tables::commit,
                () -> new Plan<>(accounts.exists(account) ? change(account, batch) : null, true),
                () -> new ClusterUnavailableException("the correspondents of an account keep changing"));
    }

    private Change change(String account, Set<Long> batch) {
        Row row = tables.get(TABLE, account);
        return replacement(account, row, union(decode(row), batch));
    }

    static Change replacement(String account, @Nullable Row row, Set<Long> all) {
        byte[] value = FORMAT.write(out -> {
            out.writeShort(all.size());
            for (long hash : all) {
                out.writeLong(hash);
            }
        });
        return Change.of()
                .put(TABLE, account, value, row == null ? Change.ABSENT : row.version())
                .build();
    }

    private static Set<Long> union(Set<Long> older, Set<Long> newer) {
        Set<Long> all = new LinkedHashSet<>(older);
        all.addAll(newer);
        while (all.size() > MAX_PER_ACCOUNT) {
            all.remove(all.iterator().next());
        }
        return all;
    }

    static Set<Long> decode(@Nullable Row row) {
        return row == null
                ? Set.of()
                : FORMAT.read(row.value(), in -> {
                    Set<Long> all = new LinkedHashSet<>();
                    for (int count = in.readUnsignedShort(); count > 0; count--) {
                        all.add(in.readLong());
                    }
                    return all;
                });
    }

    static long hash(BareJid account, Jid peer) {
        return UUID.nameUUIDFromBytes((account + " " + peer.bare()).getBytes(StandardCharsets.UTF_8))
                .getLeastSignificantBits();
    }
}
