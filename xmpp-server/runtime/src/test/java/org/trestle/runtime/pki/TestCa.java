package org.trestle.runtime.pki;

import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.pki.PemText;

/** A test CA that creates all kinds of certificates, as real CAs and operators do. */
public record TestCa(String name, KeyPair key, X509Certificate certificate) {
    private static final BouncyCastleProvider PROVIDER = new BouncyCastleProvider();
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Instant NOW = Instant.now();

    /** A key with its certificate. */
    public record Issued(KeyPair key, X509CertificateHolder holder) {
        public byte[] keyPem() {
            return PemText.write(key.getPrivate());
        }

        public X509Certificate certificate() throws Exception {
            return new JcaX509CertificateConverter().getCertificate(holder);
        }
    }

    /** The specification of a certificate to issue. */
    public static final class CertificateSpec {
        private final String subject;
        private final List<GeneralName> names = new ArrayList<>();
        private Instant from = NOW.minus(Duration.ofDays(1));
        private Instant until = NOW.plus(Duration.ofDays(90));
        private KeyPair key = ec("secp256r1");
        private String signature = "SHA256withECDSA";
        private @Nullable KeyPurposeId use;
        private boolean isCa;

        public CertificateSpec(String subject, String... hosts) {
            this.subject = subject;
            for (String host : hosts) {
                names.add(new GeneralName(GeneralName.dNSName, host));
            }
        }

        public CertificateSpec and(GeneralName name) {
            names.add(name);
            return this;
        }

        public CertificateSpec valid(Duration since, Duration left) {
            from = NOW.minus(since);
            until = NOW.plus(left);
            return this;
        }

        public CertificateSpec with(KeyPair other) {
            key = other;
            return this;
        }

        public CertificateSpec signed(String algorithm) {
            signature = algorithm;
            return this;
        }

        public CertificateSpec onlyFor(KeyPurposeId purpose) {
            use = purpose;
            return this;
        }
    }

    public static KeyPair ec(String curve) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", PROVIDER);
            generator.initialize(new ECGenParameterSpec(curve), RANDOM);
            return generator.generateKeyPair();
        } catch (java.security.GeneralSecurityException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** A key of any other kind: "RSA", "RSASSA-PSS", "Ed25519", "Ed448". */
    public static KeyPair key(String kind) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(kind);
        if (kind.toUpperCase(Locale.ROOT).startsWith("RSA")) {
            generator.initialize(2048, RANDOM);
        }
        return generator.generateKeyPair();
    }

    public static TestCa root(String name) throws Exception {
        return root(name, ec("secp256r1"), "SHA256withECDSA");
    }

    public static TestCa root(String name, KeyPair key, String signature) throws Exception {
        CertificateSpec spec = new CertificateSpec("CN=" + name).with(key).signed(signature);
        spec.isCa = true;
        return new TestCa(name, key, new JcaX509CertificateConverter().getCertificate(build(spec, "CN=" + name, key)));
    }

    public TestCa intermediate(String other) throws Exception {
        CertificateSpec spec = new CertificateSpec("CN=" + other);
        spec.isCa = true;
        Issued issued = issue(spec);
        return new TestCa(other, issued.key(), issued.certificate());
    }

    /** Certifies the name and key of another CA, until {@code left} from now. */
    public X509Certificate crossSign(TestCa other, Duration left) throws Exception {
        CertificateSpec spec =
                new CertificateSpec("CN=" + other.name()).with(other.key()).valid(Duration.ofDays(900), left);
        spec.isCa = true;
        return issue(spec).certificate();
    }

    public Issued issue(CertificateSpec spec) throws Exception {
        return new Issued(spec.key, build(spec, "CN=" + name, key));
    }

    /** Issues a certificate for a signing request. */
    public X509CertificateHolder sign(
            PKCS10CertificationRequest request, List<String> hosts, Duration life, BigInteger serial) throws Exception {
        return new X509v3CertificateBuilder(
                        new X500Name("CN=" + name),
                        serial,
                        Date.from(Instant.now().minusSeconds(60)),
                        Date.from(Instant.now().plus(life)),
                        new X500Name("CN=" + hosts.get(0)),
                        request.getSubjectPublicKeyInfo())
                .addExtension(
                        Extension.authorityKeyIdentifier,
                        false,
                        new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(key.getPublic()))
                .addExtension(
                        Extension.subjectAlternativeName,
                        false,
                        new GeneralNames(hosts.stream()
                                .map(host -> new GeneralName(GeneralName.dNSName, host))
                                .toArray(GeneralName[]::new)))
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(key.getPrivate()));
    }

    private static X509CertificateHolder build(CertificateSpec spec, String issuer, KeyPair signer) throws Exception {
        X509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                new X500Name(issuer),
                new BigInteger(64, RANDOM),
                Date.from(spec.from),
                Date.from(spec.until),
                new X500Name(spec.subject),
                spec.key.getPublic());
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(spec.isCa));
        if (!spec.names.isEmpty()) {
            builder.addExtension(
                    Extension.subjectAlternativeName, false, new GeneralNames(spec.names.toArray(GeneralName[]::new)));
        }
        if (spec.use != null) {
            builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(spec.use));
        }
        return builder.build(new JcaContentSignerBuilder(spec.signature)
                .setProvider(PROVIDER)
                .build(signer.getPrivate()));
    }
}
