package org.trestle.feature.upload.storage;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;

/** Reads a blob from the first source that works, and continues at the same offset with the next one after a failure. */
final class FailoverInputStream extends InputStream {
    private final Supplier<List<UploadContentStore.Source>> sources;
    private final long size;
    private @Nullable InputStream current;
    private long offset;

    /**
     * @param sources supplies the locations from which the blob can be read; it is called again after each failure,
     *     because the blob may have moved
     */
    FailoverInputStream(Supplier<List<UploadContentStore.Source>> sources, long offset, long size) {
        this.sources = sources;
        this.offset = offset;
        this.size = size;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int at, int length) throws IOException {
        if (offset == size) {
            return -1;
        }
        InputStream open = current;
        if (open != null) {
            try {
                return read(open, into, at, length);
            } catch (IOException failure) {
                close();
            }
        }
        Set<String> reasons = new LinkedHashSet<>();
        for (UploadContentStore.Source source : sources.get()) {
            try {
                open = source.open(offset);
                current = open;
                return read(open, into, at, length);
            } catch (IOException failure) {
                reasons.add(FailureCauses.describe(failure));
                close();
            }
        }
        throw new IOException(String.join("; ", reasons));
    }

    private int read(InputStream from, byte[] into, int at, int length) throws IOException {
        int count = from.read(into, at, (int) Math.min(length, size - offset));
        if (count < 0) {
            throw new EOFException("a copy is incomplete");
        }
        offset += count;
        return count;
    }

    @Override
    public void close() throws IOException {
        InputStream open = current;
        current = null;
        if (open != null) {
            open.close();
        }
    }
}
