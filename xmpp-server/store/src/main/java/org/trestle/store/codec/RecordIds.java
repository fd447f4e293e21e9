package org.trestle.store.codec;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Base64;
import javax.crypto.Cipher;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.trestle.store.ArchiveIdentifier;

/**
 * Converts between a record's position (time and sequence number) and its ID in one archive. An ID is one AES block,
 * encrypted with the cluster's secret key, that holds 48 bits of time, 48 bits of sequence number and 32 bits of the
 * archive's hash. IDs are therefore unique and unpredictable (XEP-0313 section 3), and can be resolved without an
 * index. Not thread-safe.
 */
public final class RecordIds {
    private static final int BLOCK_BYTES = 16;
    private static final int ID_CHARS = 22;
    private static final long MASK_48 = (1L << 48) - 1;
    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

    private final Cipher encrypt;
    private final Cipher decrypt;
    private final long hashSeed;

    /** @param seed the cluster's secret random bytes, from which the AES key is taken; see {@code LatestStoreWritePosition.seed()} */
    // ECB mode is safe here: each ID is a single block, and no two records encrypt the same plaintext.
    @SuppressWarnings("InsecureCryptoUsage")
    public RecordIds(byte[] seed) {
        SecretKeySpec key = new SecretKeySpec(seed, 0, BLOCK_BYTES, "AES");
        hashSeed = ByteBuffer.wrap(seed).getLong(BLOCK_BYTES);
        try {
            encrypt = Cipher.getInstance("AES/ECB/NoPadding");
            encrypt.init(Cipher.ENCRYPT_MODE, key);
            decrypt = Cipher.getInstance("AES/ECB/NoPadding");
            decrypt.init(Cipher.DECRYPT_MODE, key);
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("every Java runtime has AES", missing);
        }
    }

    public String id(ArchiveIdentifier archive, RecordPosition position) {
        ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES)
                .putLong(position.time() << 16 | position.sequence() >>> 32)
                .putInt((int) position.sequence())
                .putInt(tag(archive));
        return BASE64.encodeToString(encrypt.update(block.array()));
    }

    /**
     * Decodes a record ID to the record's position (time and sequence number). Returns null if {@link #id} did not
     * produce the ID for this archive.
     */
    public @Nullable RecordPosition position(ArchiveIdentifier archive, String id) {
        byte[] encrypted;
        try {
            encrypted = id.length() == ID_CHARS ? Base64.getUrlDecoder().decode(id) : new byte[0];
        } catch (IllegalArgumentException notBase64) {
            return null;
        }
        if (encrypted.length != BLOCK_BYTES || !BASE64.encodeToString(encrypted).equals(id)) {
            return null;
        }
        ByteBuffer block = ByteBuffer.wrap(decrypt.update(encrypted));
        return block.getInt(12) == tag(archive)
                ? new RecordPosition(block.getLong(0) >>> 16, block.getLong(4) & MASK_48)
                : null;
    }

    /** Returns a 64-bit hash of the first {@code length} characters that is equal on all nodes of the cluster. */
    public long hash(String text, int length) {
        long hash = hashSeed;
        for (int i = 0; i < length; i++) {
            hash = (hash ^ text.charAt(i)) * 0x9E3779B97F4A7C15L;
            hash ^= hash >>> 29;
        }
        return hash;
    }

    private int tag(ArchiveIdentifier archive) {
        return 31 * archive.owner().hashCode() + archive.name().hashCode();
    }
}
