package org.trestle.cluster.pki;

import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.security.PrivateKey;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.util.io.pem.PemObject;

/** Writes keys and certificates in PEM format (RFC 7468). */
public final class PemText {
    private PemText() {}

    /** Encodes keys (PKCS #8), certificates or certificate signing requests. */
    public static byte[] write(Object... objects) {
        return of(objects).getBytes(StandardCharsets.US_ASCII);
    }

    /** Like {@link #write}, as a string. */
    public static String of(Object... objects) {
        StringWriter text = new StringWriter();
        try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
            for (Object object : objects) {
                writer.writeObject(
                        object instanceof PrivateKey key
                                ? new PemObject("PRIVATE KEY", key.getEncoded())
                                : object instanceof PrivateKeyInfo info
                                        ? new PemObject("PRIVATE KEY", info.getEncoded())
                                        : object);
            }
        } catch (IOException inMemory) {
            throw new IllegalStateException(inMemory);
        }
        return text.toString();
    }
}
