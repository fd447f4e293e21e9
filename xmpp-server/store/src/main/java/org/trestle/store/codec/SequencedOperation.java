package org.trestle.store.codec;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.trestle.store.StoreOperation;

/**
 * An encoded store operation with its sequence number and time. A node receives these from the Raft log, or from
 * another node when it catches up.
 *
 * @param body the operation as encoded by {@link OperationCodec}
 */
public record SequencedOperation(long sequence, long time, byte[] body) {

    public StoreOperation decode() {
        return OperationCodec.decode(body);
    }

    /**
     * Returns the CRC-32C of the sequence number, the time and the body. It is needed to detect corruption, because
     * SQLite has no checksums of its own.
     */
    public int checksum() {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(sequence)
                .putLong(time)
                .array());
        crc.update(body);
        return (int) crc.getValue();
    }
}
