package org.trestle.operations.backup;

import java.io.IOException;
import java.io.OutputStream;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;

/** Encrypts its input block by block. Closing it does not close the underlying stream. */
final class EncryptingOutputStream extends OutputStream {
    private final OutputStream to;
    private final BackupCipher cipher;
    private final byte[] block = new byte[BackupCipher.BLOCK_BYTES];
    private int filled;
    private long number;
    private boolean closed;

    EncryptingOutputStream(OutputStream to, BackupCipher cipher) throws IOException {
        this.to = to;
        this.cipher = cipher;
        to.write(cipher.header());
    }

    @Override
    public void write(int octet) throws IOException {
        write(new byte[] {(byte) octet}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        int done = 0;
        while (done < length) {
            int some = Math.min(length - done, block.length - filled);
            System.arraycopy(bytes, offset + done, block, filled, some);
            filled += some;
            done += some;
            if (filled == block.length) {
                cipher(false);
            }
        }
    }

    private void cipher(boolean last) throws IOException {
        try {
            to.write(cipher.cipher(Cipher.ENCRYPT_MODE, number++, last).doFinal(block, 0, filled));
            filled = 0;
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    @Override
    public void close() throws IOException {
        if (!closed) {
            closed = true;
            cipher(true);
        }
    }
}
