package org.trestle.base.crypto;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A trust manager that delegates to a single check of the peer's chain. Issuers, validity dates and host names are ignored unless
 * that check verifies them. {@link #standard} applies Java's rules instead.
 */
public final class ChainTrustManager extends X509ExtendedTrustManager {
    /** Trusts every peer. It is for probes, and for peers that are authenticated in another way. */
    public static final ChainTrustManager ANY = pinned(certificate -> true);

    /** Verifies a chain, which is not empty and starts with the peer's own certificate. */
    public interface Verifier {
        void verify(List<X509Certificate> chain, boolean isServer) throws CertificateException;
    }

    private final List<X509Certificate> issuers;
    private final Verifier verifier;

    /** @param issuers the CAs that a request for a client certificate names */
    public ChainTrustManager(List<X509Certificate> issuers, Verifier verifier) {
        this.issuers = List.copyOf(issuers);
        this.verifier = verifier;
    }

    /** Trusts exactly the certificates that {@code trusted} accepts. */
    public static ChainTrustManager pinned(Predicate<X509Certificate> trusted) {
        return new ChainTrustManager(List.of(), (chain, isServer) -> {
            if (!trusted.test(chain.get(0))) {
                throw new CertificateException("the certificate is not in the trust bundle");
            }
        });
    }

    /** Returns Java's own trust manager for these CAs, or for the host's trust store if they are null. */
    public static X509ExtendedTrustManager standard(@Nullable Collection<? extends Certificate> roots)
            throws GeneralSecurityException {
        KeyStore store = null;
        if (roots == null) {
            HostTrustStore.install();
        } else {
            store = KeyStore.getInstance("PKCS12");
            try {
                store.load(null, null);
            } catch (IOException nothingIsRead) {
                throw new IllegalStateException(nothingIsRead);
            }
            for (Certificate root : roots) {
                store.setCertificateEntry(Integer.toString(store.size()), root);
            }
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    /** Returns a TLS context for a client that has no certificate. */
    public SSLContext clientContext() throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {this}, null);
        return context;
    }

    private void check(X509Certificate @Nullable [] chain, boolean isServer) throws CertificateException {
        if (chain == null || chain.length == 0) {
            throw new CertificateException("no certificate");
        }
        verifier.verify(List.of(chain), isServer);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, false);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, false);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain, false);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, true);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, true);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain, true);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return issuers.toArray(X509Certificate[]::new);
    }
}
