package org.trestle.runtime.pki;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequestBuilder;
import org.trestle.base.crypto.Digests;

/** Creates and verifies keys, certificate signing requests and certificates (RFC 5280, RFC 2986). */
public final class Certificates {
    private static final Duration SELF_SIGNED_VALIDITY = Duration.ofDays(825);
    private static final Duration MAX_CLOCK_SKEW = Duration.ofHours(1);
    private static final int SERIAL_BITS = 127;
    private static final ASN1ObjectIdentifier ACME_IDENTIFIER = new ASN1ObjectIdentifier("1.3.6.1.5.5.7.1.31");

    private Certificates() {}

    /** A key with its certificate. */
    public record KeyAndCertificate(PrivateKey key, X509Certificate certificate) {}

    /** A key with the request for its certificate. */
    public record KeyAndRequest(PrivateKey key, PKCS10CertificationRequest request) {}

    public static KeyAndCertificate selfSigned(CertificateSubject subject, Instant now, SecureRandom random) {
        return selfSigned(subject, List.of(), now, random);
    }

    /**
     * Creates the certificate for an ACME tls-alpn-01 challenge (RFC 8737 section 3). {@code digest} is the digest of
     * the key authorization.
     */
    public static KeyAndCertificate acmeChallenge(String name, byte[] digest, Instant now, SecureRandom random) {
        try {
            return selfSigned(
                    CertificateSubject.of(List.of(name)),
                    List.of(Extension.create(ACME_IDENTIFIER, true, new DEROctetString(digest))),
                    now,
                    random);
        } catch (IOException inMemory) {
            throw new IllegalStateException(inMemory);
        }
    }

    private static KeyAndCertificate selfSigned(
            CertificateSubject subject, List<Extension> more, Instant now, SecureRandom random) {
        try {
            KeyPair pair = generate(random);
            X509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                            subject.name(),
                            new BigInteger(SERIAL_BITS, random),
                            Date.from(now.minus(MAX_CLOCK_SKEW)),
                            Date.from(now.plus(SELF_SIGNED_VALIDITY)),
                            subject.name(),
                            pair.getPublic())
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                    .addExtension(Extension.subjectAlternativeName, false, subject.alternatives());
            for (Extension each : more) {
                builder.addExtension(each);
            }
            X509Certificate certificate =
                    new JcaX509CertificateConverter().getCertificate(builder.build(signer(pair.getPrivate())));
            return new KeyAndCertificate(pair.getPrivate(), certificate);
        } catch (GeneralSecurityException | IOException | OperatorCreationException impossible) {
            throw new IllegalStateException("this Java runtime cannot create a certificate", impossible);
        }
    }

    public static KeyAndRequest request(CertificateSubject subject, SecureRandom random) {
        try {
            KeyPair pair = generate(random);
            ExtensionsGenerator extensions = new ExtensionsGenerator();
            extensions.addExtension(Extension.subjectAlternativeName, false, subject.alternatives());
            return new KeyAndRequest(
                    pair.getPrivate(),
                    new JcaPKCS10CertificationRequestBuilder(subject.name(), pair.getPublic())
                            .addAttribute(PKCSObjectIdentifiers.pkcs_9_at_extensionRequest, extensions.generate())
                            .build(signer(pair.getPrivate())));
        } catch (GeneralSecurityException | IOException | OperatorCreationException impossible) {
            throw new IllegalStateException(
                    "this Java runtime cannot create a certificate signing request", impossible);
        }
    }

    /** Generates a P-256 key pair, which every client supports. */
    public static KeyPair generate(SecureRandom random) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"), random);
        return generator.generateKeyPair();
    }

    private static ContentSigner signer(PrivateKey key) throws OperatorCreationException {
        return new JcaContentSignerBuilder("SHA256withECDSA").build(key);
    }

    /**
     * Verifies that {@code certificate} chains through {@code others} to one of {@code roots}. The exception states
     * what is missing.
     */
    public static void verify(X509Certificate certificate, List<X509Certificate> others, List<X509Certificate> roots)
            throws PkiException {
        try {
            X509CertSelector target = new X509CertSelector();
            target.setCertificate(certificate);
            Set<TrustAnchor> anchors = new LinkedHashSet<>();
            roots.forEach(root -> anchors.add(new TrustAnchor(root, null)));
            PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, target);
            parameters.setRevocationEnabled(false);
            List<X509Certificate> all = new ArrayList<>(others);
            all.add(certificate);
            parameters.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(all)));
            certificate.checkValidity();
            if (!roots.contains(certificate)) {
                CertPathBuilder.getInstance("PKIX").build(parameters);
            }
        } catch (CertificateException failure) {
            throw new PkiException(
                    "the certificate is valid from "
                            + certificate.getNotBefore().toInstant() + " to "
                            + certificate.getNotAfter().toInstant() + ", not now",
                    failure);
        } catch (GeneralSecurityException noPath) {
            throw new PkiException(
                    "the certificate does not chain to a root of the bundle: its issuer is "
                            + certificate.getIssuerX500Principal().getName(),
                    noPath);
        }
    }

    /** Returns the certificates in a PEM or DER file, which must contain at least one. */
    public static List<X509Certificate> read(String name, byte[] content) throws PkiException {
        List<X509Certificate> found = new ArrayList<>();
        for (Object object : PkiReader.read(name, content)) {
            if (object instanceof X509CertificateHolder holder) {
                try {
                    found.add(new JcaX509CertificateConverter().getCertificate(holder));
                } catch (GeneralSecurityException damaged) {
                    throw new PkiException(name + " contains a damaged certificate", damaged);
                }
            }
        }
        if (found.isEmpty()) {
            throw new PkiException(name + " contains no certificate");
        }
        return found;
    }

    /** Returns the SHA-256 fingerprint as colon-separated pairs of hexadecimal digits. */
    public static String fingerprint(X509Certificate certificate) {
        try {
            byte[] digest = Digests.sha256().digest(certificate.getEncoded());
            return HexFormat.ofDelimiter(":").withUpperCase().formatHex(digest);
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
