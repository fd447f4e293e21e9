package org.trestle.net;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslCachingX509KeyManagerFactory;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509ExtendedKeyManager;

/** How TLS is spoken on ports of this node (RFC 7590): 1.2 and 1.3 only. */
public final class ServerTls {
    /**
     * Those with a key exchange of its own for each connection (RFC 7525 4.2): whoever gets the server's key later cannot read
     * what was recorded before.
     */
    private static final List<String> CIPHERS = List.of(
            "TLS_AES_128_GCM_SHA256",
            "TLS_AES_256_GCM_SHA384",
            "TLS_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
            "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
            "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
            "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA");

    private ServerTls() {}

    /** Who does the work. */
    public enum Provider {
        /**
         * The JDK where it gives out key material ({@code tls-exporter}, from 25 on); else BoringSSL where it loads, because its
         * handshakes cost half; else the JDK.
         */
        AUTO,
        /** BoringSSL; it is an error when its library does not load. */
        OPENSSL,
        /** The JDK's own engine. */
        JDK;

        /** In words for the log. */
        public String words() throws SSLException {
            return chosen() == SslProvider.JDK ? "the JDK's TLS" : OpenSsl.versionString();
        }

        /** What does the work on this machine. */
        public SslProvider chosen() throws SSLException {
            if (this == OPENSSL && !OpenSsl.isAvailable()) {
                throw new SSLException(
                        "the library of BoringSSL does not load on this machine", OpenSsl.unavailabilityCause());
            }
            boolean wanted = this == OPENSSL || (this == AUTO && !TlsExporter.available());
            return wanted && OpenSsl.isAvailable() ? SslProvider.OPENSSL_REFCNT : SslProvider.JDK;
        }
    }

    /** For peers that negotiate no application protocol. */
    public static SslContext context(X509ExtendedKeyManager keys, Provider provider) throws SSLException {
        return builder(keys, provider).build();
    }

    /**
     * For peers that must want one of these application protocols if they negotiate any (RFC 7301).
     *
     * @param keys chooses the certificate for each handshake
     * @param authorities whose certificates clients may log in with; they are asked for one unless this is empty, and need
     *     not have any
     */
    public static SslContext context(
            X509ExtendedKeyManager keys, List<X509Certificate> authorities, Provider provider, String... protocols)
            throws SSLException {
        SslContextBuilder builder = builder(keys, provider)
                .applicationProtocolConfig(new ApplicationProtocolConfig(
                        Protocol.ALPN,
                        provider.chosen() == SslProvider.JDK
                                ? SelectorFailureBehavior.FATAL_ALERT
                                : SelectorFailureBehavior.NO_ADVERTISE,
                        SelectedListenerFailureBehavior.ACCEPT,
                        protocols));
        if (!authorities.isEmpty()) {
            builder.clientAuth(ClientAuth.OPTIONAL).trustManager(new AskedForOnly(authorities));
        }
        return builder.build();
    }

    private static SslContextBuilder builder(X509ExtendedKeyManager keys, Provider provider) throws SSLException {
        SslProvider chosen = provider.chosen();
        SslContextBuilder builder = chosen == SslProvider.JDK
                ? SslContextBuilder.forServer(keys)
                // Without the cache each handshake reads the key and the chain anew; names of keys are never used
                // again.
                : SslContextBuilder.forServer(new OpenSslCachingX509KeyManagerFactory(new OneKeyManager(keys)));
        return builder.sslProvider(chosen)
                .trustManager(new AskedForOnly(List.of())) // or all authorities of the machine are read, for nothing
                .protocols("TLSv1.3", "TLSv1.2")
                .ciphers(CIPHERS, SupportedCipherSuiteFilter.INSTANCE);
    }
}
