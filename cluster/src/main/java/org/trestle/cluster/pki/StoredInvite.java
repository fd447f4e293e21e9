package org.trestle.cluster.pki;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.HexFormat;
import org.trestle.base.crypto.Digests;
import org.trestle.base.crypto.Hmac;

/**
 * An open invitation in the form that the cluster stores.
 *
 * @param id the invitation ID of 12 hexadecimal digits, as in its token
 * @param digest the SHA-256 of the token's secret in hexadecimal; the secret itself is not stored
 * @param expires the time after which no node can join with it
 */
public record StoredInvite(String id, String digest, Instant expires) {
    private static final byte[] CONTEXT = "trestle invitation 1\n".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] PROOF_CONTEXT = "trestle join 1\n".getBytes(StandardCharsets.US_ASCII);

    public StoredInvite {
        if (id.isEmpty() || digest.length() != 64) {
            throw new IllegalArgumentException("not a stored invitation: \"" + id + "\"");
        }
    }

    /**
     * Returns whether {@code proof} was created with this invitation's token for exactly this request and connection.
     */
    public boolean accepts(byte[] proof, byte[] request, byte[] binding, Instant now) {
        byte[] expected = proof(HexFormat.of().parseHex(digest), request, binding);
        return MessageDigest.isEqual(expected, proof) && now.isBefore(expires);
    }

    static byte[] digest(byte[] secret) {
        MessageDigest sha = Digests.sha256();
        sha.update(CONTEXT);
        return sha.digest(secret);
    }

    static byte[] proof(byte[] key, byte[] request, byte[] binding) {
        return Hmac.of(
                "HmacSHA256",
                key,
                PROOF_CONTEXT,
                ByteBuffer.allocate(4).putInt(binding.length).array(),
                binding,
                request);
    }

    @Override
    public String toString() {
        return "StoredInvite[" + id + ", expires=" + expires + "]";
    }
}
