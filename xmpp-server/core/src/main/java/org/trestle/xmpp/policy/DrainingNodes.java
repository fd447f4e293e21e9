package org.trestle.xmpp.policy;

import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.ObjLongConsumer;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** The nodes that are being drained. Each has a replicated row with the start time of its drain. Thread-safe. */
public final class DrainingNodes {
    private static final String TABLE = "draining";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;

    public DrainingNodes(Tables tables) {
        this.tables = tables;
    }

    public boolean contains(NodeId node) {
        return tables.get(TABLE, node.value()) != null;
    }

    /** Returns each draining node with the time at which it stopped accepting connections. */
    public Map<NodeId, Instant> all() {
        Map<NodeId, Instant> all = new TreeMap<>();
        for (Row row : tables.rows(TABLE)) {
            all.put(new NodeId(row.key()), since(row));
        }
        return all;
    }

    /** Passes each node whose drain begins to the listener, with the version of its row. The listener must not block. */
    public ListenerRegistration onStarted(ObjLongConsumer<NodeId> listener) {
        return tables.watch(TABLE, (before, after) -> {
            if (before == null && after != null) {
                listener.accept(new NodeId(after.key()), after.version());
            }
        });
    }

    private static Instant since(Row row) {
        try {
            return FORMAT.read(row.value(), in -> Instant.ofEpochSecond(in.readLong()));
        } catch (UnreadableDataException failure) {
            return Instant.EPOCH; // The start time is unknown, but the node still counts as draining.
        }
    }

    public CompletionStage<Void> add(NodeId node, Instant since) {
        return commit(mark(Change.of(), node, since));
    }

    static Change.Builder mark(Change.Builder change, NodeId node, Instant since) {
        return change.put(TABLE, node.value(), FORMAT.write(out -> out.writeLong(since.getEpochSecond())));
    }

    /** Ends the drain of a node. Completes immediately if the node is not draining. */
    public CompletionStage<Void> remove(NodeId node) {
        return contains(node)
                ? commit(Change.of().delete(TABLE, node.value()))
                : CompletableFuture.completedFuture(null);
    }

    private CompletionStage<Void> commit(Change.Builder change) {
        return tables.commit(change.build()).thenApply(outcome -> null);
    }
}
