package org.trestle.feature.federation.link;

import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.federation.policy.DomainPair;

/** The replicated table that assigns each outbound link to a node. Thread-safe. */
final class LinkOwnerNodeStore {
    private static final String TABLE = "federation-links";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /**
     * The node that owns an outbound link, and therefore connects to the remote server.
     *
     * @param hasReplica whether this node took the link over with a replica of the previous owner's queue
     * @param version the version of the table row that records the owner
     */
    record Owner(NodeId node, boolean hasReplica, long version) {}

    private final Tables tables;

    LinkOwnerNodeStore(Tables tables) {
        this.tables = tables;
    }

    /**
     * Calls {@code listener} with the current owner of each link, and then with each change, on the thread that applies
     * the Raft log. The owner is null when a link has been released.
     */
    ListenerRegistration follow(BiConsumer<DomainPair, @Nullable Owner> listener) {
        ListenerRegistration subscription = tables.watch(
                TABLE,
                (before, after) -> listener.accept(
                        DomainPair.ofKey(Objects.requireNonNull(after == null ? before : after)
                                .key()),
                        after == null ? null : decode(after)));
        tables.rows(TABLE).forEach(row -> listener.accept(DomainPair.ofKey(row.key()), decode(row)));
        return subscription;
    }

    boolean isOwner(DomainPair pair, NodeId node) {
        Row row = tables.get(TABLE, pair.key());
        return row != null && decode(row).node().equals(node);
    }

    private static Owner decode(Row row) {
        return FORMAT.read(row.value(), in -> new Owner(new NodeId(in.readUTF()), in.readBoolean(), row.version()));
    }

    /**
     * Makes {@code node} the owner of a link. This is a compare-and-set: it has no effect if the current owner is not
     * {@code previous}.
     */
    CompletionStage<Tables.Outcome> claim(DomainPair pair, @Nullable Owner previous, NodeId node, boolean hasReplica) {
        byte[] value = FORMAT.write(out -> {
            out.writeUTF(node.value());
            out.writeBoolean(hasReplica);
        });
        return tables.commit(Change.of()
                .put(TABLE, pair.key(), value, previous == null ? Change.ABSENT : previous.version())
                .build());
    }

    CompletionStage<Tables.Outcome> release(DomainPair pair, Owner owner) {
        return tables.commit(
                Change.of().delete(TABLE, pair.key(), owner.version()).build());
    }
}
