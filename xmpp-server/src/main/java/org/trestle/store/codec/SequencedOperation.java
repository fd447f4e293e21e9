package org.trestle.store.codec;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.trestle.store.StoreOperation;

/**
 * An encoded operation with its number and time. The log feeds a store with these, and nodes copy them to each other.
 *
 * @param body the operation in the form of {@link OperationCodec}
 */
public record SequencedOperation(long sequence, long time, byte[] body) {

    public StoreOperation decode() {
        return OperationCodec.decode(body);
    }

    /** Returns the CRC-32C of all three components. SQLite has no checksums of its own. */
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
