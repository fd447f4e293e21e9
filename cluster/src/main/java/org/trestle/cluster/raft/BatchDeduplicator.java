package org.trestle.cluster.raft;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Detects duplicate batches. Each node numbers its commands, and its batches take effect in order, so the last number
 * is sufficient. Only the results of the last batch are kept. This is part of the replicated state: it is single-threaded and
 * reads no clock.
 */
final class BatchDeduplicator {
    private static final byte[] NONE = CommandBatch.encodeResults(java.util.List.of());

    private record Seen(long session, long last, byte[] results) {}

    private final Map<Long, Seen> nodes = new TreeMap<>();

    /** Returns the stored results if the batch is a duplicate, or null if it is new. */
    byte @Nullable [] duplicateResults(CommandBatch batch) {
        Seen seen = nodes.get(batch.node());
        if (seen == null || batch.session() > seen.session) {
            return null;
        }
        if (batch.session() < seen.session || batch.last() < seen.last) {
            // The batch is an old duplicate or belongs to an ended session, and its results are no longer known.
            return NONE;
        }
        return batch.last() == seen.last ? seen.results : null;
    }

    void applied(CommandBatch batch, byte[] results) {
        nodes.put(batch.node(), new Seen(batch.session(), batch.last(), results));
    }

    void copyFrom(BatchDeduplicator other) {
        nodes.putAll(other.nodes);
    }

    /** Forgets a node that was removed permanently. */
    void forget(long node) {
        nodes.remove(node);
    }

    void write(DataOutput out) throws IOException {
        out.writeInt(nodes.size());
        for (Map.Entry<Long, Seen> entry : nodes.entrySet()) {
            out.writeLong(entry.getKey());
            out.writeLong(entry.getValue().session);
            out.writeLong(entry.getValue().last);
            out.writeInt(entry.getValue().results.length);
            out.write(entry.getValue().results);
        }
    }

    void read(DataInput in) throws IOException {
        nodes.clear();
        int count = in.readInt();
        for (int i = 0; i < count; i++) {
            long node = in.readLong();
            long session = in.readLong();
            long last = in.readLong();
            byte[] results = new byte[in.readInt()];
            in.readFully(results);
            nodes.put(node, new Seen(session, last, results));
        }
    }
}
