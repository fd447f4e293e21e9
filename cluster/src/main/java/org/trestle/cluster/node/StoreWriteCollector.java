package org.trestle.cluster.node;

import java.util.ArrayList;
import java.util.List;
import org.trestle.cluster.api.CommittedStoreWriteSink;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.cluster.api.TablesSnapshot;

/** Collects the writes to the store that a copy of the state applies. Confined to the apply thread until it has finished. */
final class StoreWriteCollector implements CommittedStoreWriteSink {
    private static final int WRITE_OVERHEAD_BYTES = 96;

    private final List<StateOnDisk.StoreWrite> writes = new ArrayList<>();
    private long remainingBytes;
    private long omitted;

    StoreWriteCollector(long maxBytes) {
        remainingBytes = maxBytes;
    }

    @Override
    public void applied(long index, LatestStoreWritePosition head, List<byte[]> records) {
        long sequence = head.sequence() - records.size();
        for (byte[] record : records) {
            remainingBytes -= record.length + WRITE_OVERHEAD_BYTES;
            if (remainingBytes < 0) {
                omitted++;
            } else {
                writes.add(new StateOnDisk.StoreWrite(
                        new LatestStoreWritePosition(head.seed(), ++sequence, head.time()), record));
            }
        }
    }

    StateOnDisk with(TablesSnapshot tables) {
        return new StateOnDisk(tables, writes, omitted);
    }
}
