package org.trestle.cluster.raft;

import com.google.common.io.CountingOutputStream;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.trestle.cluster.log.StateMachine;

/**
 * Reads and writes the body of a snapshot as a stream. The header holds a magic number, the format, the length and a
 * checksum. The checksum is verified when the last byte is read, so a reader that waits for that byte never acts on
 * corrupt data.
 */
final class SnapshotBody extends InputStream {
    private static final int MAGIC = 0x5452534E;
    private static final int FORMAT = 1;

    /** Size of the header in bytes. */
    static final int HEADER = 4 + 4 + 4 + 4;

    private static final int BUFFER_BYTES = 1 << 16;

    private final InputStream in;
    private final int checksum;
    private final CRC32C crc = new CRC32C();
    private long left;

    private SnapshotBody(InputStream in, int length, int checksum) {
        this.in = in;
        this.left = length;
        this.checksum = checksum;
    }

    /** Opens the body of a snapshot for reading. {@code in} must be positioned just after the header. */
    static SnapshotBody of(byte[] header, InputStream in) throws IOException {
        ByteBuffer fields = ByteBuffer.wrap(header);
        if (fields.getInt() != MAGIC) {
            throw new IOException("there is no state in the snapshot");
        }
        int format = fields.getInt();
        if (format != FORMAT) {
            throw new IOException("the snapshot has format " + format + ", and this version of Trestle reads format "
                    + FORMAT + ": install the version that wrote it, or a newer one");
        }
        int length = fields.getInt();
        if (length < 0) {
            throw new IOException("the length is wrong");
        }
        return new SnapshotBody(in, length, fields.getInt());
    }

    /** Returns the number of unread bytes. */
    long left() {
        return left;
    }

    /**
     * Writes the captured state {@code image} to a stream as the body of a snapshot.
     *
     * @return the header, with the body's length and checksum, which the caller must store before the body
     */
    static byte[] write(StateMachine.Image image, OutputStream to) throws IOException {
        CheckedOutputStream checked = new CheckedOutputStream(to, new CRC32C());
        CountingOutputStream counted = new CountingOutputStream(checked);
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(counted, BUFFER_BYTES));
        image.write(out);
        out.flush();
        if (counted.getCount() > Integer.MAX_VALUE - (1 << 20)) {
            throw new IOException("a state of " + (counted.getCount() >> 20) + " MiB does not fit into a snapshot");
        }
        return ByteBuffer.allocate(HEADER)
                .putInt(MAGIC)
                .putInt(FORMAT)
                .putInt((int) counted.getCount())
                .putInt((int) checked.getChecksum().getValue())
                .array();
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (left == 0 || length == 0) {
            return left == 0 ? -1 : 0;
        }
        int read = in.read(bytes, offset, (int) Math.min(length, left));
        if (read < 0) {
            throw new EOFException("it ends too early");
        }
        crc.update(bytes, offset, read);
        left -= read;
        if (left == 0 && (int) crc.getValue() != checksum) {
            throw new IOException("the checksum is wrong");
        }
        return read;
    }
}
