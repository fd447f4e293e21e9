package org.trestle.cluster.transport;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Predicate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A trust manager that delegates to a single check. Issuers and validity dates are ignored unless that check verifies
 * them.
 */
public final class PinnedTrustManager extends X509ExtendedTrustManager {

    /** Verifies the peer's certificate chain. */
    interface ChainVerifier {
        void verify(List<X509Certificate> chain) throws CertificateException;
    }

    private final ChainVerifier verifier;

    PinnedTrustManager(ChainVerifier verifier) {
        this.verifier = verifier;
    }

    /** Trusts exactly the certificates that {@code trusted} accepts. */
    public static PinnedTrustManager of(Predicate<X509Certificate> trusted) {
        return new PinnedTrustManager(chain -> {
            if (!trusted.test(chain.get(0))) {
                throw new CertificateException("the certificate is not in the trust bundle");
            }
        });
    }

    private void check(X509Certificate @Nullable [] chain) throws CertificateException {
        if (chain == null || chain.length == 0) {
            throw new CertificateException("no certificate");
        }
        verifier.verify(List.of(chain));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
