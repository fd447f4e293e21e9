package org.trestle.deploy.federation;

import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.trestle.cluster.pki.PemText;
import org.trestle.runtime.pki.Certificates;

/** A private CA that writes its certificates to a directory as {@code NAME.key} and {@code NAME.crt}. */
final class FederationCa {
    private static final X500Name NAME = new X500Name("CN=Federation Test CA");

    /** The kinds of certificates. */
    enum Kind {
        VALID,
        /** Without the purpose clientAuth, as public CAs issue them. */
        SERVER_AUTH,
        EXPIRED,
        MISNAMED
    }

    private final SecureRandom random = new SecureRandom();
    private final Path directory;
    private final KeyPair key;

    FederationCa(Path directory) throws Exception {
        this.directory = Files.createDirectories(directory);
        this.key = Certificates.generate(random);
        write(
                file(),
                builder(NAME, key, Duration.ofDays(30))
                        .addExtension(Extension.basicConstraints, true, new BasicConstraints(true)));
    }

    /** Returns the file of the CA's own certificate. */
    Path file() {
        return directory.resolve("ca.pem");
    }

    Path key(String domain) {
        return directory.resolve(domain + ".key");
    }

    Path certificate(String domain) {
        return directory.resolve(domain + ".crt");
    }

    /** Issues a certificate for a domain and its room service. */
    void issue(String domain, Kind kind) throws Exception {
        String name = kind == Kind.MISNAMED ? "not-" + domain : domain;
        // ejabberd rejects the EC keys that the JDK writes, because they omit the public key.
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048, random);
        KeyPair subject = generator.generateKeyPair();
        KeyPurposeId[] purposes = kind == Kind.SERVER_AUTH
                ? new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth}
                : new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
        Files.write(key(domain), PemText.write(subject.getPrivate()));
        write(
                certificate(domain),
                builder(new X500Name("CN=" + name), subject, Duration.ofDays(kind == Kind.EXPIRED ? -1 : 29))
                        .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes))
                        .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(new GeneralName[] {
                            new GeneralName(GeneralName.dNSName, name),
                            new GeneralName(GeneralName.dNSName, "conference." + name)
                        })));
    }

    private X509v3CertificateBuilder builder(X500Name subject, KeyPair pair, Duration remaining) {
        Instant now = Instant.now();
        return new JcaX509v3CertificateBuilder(
                NAME,
                new BigInteger(64, random),
                Date.from(now.minus(Duration.ofDays(10))),
                Date.from(now.plus(remaining)),
                subject,
                pair.getPublic());
    }

    private void write(Path file, X509v3CertificateBuilder certificate) throws Exception {
        Files.write(
                file,
                PemText.write(
                        certificate.build(new JcaContentSignerBuilder("SHA256withECDSA").build(key.getPrivate()))));
    }
}
