package org.trestle.runtime.pki;

import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.jspecify.annotations.Nullable;
import org.trestle.net.ServerIdentity;

/** Builds an identity from a key file, a certificate file and an optional bundle of CA certificates. */
public final class TlsIdentityFileReader {
    private TlsIdentityFileReader() {}

    /**
     * Builds an identity from the certificate that matches the key, at any position in the files, and its issuer chain.
     * Fails if no certificate matches the key or the key is unusable.
     *
     * @param now the current time; if several certificates match, the currently valid one that expires last is used
     */
    public static ServerIdentity read(PkiFile key, PkiFile certificate, @Nullable PkiFile bundle, Instant now)
            throws PkiException {
        PrivateKeyInfo secret = key.key();
        X509CertificateHolder own = ofKey(key, certificate, bundle).stream()
                .max(Comparator.comparing((X509CertificateHolder each) -> each.isValidOn(Date.from(now)))
                        .thenComparing(X509CertificateHolder::getNotAfter))
                .orElseThrow();
        KeyAlgorithm kind = KeyAlgorithm.of(own.getSubjectPublicKeyInfo().getAlgorithm());
        if (kind.support() == KeyAlgorithm.Support.NOBODY) {
            throw new PkiException("the key " + key.name() + " uses " + kind.name()
                    + ", which TLS cannot use here; \"pki csr\" creates a key that every client supports, "
                    + "and a request for its certificate");
        }
        List<X509Certificate> given = new ArrayList<>(certificate.readable());
        if (bundle != null) {
            given.addAll(bundle.readable());
        }
        try {
            CertificateChain chain =
                    CertificateChain.of(new JcaX509CertificateConverter().getCertificate(own), given, now);
            return new ServerIdentity(
                    new JcaPEMKeyConverter().getPrivateKey(secret),
                    chain.certificates(),
                    key.name(),
                    certificate.name(),
                    bundle == null ? null : bundle.name(),
                    chain.incomplete());
        } catch (IOException | CertificateException unusable) {
            throw new PkiException(
                    "Java cannot use the key " + key.name() + " with the certificate " + certificate.name() + ": "
                            + unusable.getMessage(),
                    unusable);
        }
    }

    /** Returns the certificates that match the key. Fails if there are none. */
    public static List<X509CertificateHolder> ofKey(PkiFile key, PkiFile certificate, @Nullable PkiFile bundle)
            throws PkiException {
        PrivateKeyInfo secret = key.key();
        List<X509CertificateHolder> all = new ArrayList<>(certificate.certificates());
        if (bundle != null) {
            all.addAll(bundle.certificates());
        }
        List<X509CertificateHolder> own = all.stream()
                .filter(each -> KeyAlgorithm.matches(secret, each.getSubjectPublicKeyInfo()))
                .toList();
        if (own.isEmpty()) {
            throw new PkiException("the key " + key.name() + " does not belong to the certificate " + certificate.name()
                    + ": use the key with which this certificate was requested");
        }
        return own;
    }
}
