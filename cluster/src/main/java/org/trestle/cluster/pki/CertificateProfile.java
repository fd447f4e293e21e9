package org.trestle.cluster.pki;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.CertIOException;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.ClockSkewDetector;
import org.trestle.cluster.transport.NodeIdSubjectAltName;

/**
 * The profile of the cluster's certificates (RFC 5280): P-256 keys, the node ID as a URI, and both TLS server and
 * client authentication.
 */
final class CertificateProfile {
    static final Duration CA_VALIDITY = Duration.ofDays(20 * 365);
    static final Duration NODE_VALIDITY = Duration.ofDays(10 * 365);
    /** Certificates are backdated by this much to tolerate clock skew between nodes. */
    static final Duration CLOCK_SKEW = ClockSkewDetector.BACKDATING;

    private static final int URI_NAME = GeneralName.uniformResourceIdentifier;
    private static final SecureRandom RANDOM = new SecureRandom();

    private CertificateProfile() {}

    static KeyPair keyPair() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"), RANDOM);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException("this Java runtime lacks P-256", impossible);
        }
    }

    static ContentSigner signer(PrivateKey key) {
        try {
            return new JcaContentSignerBuilder("SHA256withECDSA").build(key);
        } catch (OperatorCreationException impossible) {
            throw new IllegalStateException("this Java runtime lacks ECDSA", impossible);
        }
    }

    /** Returns a CA certificate for {@code key}. The issuer is the CA itself, or its predecessor. */
    static X509Certificate caCertificate(
            X500Principal issuer,
            PrivateKey issuerKey,
            X500Principal subject,
            PublicKey key,
            Instant notBefore,
            Instant now) {
        X509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                issuer, serial(), Date.from(notBefore), Date.from(now.plus(CA_VALIDITY)), subject, key);
        try {
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(0));
            builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
            builder.addExtension(
                    Extension.subjectKeyIdentifier, false, extensions().createSubjectKeyIdentifier(key));
        } catch (CertIOException impossible) {
            throw new IllegalStateException("cannot encode the certificate extensions", impossible);
        }
        return sign(builder, issuerKey);
    }

    static X509Certificate node(
            X509Certificate issuer, PrivateKey issuerKey, NodeId node, PublicKey key, Instant notBefore, Instant now) {
        X509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                issuer, serial(), Date.from(notBefore), Date.from(now.plus(NODE_VALIDITY)), subject(node), key);
        try {
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
            builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
            builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(new KeyPurposeId[] {
                KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
            }));
            GeneralName uri = new GeneralName(URI_NAME, NodeIdSubjectAltName.uri(node));
            builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(uri));
            builder.addExtension(
                    Extension.subjectKeyIdentifier, false, extensions().createSubjectKeyIdentifier(key));
            builder.addExtension(
                    Extension.authorityKeyIdentifier,
                    false,
                    extensions().createAuthorityKeyIdentifier(issuer.getPublicKey()));
        } catch (CertIOException impossible) {
            throw new IllegalStateException("cannot encode the certificate extensions", impossible);
        }
        return sign(builder, issuerKey);
    }

    static X500Name subject(NodeId node) {
        return new X500Name("CN=" + node.value());
    }

    /** Returns whether {@code key} is the private key of {@code certificate}. */
    static boolean keyMatches(PrivateKey key, X509Certificate certificate) {
        try {
            byte[] probe = new byte[32];
            RANDOM.nextBytes(probe);
            Signature sign = Signature.getInstance("SHA256withECDSA");
            sign.initSign(key);
            sign.update(probe);
            Signature verify = Signature.getInstance("SHA256withECDSA");
            verify.initVerify(certificate.getPublicKey());
            verify.update(probe);
            return verify.verify(sign.sign());
        } catch (GeneralSecurityException otherKind) {
            return false;
        }
    }

    static boolean issued(X509Certificate issuer, X509Certificate certificate) {
        try {
            certificate.verify(issuer.getPublicKey());
            return certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal());
        } catch (GeneralSecurityException notIssued) {
            return false;
        }
    }

    private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key) {
        try {
            return Pem.certificate(builder.build(signer(key)).getEncoded(), "a new certificate");
        } catch (IOException impossible) {
            throw new IllegalStateException("cannot parse a newly created certificate", impossible);
        }
    }

    private static JcaX509ExtensionUtils extensions() {
        try {
            return new JcaX509ExtensionUtils();
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException("this Java runtime lacks SHA-1, which key identifiers need", impossible);
        }
    }

    private static BigInteger serial() {
        return new BigInteger(127, RANDOM).add(BigInteger.ONE);
    }
}
