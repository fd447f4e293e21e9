package org.trestle.net;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SSLSession;
import org.bouncycastle.crypto.ExtendedDigest;
import org.bouncycastle.crypto.digests.SHA256Digest;
import org.bouncycastle.crypto.digests.SHA384Digest;
import org.bouncycastle.crypto.generators.HKDFBytesGenerator;
import org.bouncycastle.crypto.params.HKDFParameters;
import org.jspecify.annotations.Nullable;

/**
 * Exports keying material (RFC 5705) for the {@code tls-exporter} channel binding (RFC 9266). The JDK's API exists only
 * in Java 25 and later, so it is called by reflection. For BoringSSL, this class derives the value itself.
 */
public final class TlsExporter {
    public static final String TYPE = "tls-exporter";

    private static final String METHOD = "exportKeyingMaterialData";
    private static final String LABEL = "EXPORTER-Channel-Binding";
    private static final int OCTETS = 32;
    private static final int SHA384_OCTETS = 48;
    private static final @Nullable Method EXPORT = find();

    /**
     * Caches, for each {@code SSLSession} class, whether it supports exporting keying material. It does if it overrides
     * the JDK's default export method, which only throws.
     */
    private static final ClassValue<Boolean> EXPORTING = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> kind) {
            for (Class<?> each = kind; each != null && each != ExtendedSSLSession.class; each = each.getSuperclass()) {
                for (Method method : each.getDeclaredMethods()) {
                    if (method.getName().equals(METHOD)) {
                        return true;
                    }
                }
            }
            return false;
        }
    };

    private TlsExporter() {}

    /**
     * Returns whether the session can export keying material. TLS 1.2 is excluded, because its channel binding requires
     * the extended master secret (RFC 9266), and the session does not reveal whether that extension was negotiated.
     */
    public static boolean offeredBy(SSLSession session) {
        return EXPORT != null
                && session instanceof ExtendedSSLSession
                && session.getProtocol().equals("TLSv1.3")
                && EXPORTING.get(session.getClass());
    }

    public static byte @Nullable [] data(SSLSession session) {
        if (EXPORT == null || !offeredBy(session)) {
            return null;
        }
        try {
            return (byte[]) EXPORT.invoke(session, LABEL, new byte[0], OCTETS);
        } catch (IllegalAccessException | InvocationTargetException notGiven) {
            return null;
        }
    }

    /**
     * Computes the {@code tls-exporter} channel binding data of a TLS 1.3 connection from its exporter secret (RFC 8446
     * 7.5). {@link ExporterSecrets} captures that secret from BoringSSL.
     */
    public static byte[] data(byte[] exporterSecret) {
        ExtendedDigest hash = exporterSecret.length == SHA384_OCTETS ? new SHA384Digest() : new SHA256Digest();
        byte[] nothing = new byte[hash.getDigestSize()];
        hash.doFinal(nothing, 0);
        byte[] derived = expanded(hash, exporterSecret, LABEL, nothing, nothing.length);
        return expanded(hash, derived, "exporter", nothing, OCTETS);
    }

    /** Computes HKDF-Expand-Label (RFC 8446 7.1). */
    private static byte[] expanded(ExtendedDigest hash, byte[] secret, String label, byte[] context, int octets) {
        byte[] name = ("tls13 " + label).getBytes(StandardCharsets.US_ASCII);
        ByteBuffer info = ByteBuffer.allocate(4 + name.length + context.length);
        info.putShort((short) octets).put((byte) name.length).put(name);
        info.put((byte) context.length).put(context);
        HKDFBytesGenerator generator = new HKDFBytesGenerator(hash);
        generator.init(HKDFParameters.skipExtractParameters(secret, info.array()));
        byte[] output = new byte[octets];
        generator.generateBytes(output, 0, octets);
        return output;
    }

    private static @Nullable Method find() {
        try {
            return ExtendedSSLSession.class.getMethod(METHOD, String.class, byte[].class, int.class);
        } catch (NoSuchMethodException olderPlatform) {
            return null;
        }
    }
}
