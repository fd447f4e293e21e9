package org.trestle.operations.backup;

import java.io.IOException;
import java.io.InputStream;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import org.trestle.runtime.shell.UnusableFileException;

/**
 * Decrypts the output of {@link EncryptingOutputStream}. No data from a block is returned until the whole block is authenticated.
 */
final class DecryptingInputStream extends InputStream {
    private final InputStream from;
    private final BackupCipher cipher;
    private byte[] block = new byte[0];
    private int read;
    private long number;
    private boolean last;

    DecryptingInputStream(InputStream from, BackupCipher cipher) {
        this.from = from;
        this.cipher = cipher;
    }

    @Override
    public int read() throws IOException {
        return fill() ? block[read++] & 0xFF : -1;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (!fill()) {
            return -1;
        }
        int some = Math.min(length, block.length - read);
        System.arraycopy(block, read, bytes, offset, some);
        read += some;
        return some;
    }

    private boolean fill() throws IOException {
        while (read == block.length) {
            if (last) {
                return false;
            }
            byte[] ciphertext = from.readNBytes(BackupCipher.BLOCK_BYTES + BackupCipher.TAG_BYTES);
            last = ciphertext.length < BackupCipher.BLOCK_BYTES + BackupCipher.TAG_BYTES;
            try {
                if (ciphertext.length < BackupCipher.TAG_BYTES) {
                    throw new GeneralSecurityException("the block is too short");
                }
                block = cipher.cipher(Cipher.DECRYPT_MODE, number, last).doFinal(ciphertext);
            } catch (GeneralSecurityException failure) {
                throw new UnusableFileException((last ? "it is truncated or damaged" : "it is damaged")
                        + " after the first " + number * (BackupCipher.BLOCK_BYTES >> 10) + " KiB; use another copy");
            }
            number++;
            read = 0;
        }
        return true;
    }
}
