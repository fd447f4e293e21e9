package org.trestle.runtime.pki;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.net.ServerIdentity;

/**
 * The certificate chain that a server sends: its own certificate followed by each issuer (RFC 8446 section 4.4.2). The
 * root is omitted because clients have it.
 *
 * @param certificates the chain, starting with the server's certificate
 * @param incomplete whether the issuer of the last certificate was not supplied, not even as a root
 */
public record CertificateChain(List<X509Certificate> certificates, boolean incomplete) {

    /** Builds the chain of {@code leaf} from the given certificates, which may be in any order. */
    static CertificateChain of(X509Certificate leaf, Collection<X509Certificate> given, Instant now) {
        List<X509Certificate> chain = new ArrayList<>(List.of(leaf));
        X509Certificate last = leaf;
        X509Certificate issuer = issuer(last, given, now);
        while (issuer != null && !isRoot(issuer) && chain.stream().noneMatch(issuer::equals)) {
            chain.add(issuer);
            last = issuer;
            issuer = issuer(last, given, now);
        }
        return new CertificateChain(chain, issuer == null && !isRoot(last));
    }

    /**
     * Returns the name of an issuer that is neither in the identity's files nor in this host's trust store, or null if
     * there is none.
     */
    static @Nullable String missingIssuer(ServerIdentity identity, Instant now) {
        X509Certificate last = identity.chain().get(identity.chain().size() - 1);
        return identity.open() && issuer(last, systemTrustAnchors(), now) == null
                ? last.getIssuerX500Principal().getName()
                : null;
    }

    public static boolean isRoot(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
    }

    /**
     * Returns the certificate in {@code given} that signed {@code certificate}, or null. If there are several, returns
     * the first that is currently valid, or else the first.
     */
    private static @Nullable X509Certificate issuer(
            X509Certificate certificate, Collection<X509Certificate> given, Instant now) {
        return given.stream()
                .filter(each -> each.getSubjectX500Principal().equals(certificate.getIssuerX500Principal()))
                .filter(each -> hasSigned(each, certificate))
                .min(Comparator.comparing(each -> !isValid(each, now)))
                .orElse(null);
    }

    private static boolean hasSigned(X509Certificate issuer, X509Certificate certificate) {
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException exception) {
            return false;
        }
    }

    public static boolean isValid(X509Certificate certificate, Instant now) {
        return !now.isBefore(certificate.getNotBefore().toInstant())
                && !now.isAfter(certificate.getNotAfter().toInstant());
    }

    /** Returns the CAs that this host trusts, including any private CA that is installed on it. */
    private static List<X509Certificate> systemTrustAnchors() {
        try {
            return List.of(ChainTrustManager.standard(null).getAcceptedIssuers());
        } catch (GeneralSecurityException failure) {
            return List.of();
        }
    }
}
