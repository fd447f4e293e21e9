package org.trestle.migration.source;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * Limits how much a library's parser may read for one record. Such a parser holds a whole token in memory before it
 * returns it, so a check of the result would come too late.
 */
public final class RecordLimitedInput extends FilterInputStream {
    /** A parser reads ahead by less than this. */
    private static final int READ_AHEAD_BYTES = 64 << 10;

    private final long maxBytes;
    private long recordBytes;

    public RecordLimitedInput(InputStream in, int maxRecordBytes) {
        super(in);
        this.maxBytes = (long) maxRecordBytes + READ_AHEAD_BYTES;
    }

    public void startRecord() {
        recordBytes = 0;
    }

    /** Returns whether a read has failed because of the limit. The parser may have wrapped the exception. */
    public boolean isExceeded() {
        return recordBytes > maxBytes;
    }

    @Override
    public int read() throws IOException {
        int value = in.read();
        count(value < 0 ? 0 : 1);
        return value;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        int count = in.read(buffer, offset, length);
        count(Math.max(0, count));
        return count;
    }

    private void count(int bytes) throws IOException {
        recordBytes += bytes;
        if (isExceeded()) {
            throw new IOException("a record is too large");
        }
    }
}
