package org.trestle.migration.source;

import java.io.IOException;
import java.io.InputStream;
import org.apache.commons.io.input.ProxyInputStream;

/**
 * Limits how much a library's parser may read for one record. Such a parser holds a whole token in memory before it
 * returns it, so a check of the result would come too late.
 */
public final class RecordLimitedInput extends ProxyInputStream {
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
    protected void afterRead(int bytes) throws IOException {
        recordBytes += Math.max(0, bytes);
        if (isExceeded()) {
            throw new IOException("a record is too large");
        }
    }
}
