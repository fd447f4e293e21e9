package org.trestle.net;

import io.netty.handler.ssl.ReferenceCountedOpenSslContext;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.internal.tcnative.KeyLogCallback;
import io.netty.internal.tcnative.SSLContext;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Map;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;

/**
 * Captures the TLS exporter secrets of BoringSSL connections. BoringSSL's Java binding has no API for exporting keying
 * material, but it passes the secrets to a key log callback. This class keeps each secret in memory until {@link #take}
 * retrieves it after the handshake. Thread-safe.
 */
public final class ExporterSecrets implements KeyLogCallback {
    private static final ExporterSecrets ALL = new ExporterSecrets();

    private static final @Nullable Field CONTEXT = context();

    private static final String LABEL = "EXPORTER_SECRET ";

    /**
     * The maximum number of stored secrets. A limit is needed because nothing removes the secret of a failed handshake.
     * It is far above the number of concurrent handshakes.
     */
    private static final int MAX_SECRETS = 4096;

    /** The captured exporter secrets. The key is the native pointer of the BoringSSL connection. */
    private final Map<Long, byte[]> secrets = BoundedMap.fifo(MAX_SECRETS);

    private ExporterSecrets() {}

    /** Captures the secrets of this context's connections for {@link #take}, if the context uses BoringSSL. */
    public static SslContext capture(SslContext context) {
        if (CONTEXT != null && context instanceof ReferenceCountedOpenSslContext) {
            try {
                SSLContext.setKeyLogCallback(CONTEXT.getLong(context), ALL);
            } catch (IllegalAccessException impossible) {
                throw new IllegalStateException(impossible);
            }
        }
        return context;
    }

    /**
     * Finds, by reflection, the field in which netty keeps the native address of the Java binding's TLS context.
     * Returns null if this netty version has no such field. Netty's public API exposes only the address of the
     * underlying BoringSSL context, and passing that to the binding would crash the JVM.
     */
    private static @Nullable Field context() {
        try {
            Field field = ReferenceCountedOpenSslContext.class.getDeclaredField("ctx");
            field.setAccessible(true);
            return field.getType() == long.class ? field : null;
        } catch (NoSuchFieldException otherVersion) {
            return null;
        }
    }

    /**
     * Removes and returns the secret of a connection whose handshake has just completed, or returns null if there is
     * none.
     */
    public static byte @Nullable [] take(SSLEngine engine) {
        return engine instanceof ReferenceCountedOpenSslEngine boring ? ALL.take(boring.sslPointer()) : null;
    }

    private byte @Nullable [] take(long connection) {
        synchronized (secrets) {
            return secrets.remove(connection);
        }
    }

    /**
     * Stores the exporter secret from a line of the key log. A key log line consists of a label, the client random and
     * the secret; the last two are hexadecimal.
     */
    @Override
    public void handle(long connection, byte[] line) {
        if (line.length > LABEL.length() && line[0] == LABEL.charAt(0)) {
            String text = new String(line, StandardCharsets.US_ASCII).strip();
            if (text.startsWith(LABEL)) {
                byte[] secret = HexFormat.of().parseHex(text.substring(text.lastIndexOf(' ') + 1));
                synchronized (secrets) {
                    secrets.put(connection, secret);
                }
            }
        }
    }
}
