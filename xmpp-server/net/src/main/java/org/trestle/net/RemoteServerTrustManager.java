package org.trestle.net;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.ChainTrustManager;

/**
 * Verifies the certificates of servers that this node connects to. It applies Java's rules, and explains failures to
 * the operator.
 */
public final class RemoteServerTrustManager extends X509ExtendedTrustManager {
    private static final int DNS_NAME = 2;
    private static final int ADDRESS = 7;

    private final X509ExtendedTrustManager delegate;
    private final String remedy;

    private RemoteServerTrustManager(X509ExtendedTrustManager delegate, String remedy) {
        this.delegate = delegate;
        this.remedy = remedy;
    }

    /**
     * Creates a client TLS context that trusts the given certificates.
     *
     * @param pem the certificates to trust, or null for the system's trust store
     * @param remedy tells the operator how to make a server trusted
     */
    public static SSLContext context(@Nullable String pem, String remedy) throws IOException {
        return context(pem, List.of(), remedy);
    }

    /** Like {@link #context(String, String)}, and trusts the system's trust store too. */
    public static SSLContext contextWithFurtherRoots(String pem, String remedy) throws IOException {
        try {
            return context(pem, List.of(ChainTrustManager.standard(null).getAcceptedIssuers()), remedy);
        } catch (GeneralSecurityException unusable) {
            throw new IOException(unusable.getMessage(), unusable);
        }
    }

    private static SSLContext context(@Nullable String pem, List<Certificate> further, String remedy)
            throws IOException {
        try {
            List<Certificate> roots = null;
            if (pem != null) {
                roots = new ArrayList<>(further);
                roots.addAll(certificates(pem));
            }
            X509ExtendedTrustManager delegate = ChainTrustManager.standard(roots);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {new RemoteServerTrustManager(delegate, remedy)}, null);
            return context;
        } catch (GeneralSecurityException unusable) {
            throw new IOException(unusable.getMessage(), unusable);
        }
    }

    public static Collection<? extends Certificate> certificates(String pem) throws CertificateException {
        return CertificateFactory.getInstance("X.509")
                .generateCertificates(new ByteArrayInputStream(pem.getBytes(StandardCharsets.UTF_8)));
    }

    /**
     * Returns the operator-facing explanation if {@code failed} was caused by this trust manager rejecting a server's
     * certificate. Returns null for any other failure.
     */
    public static @Nullable String explanation(Throwable failed) {
        for (Throwable cause = failed; cause != null; cause = cause.getCause()) {
            if (cause instanceof Refused) {
                return cause.getMessage();
            }
        }
        return null;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind, Socket socket) throws CertificateException {
        try {
            delegate.checkServerTrusted(chain, kind, socket);
        } catch (CertificateException refused) {
            throw explained(chain, kind, refused);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind, SSLEngine engine) throws CertificateException {
        try {
            delegate.checkServerTrusted(chain, kind, engine);
        } catch (CertificateException refused) {
            throw explained(chain, kind, refused);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind) throws CertificateException {
        delegate.checkServerTrusted(chain, kind);
    }

    private Refused explained(X509Certificate[] chain, String kind, CertificateException refused) {
        try {
            delegate.checkServerTrusted(chain, kind); // Check again without the host name, to isolate the cause.
        } catch (CertificateException untrusted) {
            return explainedChain(chain, refused);
        }
        return new Refused(
                "its certificate is for " + names(chain[0])
                        + ": connect to the server by that name, or give it a certificate for the configured name",
                refused);
    }

    /** The dates matter only in a chain that is refused, because a trusted one may end with an expired cross-certificate. */
    private Refused explainedChain(X509Certificate[] chain, CertificateException refused) {
        Instant now = Instant.now();
        for (X509Certificate each : chain) {
            String subject = each.equals(chain[0]) ? "its certificate" : "the certificate of its CA " + name(each);
            Instant from = each.getNotBefore().toInstant();
            Instant until = each.getNotAfter().toInstant();
            if (now.isAfter(until)) {
                return new Refused(subject + " expired at " + until + ": renew it on that server", refused);
            }
            if (now.isBefore(from)) {
                return new Refused(
                        subject + " is not valid before " + from + ": check the clocks of both hosts", refused);
            }
        }
        String issuer = chain[chain.length - 1].getIssuerX500Principal().getName();
        return new Refused("its certificate is from " + issuer + ", which is not trusted here: " + remedy, refused);
    }

    private static String name(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().getName();
    }

    private static String names(X509Certificate certificate) {
        try {
            Collection<List<?>> all = certificate.getSubjectAlternativeNames();
            String names = all == null
                    ? ""
                    : all.stream()
                            .filter(each ->
                                    each.get(0).equals(DNS_NAME) || each.get(0).equals(ADDRESS))
                            .map(each -> String.valueOf(each.get(1)))
                            .collect(Collectors.joining(", "));
            return names.isEmpty() ? name(certificate) : names;
        } catch (CertificateParsingException unreadable) {
            return name(certificate);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind, Socket socket) throws CertificateException {
        delegate.checkClientTrusted(chain, kind, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind, SSLEngine engine) throws CertificateException {
        delegate.checkClientTrusted(chain, kind, engine);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind) throws CertificateException {
        delegate.checkClientTrusted(chain, kind);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return delegate.getAcceptedIssuers();
    }

    private static final class Refused extends CertificateException {
        private static final long serialVersionUID = 1;

        Refused(String explanation, CertificateException cause) {
            super(explanation, cause);
        }
    }
}
