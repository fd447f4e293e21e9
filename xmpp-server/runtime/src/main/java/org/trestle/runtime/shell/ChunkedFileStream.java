package org.trestle.runtime.shell;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/** Streams a file while holding only one chunk of it in memory. */
final class ChunkedFileStream extends InputStream {
    private final Source source;
    private long read;
    private ByteBuffer chunk = ByteBuffer.allocate(0);

    /** Reads the chunk at an offset. The chunk is empty at the end of the file. */
    @FunctionalInterface
    interface Source {
        byte[] from(long offset) throws IOException, ConsoleException;
    }

    private ChunkedFileStream(Source source) {
        this.source = source;
    }

    /** Reads the first chunk immediately, so that an unreadable file fails here. */
    static InputStream of(Source source) throws IOException, ConsoleException {
        ChunkedFileStream pieces = new ChunkedFileStream(source);
        pieces.next();
        return pieces;
    }

    private void next() throws IOException, ConsoleException {
        chunk = ByteBuffer.wrap(source.from(read));
        read += chunk.remaining();
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (length > 0 && !chunk.hasRemaining()) {
            try {
                next();
            } catch (ConsoleException failure) {
                throw new UnusableFileException(String.valueOf(failure.getMessage()));
            }
        }
        int count = Math.min(length, chunk.remaining());
        chunk.get(bytes, offset, count);
        return count == 0 && length > 0 ? -1 : count;
    }
}
