package org.trestle.feature.jitsi.filesharing;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.interfaces.RSAPrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFile;

/**
 * The key with which an installation signs the tokens for its file server.
 *
 * @param encoded the RSA private key in PKCS #8 and Base64
 */
public record FileTokenKey(String issuer, String keyId, String encoded) {
    public static final String TABLE = "jitsi-file-keys";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final int MIN_BITS = 2048;
    /** One thread signs all tokens, and a longer key would take too long. */
    private static final int MAX_BITS = 4096;

    /** Returns null unless the file contains an unencrypted RSA private key of 2048 to 4096 bits. */
    public static @Nullable FileTokenKey parse(String issuer, String keyId, byte[] file) {
        try {
            PrivateKeyInfo info = new PkiFile("the file", file).key();
            FileTokenKey key =
                    new FileTokenKey(issuer, keyId, Base64.getEncoder().encodeToString(info.getEncoded()));
            int bits = ((RSAPrivateKey) key.privateKey()).getModulus().bitLength();
            return bits >= MIN_BITS && bits <= MAX_BITS ? key : null;
        } catch (PkiException
                | IOException
                | GeneralSecurityException
                | IllegalArgumentException
                | IllegalStateException unreadable) {
            return null;
        }
    }

    /** Returns the key of an installation, or null if it has no file sharing. */
    public static @Nullable FileTokenKey of(Tables tables, String domain) {
        Row row = tables.get(TABLE, domain);
        return row == null
                ? null
                : FORMAT.read(row.value(), in -> new FileTokenKey(in.readUTF(), in.readUTF(), in.readUTF()));
    }

    /** Adds a write to {@code change} that stores the key of an installation, or deletes it if it is null. */
    public static Change.Builder put(Change.Builder change, String domain, @Nullable FileTokenKey key) {
        return key == null
                ? change.delete(TABLE, domain)
                : change.put(TABLE, domain, FORMAT.write(out -> {
                    out.writeUTF(key.issuer);
                    out.writeUTF(key.keyId);
                    out.writeUTF(key.encoded);
                }));
    }

    PrivateKey privateKey() throws GeneralSecurityException {
        return KeyFactory.getInstance("RSA")
                .generatePrivate(new PKCS8EncodedKeySpec(Base64.getDecoder().decode(encoded)));
    }

    /** Returns a description without the private key, so that the key cannot reach a log. */
    @Override
    public String toString() {
        return "key " + keyId + " of " + issuer;
    }
}
