package org.trestle.cluster.pki;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Locale;
import org.trestle.base.crypto.Digests;

/**
 * An invitation in the form that the operator copies: {@code trestle-} followed by 95 letters and digits. Its secret
 * authenticates the holder to the cluster, and its CA fingerprint authenticates the cluster to the holder.
 */
public final class InviteToken {
    /** The prefix of every token, which makes a pasted token recognizable. */
    public static final String PREFIX = "trestle-";

    private static final byte VERSION = 1;
    private static final int ID_BYTES = 6;
    private static final int SECRET_BYTES = 16;
    private static final int FINGERPRINT_BYTES = 32;
    private static final int CHECK_BYTES = 4;
    private static final int BODY_BYTES = 1 + ID_BYTES + SECRET_BYTES + FINGERPRINT_BYTES;
    private static final String REMEDY = "; copy the whole line again, or print a new one with \"xmpp cluster invite\"";

    private final String id;
    private final byte[] secret;
    private final String caFingerprint;

    private InviteToken(String id, byte[] secret, String caFingerprint) {
        this.id = id;
        this.secret = secret;
        this.caFingerprint = caFingerprint;
    }

    /** Creates an invitation to the cluster whose CA has this {@link ClusterCa#fingerprint}. */
    public static InviteToken create(String authorityFingerprint, SecureRandom random) {
        byte[] id = new byte[ID_BYTES];
        byte[] secret = new byte[SECRET_BYTES];
        random.nextBytes(id);
        random.nextBytes(secret);
        return new InviteToken(HexFormat.of().formatHex(id), secret, authorityFingerprint);
    }

    /** Parses a token and ignores surrounding white space. The exception's message is meant for the operator. */
    public static InviteToken parse(String text) {
        String normalized = text.strip().toLowerCase(Locale.ROOT);
        if (!normalized.startsWith(PREFIX)) {
            throw new IllegalArgumentException("this is not an invitation: it does not begin with \"" + PREFIX
                    + "\"; print one on a member with \"xmpp cluster invite\"");
        }
        byte[] bytes = Base32.decode(normalized.substring(PREFIX.length()));
        if (bytes == null) {
            throw damaged("it contains an invalid character or is truncated");
        }
        if (bytes.length > 0 && bytes[0] != VERSION && hasValidChecksum(bytes)) {
            throw new IllegalArgumentException("the token was made by another release (format " + bytes[0]
                    + "); make it on a node of this release");
        }
        if (bytes.length != BODY_BYTES + CHECK_BYTES) {
            throw damaged("it is too " + (bytes.length < BODY_BYTES + CHECK_BYTES ? "short" : "long"));
        }
        if (!hasValidChecksum(bytes)) {
            throw damaged("a character is wrong");
        }
        ByteBuffer body = ByteBuffer.wrap(bytes, 1, BODY_BYTES - 1);
        return new InviteToken(
                HexFormat.of().formatHex(take(body, ID_BYTES)),
                take(body, SECRET_BYTES),
                HexFormat.of().formatHex(take(body, FINGERPRINT_BYTES)));
    }

    private static IllegalArgumentException damaged(String detail) {
        return new IllegalArgumentException("the token is damaged: " + detail + REMEDY);
    }

    private static byte[] take(ByteBuffer from, int length) {
        byte[] taken = new byte[length];
        from.get(taken);
        return taken;
    }

    private static boolean hasValidChecksum(byte[] bytes) {
        if (bytes.length <= CHECK_BYTES) {
            return false;
        }
        byte[] body = Arrays.copyOf(bytes, bytes.length - CHECK_BYTES);
        return MessageDigest.isEqual(checksum(body), Arrays.copyOfRange(bytes, body.length, bytes.length));
    }

    private static byte[] checksum(byte[] body) {
        return Arrays.copyOf(Digests.sha256().digest(body), CHECK_BYTES);
    }

    /** Returns the invitation ID, which is not secret. */
    public String id() {
        return id;
    }

    /** Returns the {@link CertificateFingerprint} of the inviting cluster's CA. */
    public String caFingerprint() {
        return caFingerprint;
    }

    /** Returns the text for the operator. It is a secret until the invitation expires. */
    public String encode() {
        byte[] body = ByteBuffer.allocate(BODY_BYTES)
                .put(VERSION)
                .put(HexFormat.of().parseHex(id))
                .put(secret)
                .put(HexFormat.of().parseHex(caFingerprint))
                .array();
        byte[] withChecksum = Arrays.copyOf(body, BODY_BYTES + CHECK_BYTES);
        System.arraycopy(checksum(body), 0, withChecksum, BODY_BYTES, CHECK_BYTES);
        return PREFIX + Base32.encode(withChecksum);
    }

    /** Returns the record that the cluster stores for this token. */
    public StoredInvite stored(Instant expires) {
        return new StoredInvite(id, HexFormat.of().formatHex(StoredInvite.digest(secret)), expires);
    }

    /**
     * Proves that the sender of {@code request} holds this token without revealing the token.
     *
     * @param request the complete request that the proof covers, including the certificate request
     * @param binding the channel binding, which is the SHA-256 of the server's certificate
     */
    public byte[] proof(byte[] request, byte[] binding) {
        return StoredInvite.proof(StoredInvite.digest(secret), request, binding);
    }

    @Override
    public String toString() {
        return "InviteToken[" + id + "]";
    }
}
