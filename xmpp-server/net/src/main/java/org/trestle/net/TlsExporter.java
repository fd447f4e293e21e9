package org.trestle.net;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import javax.crypto.KDF;
import javax.crypto.spec.HKDFParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SSLKeyException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;

/**
 * Exports keying material (RFC 5705) for the {@code tls-exporter} channel binding (RFC 9266). For BoringSSL, this
 * class derives the value itself.
 */
public final class TlsExporter {
    public static final String TYPE = "tls-exporter";

    private static final String LABEL = "EXPORTER-Channel-Binding";
    private static final int OCTETS = 32;
    private static final int SHA384_OCTETS = 48;

    private TlsExporter() {}

    /**
     * Returns whether the session can export keying material. TLS 1.2 is excluded, because its channel binding requires
     * the extended master secret (RFC 9266), and the session does not reveal whether that extension was negotiated.
     */
    public static boolean offeredBy(SSLSession session) {
        return data(session) != null;
    }

    public static byte @Nullable [] data(SSLSession session) {
        try {
            return session instanceof ExtendedSSLSession extended
                            && session.getProtocol().equals("TLSv1.3")
                    ? extended.exportKeyingMaterialData(LABEL, new byte[0], OCTETS)
                    : null;
        } catch (UnsupportedOperationException | SSLKeyException notExported) {
            return null;
        }
    }

    /**
     * Computes the {@code tls-exporter} channel binding data of a TLS 1.3 connection from its exporter secret (RFC 8446
     * 7.5). {@link ExporterSecrets} captures that secret from BoringSSL.
     */
    public static byte[] data(byte[] exporterSecret) {
        String bits = exporterSecret.length == SHA384_OCTETS ? "384" : "256";
        try {
            KDF hkdf = KDF.getInstance("HKDF-SHA" + bits);
            byte[] nothing = Digests.of("SHA-" + bits).digest();
            byte[] derived = expanded(hkdf, exporterSecret, LABEL, nothing, nothing.length);
            return expanded(hkdf, derived, "exporter", nothing, OCTETS);
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException("cannot derive the channel binding with HKDF-SHA" + bits, impossible);
        }
    }

    /** Computes HKDF-Expand-Label (RFC 8446 7.1). */
    private static byte[] expanded(KDF hkdf, byte[] secret, String label, byte[] context, int octets)
            throws GeneralSecurityException {
        byte[] name = ("tls13 " + label).getBytes(StandardCharsets.US_ASCII);
        ByteBuffer info = ByteBuffer.allocate(4 + name.length + context.length);
        info.putShort((short) octets).put((byte) name.length).put(name);
        info.put((byte) context.length).put(context);
        return hkdf.deriveData(
                HKDFParameterSpec.expandOnly(new SecretKeySpec(secret, "Generic"), info.array(), octets));
    }
}
