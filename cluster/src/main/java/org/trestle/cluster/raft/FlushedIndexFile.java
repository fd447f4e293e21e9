package org.trestle.cluster.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * A file beside the Raft log that stores the index up to which the log is known to be on disk. The index tells whether
 * a damaged entry may be truncated: a torn entry that was never acknowledged may be, but an acknowledged entry must be
 * present. Only a lowered index is flushed, so after a power failure the index may be too low, but never too high.
 */
final class FlushedIndexFile implements AutoCloseable {
    static final String FILE = "synced";
    private static final int BYTES = 8 + 4;

    private final FileChannel file;
    private final ByteBuffer buffer = ByteBuffer.allocate(BYTES);
    private long mark;

    FlushedIndexFile(Path directory) throws IOException {
        mark = read(directory);
        file = FileChannel.open(directory.resolve(FILE), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    /** Returns the flushed index that is stored in {@code directory}, or 0 if the file is missing or corrupt. */
    static long read(Path directory) throws IOException {
        Path path = directory.resolve(FILE);
        byte[] bytes = Files.exists(path) ? Files.readAllBytes(path) : new byte[0];
        if (bytes.length < BYTES) {
            return 0;
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        long mark = in.getLong();
        return in.getInt() == checksum(Arrays.copyOf(bytes, 8)) ? mark : 0;
    }

    /** Must be called before the entries after {@code index} are removed. */
    void lowerTo(long index) throws IOException {
        if (index < mark) {
            set(index);
            file.force(false);
        }
    }

    /** Records that the log has been flushed up to {@code index}. */
    void set(long index) throws IOException {
        if (index != mark) {
            mark = index;
            buffer.clear();
            buffer.putLong(index);
            buffer.putInt(checksum(Arrays.copyOf(buffer.array(), 8))).flip();
            file.write(buffer, 0);
        }
    }

    private static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, bytes.length);
        return (int) crc.getValue();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
