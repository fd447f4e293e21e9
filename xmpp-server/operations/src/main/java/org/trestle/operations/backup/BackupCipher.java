package org.trestle.operations.backup;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.text.Normalizer;
import java.util.Arrays;
import java.util.zip.CRC32;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.crypto.generators.SCrypt;
import org.trestle.base.crypto.Hmac;
import org.trestle.runtime.shell.UnusableFileException;

/**
 * The passphrase-based encryption of a backup file. The header consists of a line that identifies the format, a salt, a
 * passphrase verifier and a checksum of these. The content follows in AES-256-GCM blocks. Each nonce contains the block
 * number and a last-block flag, so blocks cannot be modified, dropped or reordered.
 *
 * <p>The header has the line {@code Trestle backup 1} with a line feed (17 bytes), the salt (16), the verifier (16) and their CRC-32 (4).
 * scrypt (N = 32768, r = 8, p = 1) derives 64 bytes from the salt and the passphrase in NFC and UTF-8: an encryption key, followed by an HMAC
 * key. The verifier is the first half of the HMAC-SHA-256 of the line and the salt. Each block has 64 KiB, and the last is shorter. A nonce is
 * four bytes with the value 1 for the last block and otherwise 0, followed by eight bytes with the block number.
 *
 * @param header the bytes that precede the content
 */
record BackupCipher(byte[] header, SecretKeySpec key) {
    /** The plaintext size of a block in bytes. Only the last block is shorter, and it may be empty. */
    static final int BLOCK_BYTES = 64 << 10;

    static final int TAG_BYTES = 16;

    private static final String KIND = "Trestle backup ";
    private static final int VERSION = 1;
    private static final byte[] LINE = (KIND + VERSION + "\n").getBytes(StandardCharsets.US_ASCII);
    private static final int SALT_BYTES = 16;
    private static final int VERIFIER_BYTES = 16;
    private static final int KEY_BYTES = 32;

    /** The scrypt cost: 32 MiB and about 0.1 s, which makes guessing expensive. It is part of the file format. */
    private static final int SCRYPT_COST = 1 << 15;

    private static final int SCRYPT_BLOCK_SIZE = 8;
    private static final int SCRYPT_PARALLELISM = 1;

    /** Creates the key and header for a new file. */
    static BackupCipher of(String passphrase, SecureRandom random) {
        byte[] salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        byte[] keys = keys(passphrase, salt);
        ByteBuffer header = ByteBuffer.allocate(LINE.length + SALT_BYTES + VERIFIER_BYTES + Integer.BYTES);
        header.put(LINE).put(salt).put(verifier(keys, salt));
        header.putInt(checksum(header.array(), header.position()));
        return new BackupCipher(header.array(), new SecretKeySpec(keys, 0, KEY_BYTES, "AES"));
    }

    /**
     * Reads the header. The exception distinguishes a file of another format, a damaged header and a wrong passphrase.
     */
    static BackupCipher read(DataInputStream in, String passphrase) throws IOException {
        byte[] line = in.readNBytes(LINE.length);
        if (!Arrays.equals(line, LINE)) {
            String text = new String(line, StandardCharsets.US_ASCII);
            throw new UnusableFileException(
                    text.startsWith(KIND)
                            ? "it was written by a newer version of Trestle; use that version or a later one"
                            : "it is not a Trestle backup");
        }
        byte[] rest = in.readNBytes(SALT_BYTES + VERIFIER_BYTES + Integer.BYTES);
        byte[] header = Arrays.copyOf(LINE, LINE.length + rest.length);
        System.arraycopy(rest, 0, header, LINE.length, rest.length);
        if (rest.length < SALT_BYTES + VERIFIER_BYTES + Integer.BYTES
                || ByteBuffer.wrap(header).getInt(header.length - Integer.BYTES)
                        != checksum(header, header.length - Integer.BYTES)) {
            throw new UnusableFileException("its header is damaged or truncated; use another copy");
        }
        byte[] salt = Arrays.copyOf(rest, SALT_BYTES);
        byte[] keys = keys(passphrase, salt);
        if (!MessageDigest.isEqual(
                verifier(keys, salt), Arrays.copyOfRange(rest, SALT_BYTES, SALT_BYTES + VERIFIER_BYTES))) {
            throw new UnusableFileException("the passphrase is wrong");
        }
        return new BackupCipher(header, new SecretKeySpec(keys, 0, KEY_BYTES, "AES"));
    }

    /** Derives the keys. The passphrase is normalized, so it does not matter how the keyboard composes characters. */
    private static byte[] keys(String passphrase, byte[] salt) {
        byte[] typed = Normalizer.normalize(passphrase, Normalizer.Form.NFC).getBytes(StandardCharsets.UTF_8);
        return SCrypt.generate(typed, salt, SCRYPT_COST, SCRYPT_BLOCK_SIZE, SCRYPT_PARALLELISM, 2 * KEY_BYTES);
    }

    private static byte[] verifier(byte[] keys, byte[] salt) {
        byte[] key = Arrays.copyOfRange(keys, KEY_BYTES, 2 * KEY_BYTES);
        return Arrays.copyOf(Hmac.of("HmacSHA256", key, LINE, salt), VERIFIER_BYTES);
    }

    private static int checksum(byte[] bytes, int length) {
        CRC32 checksum = new CRC32();
        checksum.update(bytes, 0, length);
        return (int) checksum.getValue();
    }

    /** Returns the cipher for one block. */
    Cipher cipher(int mode, long number, boolean last) throws GeneralSecurityException {
        byte[] nonce =
                ByteBuffer.allocate(12).putInt(last ? 1 : 0).putLong(number).array();
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(mode, key, new GCMParameterSpec(8 * TAG_BYTES, nonce));
        return cipher;
    }

    @Override
    public String toString() {
        return "Seal";
    }
}
