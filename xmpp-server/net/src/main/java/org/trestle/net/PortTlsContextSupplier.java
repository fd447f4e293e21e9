package org.trestle.net;

import io.netty.handler.ssl.SslContext;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the TLS context of one port. It uses the configured provider, but falls back to the JDK while any key has a
 * type that BoringSSL does not support. The JDK context is created lazily, because it is slow to create and few nodes
 * need it.
 */
public final class PortTlsContextSupplier implements Supplier<SslContext> {
    private final SniKeyManager keys;
    private final ContextFactory factory;
    private final SslContext preferred;
    private volatile @Nullable SslContext jdkFallback;

    /** Creates the context for a provider. */
    @FunctionalInterface
    public interface ContextFactory {
        SslContext context(ServerTls.Provider provider) throws SSLException;
    }

    public PortTlsContextSupplier(SniKeyManager keys, ServerTls.Provider provider, ContextFactory factory)
            throws SSLException {
        this.keys = keys;
        this.factory = factory;
        this.preferred = factory.context(provider);
        if (keys.needsJdkProvider()) {
            this.jdkFallback = factory.context(ServerTls.Provider.JDK);
        }
    }

    /** Returns the context of the configured provider, even while the fallback is in use. */
    public SslContext preferred() {
        return preferred;
    }

    /** Returns the context for a new connection. Two threads may race to create the JDK context, which is harmless. */
    @Override
    public SslContext get() {
        if (!keys.needsJdkProvider()) {
            return preferred;
        }
        SslContext created = jdkFallback;
        if (created == null) {
            try {
                created = factory.context(ServerTls.Provider.JDK);
            } catch (SSLException unusable) {
                throw new IllegalStateException(
                        "cannot initialize the JDK's TLS provider: " + unusable.getMessage(), unusable);
            }
            jdkFallback = created;
        }
        return created;
    }
}
