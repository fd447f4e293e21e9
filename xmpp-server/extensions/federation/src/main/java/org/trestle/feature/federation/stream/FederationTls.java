package org.trestle.feature.federation.stream;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.net.PortTlsContextSupplier;
import org.trestle.net.ServerIdentity;
import org.trestle.net.ServerTls;
import org.trestle.net.SniKeyManager;
import org.trestle.net.SubjectAltNames;

/**
 * The TLS contexts of server-to-server connections. The handshake accepts any certificate, and
 * {@link PeerCertificateVerifier} checks it afterwards. Java's own checks are not used, because they would reject
 * certificates without the {@code clientAuth} purpose, and peers that authenticate by dialback instead. Thread-safe.
 */
public final class FederationTls {
    /** The ALPN protocol name for servers (XEP-0368). */
    public static final String ALPN = "xmpp-server";

    private static final int DEFAULT_PORT = 5269;

    /**
     * The cache of client TLS contexts, one per certificate, is cleared when it exceeds this size. This frees the
     * contexts of certificates that have been replaced.
     */
    private static final int MAX_CLIENT_CONTEXTS = 256;

    private final SniKeyManager keys;
    private final ServerTls.Provider provider;
    private final Map<ServerIdentity, SslContext> clients = new ConcurrentHashMap<>();
    private volatile @Nullable PortTlsContextSupplier server;

    /** Creates no context yet, so that federation costs nothing while it is off. */
    public FederationTls(SniKeyManager keys, ServerTls.Provider provider) {
        this.keys = keys;
        this.provider = provider;
    }

    /** Returns the context for accepted connections. */
    public SslContext serverContext() {
        PortTlsContextSupplier current = server;
        if (current == null) {
            try {
                current = new PortTlsContextSupplier(
                        keys, provider, chosen -> ServerTls.acceptingAnyClient(keys, chosen, ALPN));
            } catch (SSLException unusable) {
                throw new IllegalStateException("cannot initialize TLS: " + unusable.getMessage(), unusable);
            }
            server = current;
        }
        return current.get();
    }

    /** Returns the handler for an accepted connection. {@code domain} selects the certificate if there is no SNI name. */
    public SslHandler accept(@Nullable String domain) {
        return domain == null
                ? serverContext().newHandler(ByteBufAllocator.DEFAULT)
                : serverContext().newHandler(ByteBufAllocator.DEFAULT, domain, DEFAULT_PORT);
    }

    /** Returns the handler for an outbound connection. It sends the remote XMPP domain as the SNI name (XEP-0368 3). */
    public SslHandler connect(DomainPair pair) {
        if (clients.size() > MAX_CLIENT_CONTEXTS) {
            clients.clear();
        }
        SslContext context = clients.computeIfAbsent(keys.forHost(pair.local()), identity -> {
            try {
                return ServerTls.acceptingAnyServer(
                        identity, keys.needsJdkProvider() ? ServerTls.Provider.JDK : provider, ALPN);
            } catch (SSLException unusable) {
                throw new IllegalStateException("cannot initialize TLS: " + unusable.getMessage(), unusable);
            }
        });
        return context.newHandler(ByteBufAllocator.DEFAULT, SubjectAltNames.ascii(pair.remote()), DEFAULT_PORT);
    }

    /** Returns the certificate chain that this server presents for a local domain. */
    public List<X509Certificate> chain(String domain) {
        return keys.forHost(domain).chain();
    }
}
