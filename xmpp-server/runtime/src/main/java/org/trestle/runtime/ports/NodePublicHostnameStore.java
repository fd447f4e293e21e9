package org.trestle.runtime.ports;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;

/** The {@code trestle.node.public-name} of each node. A node that has one keeps it in a replicated row. Thread-safe. */
public final class NodePublicHostnameStore {
    private static final Logger LOG = LoggerFactory.getLogger(NodePublicHostnameStore.class);

    /**
     * The name of the replicated table of public names. The leading dot means that a node may discard its rows in this
     * table when it joins another cluster.
     */
    private static final String TABLE = ".public-names";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(3);

    private final Cluster cluster;

    public NodePublicHostnameStore(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Returns the public name of a node, or null if it has none. */
    public @Nullable String of(NodeId node) {
        Row row = cluster.tables().get(TABLE, node.value());
        try {
            return row == null ? null : FORMAT.read(row.value(), in -> in.readUTF());
        } catch (UnreadableDataException exception) {
            return null;
        }
    }

    /** Returns the public name of a node, or null if it has none or shares it with another node, as behind a load balancer. */
    public @Nullable String unshared(NodeId node) {
        String name = of(node);
        return name == null
                        || cluster.status().servers().stream()
                                .anyMatch(peer -> !peer.id().equals(node) && name.equals(of(peer.id())))
                ? null
                : name;
    }

    /**
     * Writes this node's public name to the replicated table each time the node starts serving. A null name removes the
     * node's row.
     */
    public void publish(@Nullable String name, Timers timers) {
        cluster.onServing(serving -> update(name, timers));
    }

    /** Updates this node's row, and removes the rows of former members. */
    private void update(@Nullable String name, Timers timers) {
        if (!cluster.serving() || Objects.equals(name, of(cluster.self()))) {
            return;
        }
        List<String> members =
                cluster.status().peers().stream().map(peer -> peer.id().value()).toList();
        Change.Builder change = Change.of();
        String self = cluster.self().value();
        for (Row row : cluster.tables().rows(TABLE)) {
            if (row.key().equals(self) ? name == null : !members.contains(row.key())) {
                change.delete(TABLE, row.key());
            }
        }
        if (name != null) {
            change.put(TABLE, self, FORMAT.write(out -> out.writeUTF(name)));
        }
        cluster.tables().commit(change.build()).whenComplete((outcome, failure) -> {
            if (failure != null) {
                LOG.warn("cannot publish this node's public name; will retry: {}", failure.getMessage());
            }
            timers.after(RETRY_INTERVAL, () -> update(name, timers));
        });
    }
}
