package org.trestle.xmpp.placement;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.Jid;

/**
 * The table of {@link CallPlacement}s. Every write depends on the row that it replaces, so a call never has two owners. Stateless and
 * thread-safe.
 */
public record CallPlacementStore(Tables tables) {
    public static final String TABLE = "bridge-placements";

    /** Neither a domain nor a local part can contain a space. */
    public static String keyOf(Jid call) {
        return call.domain() + ' ' + call.local();
    }

    /** Returns the address with whose key that of a row begins. */
    public static Jid addressOf(Row row) {
        String[] parts = row.key().split(" ", 3);
        return Jid.of(parts[1] + '@' + parts[0]);
    }

    private static CallPlacement decode(Row row) {
        return CallPlacement.decode(addressOf(row), row.value());
    }

    /** Returns the placement of the call to which an address belongs, or null. */
    public @Nullable CallPlacement find(Jid address) {
        Row row = address.local() == null ? null : tables.get(TABLE, keyOf(address));
        return row == null ? null : CallPlacement.decode(address.bare(), row.value());
    }

    /** Returns the placements of a bridge's calls, or of all calls if the domain is empty. */
    public List<CallPlacement> all(String domain) {
        return tables.rows(TABLE, domain.isEmpty() ? "" : domain + ' ').stream()
                .map(CallPlacementStore::decode)
                .toList();
    }

    /** Returns whether a call's placement has changed after this log index. */
    public boolean hasChangedSince(Jid call, long index) {
        Row row = tables.get(TABLE, keyOf(call));
        return row == null || row.version() > index;
    }

    /**
     * Replaces a placement unless it has changed meanwhile. The caller reads the table again to learn the outcome.
     *
     * @param before null for a new placement
     * @param after null to delete it
     */
    public CompletionStage<?> replace(Jid call, @Nullable CallPlacement before, @Nullable CallPlacement after) {
        return replace(call, before, after, null);
    }

    /** @param home if present, it is written in the same commit, and must not have changed either */
    public CompletionStage<?> replace(
            Jid call, @Nullable CallPlacement before, @Nullable CallPlacement after, @Nullable AddressHome home) {
        String key = keyOf(call);
        Row row = tables.get(TABLE, key);
        if (!Objects.equals(before, row == null ? null : CallPlacement.decode(call, row.value()))) {
            return CompletableFuture.completedFuture(null);
        }
        long version = row == null ? Change.ABSENT : row.version();
        Change.Builder change = after == null
                ? Change.of().delete(TABLE, key, version)
                : Change.of().put(TABLE, key, after.encode(), version);
        if (home != null) {
            change.add(new AddressHomeStore(tables).writeOf(home));
        }
        return tables.commit(change.build());
    }

    /** Reports each call whose placement has changed, and the new one or null, on the thread that applies the log. */
    public ListenerRegistration onChanged(BiConsumer<Jid, @Nullable CallPlacement> listener) {
        return tables.watch(TABLE, (before, after) -> {
            CallPlacement changed = decode(after == null ? Objects.requireNonNull(before) : after);
            listener.accept(changed.call(), after == null ? null : changed);
        });
    }
}
