package org.trestle.cluster.state;

import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.trestle.cluster.api.NodeId;

/**
 * Interns the node IDs that are decoded from commands and snapshots, so that sessions share one instance per node.
 * Thread-safe.
 */
final class NodeIdInterner {
    private static final int SLOTS = 1024;

    private record Entry(long number, NodeId id) {}

    /** A fixed-size cache of recently decoded IDs. A new ID evicts the one that hashes to the same slot. */
    private static final AtomicReferenceArray<Entry> RECENT = new AtomicReferenceArray<>(SLOTS);

    private NodeIdInterner() {}

    static NodeId of(long number) {
        int slot = Math.floorMod(number, SLOTS);
        Entry entry = RECENT.get(slot);
        if (entry == null || entry.number() != number) {
            entry = new Entry(number, new NodeId(HexFormat.of().toHexDigits(number)));
            RECENT.set(slot, entry);
        }
        return entry.id();
    }
}
