package org.trestle.cluster.pki;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequest;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.ClusterCaName;

/**
 * The certificate authority (CA) that certifies the nodes of one cluster. Its key is stored in the replicated state, so
 * that every member can admit nodes. Certificates identify a node by its ID and never by its address, so a node keeps
 * its certificate when it moves.
 */
public final class ClusterCa {
    /** A member that has missed more rotations than this must join again. */
    private static final int MAX_PREDECESSORS = 4;

    private final PrivateKey key;
    private final X509Certificate certificate;

    /** For each predecessor, newest first: its certificate for its successor, and its own certificate. */
    private final List<X509Certificate> lineage;

    private ClusterCa(PrivateKey key, X509Certificate certificate, List<X509Certificate> lineage) {
        this.key = key;
        this.certificate = certificate;
        this.lineage = List.copyOf(lineage);
    }

    /** Creates a CA that is valid for twenty years from {@code now}. */
    public static ClusterCa create(Instant now) {
        return create(now.minus(CertificateProfile.CLOCK_SKEW), now, null);
    }

    private static ClusterCa create(Instant notBefore, Instant now, @Nullable X500Principal predecessor) {
        KeyPair keys = CertificateProfile.keyPair();
        // Each CA needs a unique name, because software that looks up issuers by name would confuse two CAs with the
        // same name.
        byte[] digest = Digests.sha256().digest(keys.getPublic().getEncoded());
        X500Principal name = ClusterCaName.of(HexFormat.of().formatHex(digest, 0, 6), predecessor);
        return new ClusterCa(
                keys.getPrivate(),
                CertificateProfile.caCertificate(name, keys.getPrivate(), name, keys.getPublic(), notBefore, now),
                List.of());
    }

    /** Creates a CA with a new key, and certifies it, so that members which know only this CA accept its certificates. */
    public ClusterCa successor(Instant now) {
        ClusterCa next = create(notBefore(now), now, certificate.getSubjectX500Principal());
        X509Certificate cross = CertificateProfile.caCertificate(
                certificate.getSubjectX500Principal(),
                key,
                next.certificate.getSubjectX500Principal(),
                next.certificate.getPublicKey(),
                notBefore(now),
                now);
        return new ClusterCa(
                next.key,
                next.certificate,
                Stream.concat(Stream.of(cross, certificate), lineage.stream())
                        .limit(2L * MAX_PREDECESSORS)
                        .toList());
    }

    /** Renewed certificates are valid from the cluster's creation, because a returning member starts with an old time. */
    private Instant notBefore(Instant now) {
        return Collections.min(
                List.of(certificate.getNotBefore().toInstant(), now.minus(CertificateProfile.CLOCK_SKEW)));
    }

    /** Returns whether a node certificate that was issued at {@code now} would be valid for longer than this CA. */
    public boolean needsSuccessor(Instant now) {
        return certificate.getNotAfter().toInstant().isBefore(now.plus(CertificateProfile.NODE_VALIDITY));
    }

    public boolean hasIssued(X509Certificate node) {
        return CertificateProfile.issued(certificate, node);
    }

    List<X509Certificate> lineage() {
        return lineage;
    }

    X509Certificate renew(NodeId node, PublicKey publicKey, Instant now) {
        return CertificateProfile.node(certificate, key, node, publicKey, notBefore(now), now);
    }

    /** Parses the output of {@link #encode}. Fails if the key does not match the certificate. */
    public static ClusterCa decode(byte[] pem) throws IOException {
        String subject = "the cluster's CA";
        PrivateKey key = Pem.ecKey(Pem.text(pem), subject);
        List<X509Certificate> certificates = Pem.certificates(Pem.text(pem), subject);
        X509Certificate certificate = certificates.get(0);
        if (!CertificateProfile.keyMatches(key, certificate)) {
            throw new IOException("the key and the certificate of the cluster's CA do not belong together");
        }
        return new ClusterCa(key, certificate, certificates.subList(1, certificates.size()));
    }

    /** Returns the private key and the certificates as PEM. The result is a cluster-wide secret. */
    public byte[] encode() {
        return (PemText.of(key, certificate) + PemText.of(lineage.toArray())).getBytes(StandardCharsets.US_ASCII);
    }

    public X509Certificate certificate() {
        return certificate;
    }

    /** Returns only the certificate as PEM. A joining node stores it as its trust anchor. */
    public byte[] certificatePem() {
        return PemText.write(certificate);
    }

    /** {@link CertificateFingerprint} of the certificate. */
    public String fingerprint() {
        return CertificateFingerprint.of(certificate);
    }

    /** Issues a ten-year certificate that identifies the holder of {@code publicKey} as {@code node}. */
    public X509Certificate issue(NodeId node, PublicKey publicKey, Instant now) {
        return CertificateProfile.node(
                certificate, key, node, publicKey, now.minus(CertificateProfile.CLOCK_SKEW), now);
    }

    /**
     * Issues a PEM certificate that identifies the sender of {@code request} as {@code node}. Only the public key of
     * the request (PKCS #10, PEM; see {@link NodeKey#request}) is used, after its signature has proved possession of
     * the private key.
     */
    public byte[] issue(NodeId node, byte[] request, Instant now) throws IOException {
        PublicKey requestedKey = verifiedKey(Pem.one(Pem.text(request), Pem.REQUEST, "the certificate request"));
        return PemText.write(issue(node, requestedKey, now));
    }

    private static PublicKey verifiedKey(byte[] request) throws IOException {
        PublicKey requestedKey;
        boolean signatureValid;
        try {
            JcaPKCS10CertificationRequest decoded = new JcaPKCS10CertificationRequest(request);
            requestedKey = decoded.getPublicKey();
            signatureValid = decoded.isSignatureValid(new JcaContentVerifierProviderBuilder().build(requestedKey));
        } catch (IOException // the decoder also throws several kinds of unchecked exceptions for malformed input
                | OperatorCreationException
                | PKCSException
                | GeneralSecurityException
                | RuntimeException malformed) {
            throw new IOException("the certificate request cannot be read: " + malformed.getMessage(), malformed);
        }
        if (!"EC".equals(requestedKey.getAlgorithm())) {
            throw new IOException(
                    "the certificate request has a key of kind " + requestedKey.getAlgorithm() + ", not EC");
        }
        if (!signatureValid) {
            throw new IOException("the certificate request is not signed with its own key");
        }
        return requestedKey;
    }

    @Override
    public String toString() {
        return "ClusterCa[" + fingerprint() + "]";
    }
}
