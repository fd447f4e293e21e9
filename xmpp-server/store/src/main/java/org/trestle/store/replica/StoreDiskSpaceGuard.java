package org.trestle.store.replica;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Decides whether the store accepts new data. A member that is out of space records this in a replicated row, and
 * additions are refused unless a majority has space. Acknowledged data is never deleted to free space. Thread-safe.
 */
final class StoreDiskSpaceGuard implements AutoCloseable {
    private static final String NO_ROOM = "no-room/";

    private final Cluster cluster;
    private final Tables tables;
    private final Supplier<StoreHealth> health;
    private final List<ListenerRegistration> subscriptions;
    private volatile StoreLimits limits;
    private volatile boolean anyMemberLacksRoom;

    StoreDiskSpaceGuard(Cluster cluster, Supplier<StoreHealth> health) {
        this.cluster = cluster;
        this.tables = cluster.tables();
        this.health = health;
        this.limits = StoreLimits.DEFAULT;
        subscriptions = List.of(
                tables.watch(StoreLimits.TABLE, (before, after) -> refresh()),
                tables.watch(LatestStoreWritePosition.TABLE, (before, after) -> {
                    if (before == null || after == null) {
                        refresh();
                    }
                }));
        refresh();
    }

    private void refresh() {
        synchronized (this) {
            limits = StoreLimits.of(tables);
            anyMemberLacksRoom =
                    !tables.rows(LatestStoreWritePosition.TABLE, NO_ROOM).isEmpty();
        }
    }

    StoreLimits limits() {
        return limits;
    }

    boolean admits() {
        boolean hasRoom = limits.hasRoom(health.get());
        if (hasRoom && !anyMemberLacksRoom) {
            return true;
        }
        List<MemberView.Member> servers = cluster.members().servers();
        long withRoom = servers.stream()
                .filter(peer -> peer.id().equals(cluster.self())
                        ? hasRoom
                        : tables.get(LatestStoreWritePosition.TABLE, NO_ROOM + peer.id()) == null)
                .count();
        return withRoom > servers.size() / 2;
    }

    /**
     * Updates the replicated row that says whether this node is out of space, and deletes such rows of former members.
     */
    CompletionStage<?> publish() {
        boolean hasRoom = limits.hasRoom(health.get());
        if (hasRoom && !anyMemberLacksRoom) {
            return CompletableFuture.completedFuture(null);
        }
        String own = NO_ROOM + cluster.self();
        List<String> members = cluster.members().servers().stream()
                .map(peer -> NO_ROOM + peer.id())
                .toList();
        Change.Builder change = Change.of();
        for (Row row : tables.rows(LatestStoreWritePosition.TABLE, NO_ROOM)) {
            if (row.key().equals(own) ? hasRoom : !members.contains(row.key())) {
                change.delete(LatestStoreWritePosition.TABLE, row.key());
            }
        }
        if (!hasRoom && tables.get(LatestStoreWritePosition.TABLE, own) == null) {
            change.put(LatestStoreWritePosition.TABLE, own, new byte[0]);
        }
        Change built = change.build();
        return built.ops().isEmpty() ? CompletableFuture.completedFuture(null) : tables.commit(built);
    }

    @Override
    public void close() {
        subscriptions.forEach(ListenerRegistration::close);
    }
}
