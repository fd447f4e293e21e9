package org.trestle.xmpp.placement;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.protocol.jid.Jid;

/** The table of {@link AddressHome}s. Every write depends on the row that it replaces. Stateless and thread-safe. */
public record AddressHomeStore(Tables tables) {
    public static final String TABLE = "bridge-homes";

    public @Nullable AddressHome find(Jid address) {
        Row row = address.local() == null ? null : tables.get(TABLE, CallPlacementStore.keyOf(address));
        return row == null ? null : AddressHome.decode(address.bare(), row);
    }

    public List<AddressHome> all() {
        return tables.rows(TABLE).stream().map(AddressHomeStore::decode).toList();
    }

    private static AddressHome decode(Row row) {
        return AddressHome.decode(CallPlacementStore.addressOf(row), row);
    }

    /** Returns the write of a home, for the commit that changes its placement. */
    public Change writeOf(AddressHome home) {
        return Change.of()
                .put(TABLE, CallPlacementStore.keyOf(home.address()), home.encode(), home.version())
                .build();
    }

    /** Writes a home unless it has changed or has got a call. The caller reads the table again to learn the outcome. */
    public CompletionStage<?> putIfIdle(AddressHome home) {
        return tables.commit(whileIdle(home).add(writeOf(home)).build());
    }

    public CompletionStage<?> deleteIfIdle(AddressHome home) {
        return tables.commit(whileIdle(home)
                .delete(TABLE, CallPlacementStore.keyOf(home.address()), home.version())
                .build());
    }

    private static Change.Builder whileIdle(AddressHome home) {
        return Change.of()
                .require(Precondition.Version.of(
                        CallPlacementStore.TABLE, CallPlacementStore.keyOf(home.address()), null));
    }

    /** Changes a home if the address belongs to this instance, and repeats that after a conflict. */
    public CompletionStage<?> updateIfOn(Jid address, String instance, UnaryOperator<AddressHome> update) {
        return OptimisticUpdate.commit(
                tables::commit,
                () -> {
                    AddressHome home = find(address);
                    CallPlacement placement = new CallPlacementStore(tables).find(address);
                    boolean isOwn =
                            home != null && instance.equals(placement == null ? home.instance() : placement.owner());
                    AddressHome next = isOwn ? update.apply(home) : null;
                    return new OptimisticUpdate.Plan<>(next == null || next.equals(home) ? null : writeOf(next), true);
                },
                () -> new ClusterUnavailableException("the home of " + address + " keeps changing"));
    }

    /** Reports each address whose home has changed, and the new one or null, on the thread that applies the log. */
    public ListenerRegistration onChanged(BiConsumer<Jid, @Nullable AddressHome> listener) {
        return tables.watch(TABLE, (before, after) -> {
            AddressHome changed = decode(after == null ? Objects.requireNonNull(before) : after);
            listener.accept(changed.address(), after == null ? null : changed);
        });
    }
}
