package org.trestle.feature.calls.live;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;

/**
 * Stores which call bridges can host the calls of spaces. A bridge is available while it has a row in this store and is
 * connected to a node. The node that receives a bridge's heartbeats deletes the row when the heartbeats stop. Stateless
 * and thread-safe.
 */
public final class AvailableCallBridgeStore {
    private static final String TABLE = "space-hosts";

    private final Cluster cluster;

    public AvailableCallBridgeStore(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Returns the available bridges, ordered by domain. */
    public List<AvailableCallBridge> available() {
        return cluster.tables().rows(TABLE).stream()
                .filter(row -> cluster.directory().active(row.key()) != null)
                .map(row -> AvailableCallBridge.decode(row.value()))
                .toList();
    }

    /** Returns the bridge with this domain, or null if it is not available. */
    public @Nullable AvailableCallBridge available(String domain) {
        Row row = cluster.tables().get(TABLE, domain);
        return row == null || cluster.directory().active(domain) == null
                ? null
                : AvailableCallBridge.decode(row.value());
    }

    /**
     * Records that a call bridge is available to host calls. Nothing is committed if the bridge's row is already up to
     * date.
     */
    public CompletionStage<?> register(AvailableCallBridge host) {
        Row row = cluster.tables().get(TABLE, host.domain());
        return row != null && AvailableCallBridge.decode(row.value()).equals(host)
                ? CompletableFuture.completedFuture(null)
                : cluster.tables()
                        .commit(Change.of()
                                .put(TABLE, host.domain(), host.encode())
                                .build());
    }

    /**
     * Deletes the row of a bridge if it still equals {@code host}. The row is kept if the bridge has since restarted,
     * or now sends its heartbeats to another node.
     */
    public CompletionStage<?> unregister(AvailableCallBridge host) {
        Row row = cluster.tables().get(TABLE, host.domain());
        return row == null || !AvailableCallBridge.decode(row.value()).equals(host)
                ? CompletableFuture.completedFuture(null)
                : cluster.tables()
                        .commit(Change.of()
                                .delete(TABLE, host.domain(), row.version())
                                .build());
    }
}
