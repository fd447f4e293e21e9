package org.trestle.cluster.api;

import java.util.List;

/**
 * The result of a node's whole log, including the entries that it does not know to be committed. The cluster may have
 * acknowledged those, so a recovery from this node keeps them.
 *
 * @param unappliedWrites the writes to the store among those entries, in log order
 * @param omittedWrites the number of further such writes, which exceeded the memory limit
 */
public record StateOnDisk(TablesSnapshot tables, List<StoreWrite> unappliedWrites, long omittedWrites) {
    /** One encoded operation of the store, with its position. */
    public record StoreWrite(LatestStoreWritePosition position, byte[] operation) {}

    public StateOnDisk {
        unappliedWrites = List.copyOf(unappliedWrites);
    }

    /** Returns the state of a node that has applied all that it needs to. */
    public static StateOnDisk of(TablesSnapshot tables) {
        return new StateOnDisk(tables, List.of(), 0);
    }
}
