package org.trestle.runtime.ports;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * The floating addresses that the cluster's hosts have had. An address stays until an operator removes it, and backups include it, so
 * that the cluster notices when no host has it any more. Thread-safe.
 */
public final class FloatingAddressStore {
    /** The leading dot means that a node may discard its rows when it joins another cluster. */
    public static final String TABLE = ".floating-addresses";

    static final int MAX_ADDRESSES = 64;

    private final Tables tables;

    public FloatingAddressStore(Tables tables) {
        this.tables = tables;
    }

    public List<String> all() {
        return tables.rows(TABLE).stream().map(Row::key).toList();
    }

    /** Adds the addresses that are new, as far as the limit allows. */
    public CompletionStage<?> add(Collection<String> addresses) {
        List<String> known = all();
        List<String> added = addresses.stream()
                .filter(address -> !known.contains(address))
                .limit(Math.max(0, MAX_ADDRESSES - known.size()))
                .toList();
        if (added.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Change.Builder change = Change.of();
        added.forEach(address -> change.put(TABLE, address, new byte[0]));
        return tables.commit(change.build());
    }

    public CompletionStage<Void> remove(String address) {
        return tables.commit(Change.of().delete(TABLE, address).build()).thenApply(outcome -> null);
    }
}
