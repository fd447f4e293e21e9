package org.trestle.store.replica;

import java.util.List;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.store.StoreException;
import org.trestle.store.codec.SequencedOperation;
import org.trestle.store.codec.StoreDecoder;
import org.trestle.store.codec.StoreEncoder;
import org.trestle.store.sqlite.StoreSalvage;

/**
 * Collects the readable records of the other members when no copy is complete. Their copies are usually damaged in other
 * places than this node's, and they discard them as soon as this node is complete. Thread-safe.
 */
final class PeerSalvage {

    private static final String SALVAGE = "store-salvage";
    private static final int BATCH_BYTES = 256 << 10;

    private final Cluster cluster;
    private final StoreWorker worker;

    PeerSalvage(Cluster cluster, StoreWorker worker) {
        this.cluster = cluster;
        this.worker = worker;
        cluster.rpc().register(SALVAGE, request -> {
            StoreDecoder in = new StoreDecoder(request);
            long history = in.number();
            StoreSalvage.Table table = StoreSalvage.Table.valueOf(in.text());
            long after = in.number();
            // A failure must reach the caller, because an empty answer means that this node has no more rows.
            return worker.submit(history, 0, copy -> copy.readableRows(table, after, BATCH_BYTES))
                    .thenApply(PeerSalvage::encode);
        });
    }

    private static byte[] encode(List<SequencedOperation> rows) {
        StoreEncoder out = new StoreEncoder(4_096);
        return out.list(
                        rows,
                        row -> out.number(row.sequence()).number(row.time()).bytes(row.body()))
                .toBytes();
    }

    /** Adds the rows of these members that this replica lacks. Blocks, and throws if a member stops answering. */
    void collect(long history, List<NodeId> peers) {
        for (NodeId peer : peers) {
            for (StoreSalvage.Table table : StoreSalvage.Table.values()) {
                for (List<SequencedOperation> rows = fetch(peer, history, table, 0);
                        !rows.isEmpty();
                        rows = fetch(peer, history, table, rows.getLast().sequence())) {
                    List<SequencedOperation> batch = rows;
                    DigestExchange.await(worker.submit(history, 0, copy -> copy.addSalvaged(batch)));
                }
            }
        }
    }

    private List<SequencedOperation> fetch(NodeId peer, long history, StoreSalvage.Table table, long after) {
        byte[] request = new StoreEncoder(48)
                .number(history)
                .text(table.name())
                .number(after)
                .toBytes();
        try {
            StoreDecoder in =
                    new StoreDecoder(DigestExchange.await(cluster.rpc().callBulk(peer, SALVAGE, request)));
            return in.list(() -> new SequencedOperation(in.number(), in.number(), in.bytes()));
        } catch (StoreException failure) {
            throw new StoreException(
                    StoreException.Reason.UNAVAILABLE,
                    "cannot collect the readable records of node " + peer + " (" + failure.getMessage()
                            + "); repeat the command, or stop that node to continue without them");
        }
    }
}
