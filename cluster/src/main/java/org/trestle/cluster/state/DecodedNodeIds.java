package org.trestle.cluster.state;

import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.trestle.cluster.api.NodeId;

/** Shares the node IDs that commands and snapshots contain, so that not every session has its own copy. Thread-safe. */
final class DecodedNodeIds {
    private static final int SLOTS = 1024;

    private record Entry(long number, NodeId id) {}

    /** An ID replaces any other one that has the same slot. */
    private static final AtomicReferenceArray<Entry> RECENT = new AtomicReferenceArray<>(SLOTS);

    private DecodedNodeIds() {}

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
