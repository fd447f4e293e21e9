package org.trestle.feature.edge;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.trestle.edge.protocol.ControlMessage.CheckLogins;

/**
 * Encrypts the login that a TURN username for an edge refers to, so that the edge can ask whether it was revoked without
 * learning the account. The nonce is an HMAC of the plaintext, so all credentials of one login contain the same text.
 * Thread-safe.
 */
public final class EdgeLoginCipher {
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;

    /** The plaintext is padded to a multiple of this size, to hide the length of the JID. */
    private static final int PADDING_BYTES = 64;

    private final SecretKeySpec key;
    private final byte[] nonceKey;

    /** A bare JID, and the reference of {@code CredentialRevocations} to one of its logins. Neither contains a space. */
    public record Login(String account, String reference) {}

    public EdgeLoginCipher(EdgeRecord edge) {
        byte[] secret = edge.clusterIdentity().key().getEncoded();
        this.key = new SecretKeySpec(EdgeCredentials.hmac(secret, "trestle edge login key"), "AES");
        this.nonceKey = EdgeCredentials.hmac(secret, "trestle edge login nonce");
    }

    /** Returns the encrypted login, or an empty text if the JID is so long that the result would not fit in a username. */
    public String encrypt(Login login) {
        String text = login.account() + " " + login.reference();
        byte[] plain = text.getBytes(StandardCharsets.UTF_8);
        byte[] nonce = Arrays.copyOf(EdgeCredentials.hmac(nonceKey, text), NONCE_BYTES);
        try {
            byte[] encrypted = cipher(Cipher.ENCRYPT_MODE, nonce)
                    .doFinal(Arrays.copyOf(plain, (plain.length + PADDING_BYTES - 1) / PADDING_BYTES * PADDING_BYTES));
            String encoded = Base64.getUrlEncoder()
                    .withoutPadding()
                    .encodeToString(ByteBuffer.allocate(NONCE_BYTES + encrypted.length)
                            .put(nonce)
                            .put(encrypted)
                            .array());
            return encoded.length() > CheckLogins.MAX_LOGIN_CHARS ? "" : encoded;
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this Java runtime lacks AES-GCM", missing);
        }
    }

    /** Returns the login, or null if this cluster has not encrypted the text for this edge. */
    public @Nullable Login decrypt(String text) {
        try {
            byte[] bytes = Base64.getUrlDecoder().decode(text);
            if (bytes.length < NONCE_BYTES + PADDING_BYTES) {
                return null;
            }
            byte[] plain = cipher(Cipher.DECRYPT_MODE, bytes).doFinal(bytes, NONCE_BYTES, bytes.length - NONCE_BYTES);
            String[] fields =
                    new String(plain, StandardCharsets.UTF_8).replace("\0", "").split(" ", 2);
            return new Login(fields[0], fields[1]);
        } catch (GeneralSecurityException | IllegalArgumentException invalid) {
            return null;
        }
    }

    private Cipher cipher(int mode, byte[] startingWithNonce) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(mode, key, new GCMParameterSpec(TAG_BITS, startingWithNonce, 0, NONCE_BYTES));
        return cipher;
    }
}
