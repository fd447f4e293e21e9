package org.trestle.store.blob;

import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import org.trestle.base.crypto.Digests;

/**
 * Verifies the size and the SHA-256 hash of a stream. On a mismatch, the read that would return the last byte throws
 * instead, so a reader cannot mistake damaged content for a complete file.
 */
public final class VerifyingInputStream extends InputStream {
    private final InputStream in;
    private final String sha256;
    private final MessageDigest digest = Digests.sha256();
    private long remainingBytes;

    /** @param sha256 the expected hash in lower-case hexadecimal digits */
    public VerifyingInputStream(InputStream in, long size, String sha256) {
        this.in = in;
        this.remainingBytes = size;
        this.sha256 = sha256;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (remainingBytes == 0) {
            return -1;
        }
        int count = in.read(into, offset, (int) Math.min(length, remainingBytes));
        if (count < 0) {
            throw new ChecksumException();
        }
        digest.update(into, offset, count);
        remainingBytes -= count;
        if (remainingBytes == 0 && !HexFormat.of().formatHex(digest.digest()).equals(sha256)) {
            throw new ChecksumException();
        }
        return count;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
