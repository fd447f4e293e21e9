package org.trestle.runtime.pki;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.net.ServerIdentity;

/**
 * The certificate chain that a server sends: its own certificate followed by each issuer (RFC 8446 section 4.4.2). The
 * root is omitted because clients have it.
 *
 * @param certificates the chain, starting with the server's certificate
 * @param incomplete whether no root was supplied that has signed one of the certificates
 */
public record CertificateChain(List<X509Certificate> certificates, boolean incomplete) {

    /**
     * Builds the chain of {@code leaf} from the given certificates, which may be in any order. Like clients, it does without
     * an expired certificate if valid ones lead to a trusted root, as in a bundle with an old cross-certificate.
     */
    static CertificateChain of(X509Certificate leaf, Collection<X509Certificate> given, Instant now) {
        List<X509Certificate> chain = extend(List.of(leaf), given, now);
        if (chain.stream().skip(1).anyMatch(each -> !isValid(each, now))) {
            List<X509Certificate> valid = valid(given, now);
            List<X509Certificate> roots = new ArrayList<>(systemTrustAnchors(now));
            valid.stream().filter(CertificateChain::isRoot).forEach(roots::add);
            List<X509Certificate> path = new ArrayList<>(List.of(leaf));
            if (findPath(path, new ArrayList<>(valid), roots, now)) {
                // Valid cross-certificates stay, because older clients may need them.
                chain = extend(path, valid, now);
            }
        }
        List<X509Certificate> roots =
                given.stream().filter(CertificateChain::isRoot).toList();
        return new CertificateChain(
                chain, chain.stream().noneMatch(each -> isRoot(each) || issuer(each, roots, now) != null));
    }

    /** Returns the chain with the issuers of its last certificate, up to but excluding a root. */
    private static List<X509Certificate> extend(
            List<X509Certificate> start, Collection<X509Certificate> given, Instant now) {
        List<X509Certificate> chain = new ArrayList<>(start);
        X509Certificate issuer = issuer(chain.getLast(), given, now);
        while (issuer != null && !isRoot(issuer) && !leadsBack(issuer, chain)) {
            chain.add(issuer);
            issuer = issuer(issuer, given, now);
        }
        return chain;
    }

    /** Returns whether a certificate adds no new issuer to the chain, as when two roots have signed each other. */
    private static boolean leadsBack(X509Certificate certificate, List<X509Certificate> chain) {
        return chain.contains(certificate)
                || chain.stream()
                        .anyMatch(each -> each.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())
                                && hasSigned(each, certificate));
    }

    /**
     * Appends issuers to {@code path} until a root has signed its last certificate, and returns whether that is possible. Each
     * certificate is removed from {@code untried} when it is tried, so the search ends even if CAs have signed each other.
     */
    private static boolean findPath(
            List<X509Certificate> path, List<X509Certificate> untried, List<X509Certificate> roots, Instant now) {
        X509Certificate last = path.getLast();
        if (issuer(last, roots, now) != null) {
            return true;
        }
        for (X509Certificate next = issuer(last, untried, now); next != null; next = issuer(last, untried, now)) {
            untried.remove(next);
            path.add(next);
            if (findPath(path, untried, roots, now)) {
                return true;
            }
            path.removeLast();
        }
        return false;
    }

    /**
     * Returns the issuers that a client checks if it trusts the same roots as this host. It ignores those that follow the
     * first certificate that such a root has signed.
     */
    static List<X509Certificate> neededIssuers(ServerIdentity identity, Instant now) {
        List<X509Certificate> chain = identity.chain();
        int trusted = firstTrusted(chain, now);
        return chain.subList(1, trusted < 0 ? chain.size() : trusted + 1);
    }

    /**
     * Returns the name of an issuer that is neither in the identity's files nor in this host's trust store, or null if
     * there is none.
     */
    static @Nullable String missingIssuer(ServerIdentity identity, Instant now) {
        X509Certificate last = identity.chain().getLast();
        return identity.open() && firstTrusted(identity.chain(), now) < 0
                ? last.getIssuerX500Principal().getName()
                : null;
    }

    /** Returns the index of the first certificate that a root of this host has signed, or -1. */
    private static int firstTrusted(List<X509Certificate> chain, Instant now) {
        List<X509Certificate> roots = systemTrustAnchors(now);
        return IntStream.range(0, chain.size())
                .filter(index -> issuer(chain.get(index), roots, now) != null)
                .findFirst()
                .orElse(-1);
    }

    private static List<X509Certificate> valid(Collection<X509Certificate> certificates, Instant now) {
        return certificates.stream().filter(each -> isValid(each, now)).toList();
    }

    public static boolean isRoot(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
    }

    /**
     * Returns the certificate in {@code given} that signed {@code certificate}, or null. If there are several, a valid one
     * is preferred, and then a cross-certificate to a root with the same key, because clients may trust only its older issuer.
     */
    private static @Nullable X509Certificate issuer(
            X509Certificate certificate, Collection<X509Certificate> given, Instant now) {
        return given.stream()
                .filter(each -> each.getSubjectX500Principal().equals(certificate.getIssuerX500Principal()))
                .filter(each -> hasSigned(each, certificate))
                .min(Comparator.comparing((X509Certificate each) -> !isValid(each, now))
                        .thenComparing(CertificateChain::isRoot))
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

    /** Returns the valid CAs that this host trusts, including any private CA that is installed on it. */
    private static List<X509Certificate> systemTrustAnchors(Instant now) {
        try {
            return valid(List.of(ChainTrustManager.standard(null).getAcceptedIssuers()), now);
        } catch (GeneralSecurityException failure) {
            return List.of();
        }
    }
}
