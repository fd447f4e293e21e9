package org.trestle.net;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslCachingX509KeyManagerFactory;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import org.trestle.base.crypto.ChainTrustManager;

/** The TLS configuration of this node's ports (RFC 7590). Only TLS 1.2 and 1.3 are enabled. */
public final class ServerTls {
    /**
     * Only cipher suites with forward secrecy are enabled (RFC 7525 4.2), so a leaked server key cannot decrypt
     * recorded traffic.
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

    /** The TLS implementation. */
    public enum Provider {
        /** Uses BoringSSL, whose handshakes cost half as much as the JDK's, or the JDK if its library does not load. */
        AUTO,
        /** Uses BoringSSL, and fails if its library does not load. */
        OPENSSL,
        /** The JDK's own engine. */
        JDK;

        /** Returns a description for the log. */
        public String description() throws SSLException {
            return chosen() == SslProvider.JDK ? "the JDK's TLS" : OpenSsl.versionString();
        }

        /** Returns the provider that is used on this host. */
        public SslProvider chosen() throws SSLException {
            if (this == OPENSSL && !OpenSsl.isAvailable()) {
                throw new SSLException(
                        "the BoringSSL library cannot be loaded on this host", OpenSsl.unavailabilityCause());
            }
            return this != JDK && OpenSsl.isAvailable() ? SslProvider.OPENSSL_REFCNT : SslProvider.JDK;
        }
    }

    /** Creates a context without ALPN. */
    public static SslContext context(X509ExtendedKeyManager keys, Provider provider) throws SSLException {
        return builder(keys, provider).build();
    }

    /**
     * Creates a context for peers that must offer one of these protocols if they use ALPN (RFC 7301).
     *
     * @param keys selects the certificate for each handshake
     * @param authorities the CAs for client certificates; unless this is empty, clients are asked for an optional
     *     certificate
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
            builder.clientAuth(ClientAuth.OPTIONAL).trustManager(deferredToSasl(authorities));
        }
        return builder.build();
    }

    /**
     * Creates a context of the JDK's engine that requests no client certificate. It avoids netty's builder, whose self-test of that
     * engine loads 400 classes of BouncyCastle.
     */
    public static SslContext jdkContext(X509ExtendedKeyManager keys, String protocol) throws SSLException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[] {keys}, new TrustManager[0], null);
            return new JdkSslContext(
                    context,
                    false,
                    CIPHERS,
                    SupportedCipherSuiteFilter.INSTANCE,
                    new ApplicationProtocolConfig(
                            Protocol.ALPN,
                            SelectorFailureBehavior.FATAL_ALERT,
                            SelectedListenerFailureBehavior.ACCEPT,
                            protocol),
                    ClientAuth.NONE,
                    new String[] {"TLSv1.3", "TLSv1.2"},
                    false);
        } catch (GeneralSecurityException unusable) {
            throw new SSLException("this Java runtime does not support TLS: " + unusable.getMessage(), unusable);
        }
    }

    /**
     * Creates a context that requests a client certificate from any CA and accepts whatever it gets. The caller validates
     * the certificate after the handshake.
     */
    public static SslContext acceptingAnyClient(X509ExtendedKeyManager keys, Provider provider, String protocol)
            throws SSLException {
        return builder(keys, provider)
                .applicationProtocolConfig(optionalAlpn(protocol))
                .clientAuth(ClientAuth.OPTIONAL)
                .build();
    }

    /**
     * Creates a client context that presents the identity and accepts any server certificate. The caller must validate the
     * certificate before it sends anything confidential.
     */
    public static SslContext acceptingAnyServer(ServerIdentity identity, Provider provider, String protocol)
            throws SSLException {
        return SslContextBuilder.forClient()
                .sslProvider(provider.chosen() == SslProvider.JDK ? SslProvider.JDK : SslProvider.OPENSSL)
                .keyManager(identity.key(), identity.chain())
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm(null)
                .applicationProtocolConfig(optionalAlpn(protocol))
                .protocols("TLSv1.3", "TLSv1.2")
                .ciphers(CIPHERS, SupportedCipherSuiteFilter.INSTANCE)
                .build();
    }

    private static ApplicationProtocolConfig optionalAlpn(String protocol) {
        return new ApplicationProtocolConfig(
                Protocol.ALPN, SelectorFailureBehavior.NO_ADVERTISE, SelectedListenerFailureBehavior.ACCEPT, protocol);
    }

    private static SslContextBuilder builder(X509ExtendedKeyManager keys, Provider provider) throws SSLException {
        SslProvider chosen = provider.chosen();
        SslContextBuilder builder = chosen == SslProvider.JDK
                ? SslContextBuilder.forServer(keys)
                // The caching factory avoids parsing the key and the certificate chain in every handshake. Its entries
                // cannot become stale, because a replaced certificate gets a new key manager alias.
                : SslContextBuilder.forServer(
                        new OpenSslCachingX509KeyManagerFactory(new SingleKeyManagerFactory(keys)));
        return builder.sslProvider(chosen)
                .trustManager(deferredToSasl(
                        List.of())) // An explicit trust manager avoids needlessly loading the system's CAs.
                .protocols("TLSv1.3", "TLSv1.2")
                .ciphers(CIPHERS, SupportedCipherSuiteFilter.INSTANCE);
    }

    /**
     * Accepts any client certificate during the TLS handshake; SASL validates the certificate later. A
     * client with an untrusted certificate can therefore still log in with its password. The certificate request still
     * lists the configured CAs, and TLS still proves that the client has the private key.
     */
    private static ChainTrustManager deferredToSasl(List<X509Certificate> authorities) {
        return new ChainTrustManager(authorities, (chain, isServer) -> {
            if (isServer) {
                throw new CertificateException("this trust manager checks only client certificates");
            }
        });
    }
}
