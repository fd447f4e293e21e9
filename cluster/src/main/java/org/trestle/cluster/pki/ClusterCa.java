package org.trestle.cluster.pki;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HexFormat;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequest;
import org.trestle.cluster.api.NodeId;

/**
 * The certificate authority (CA) that certifies the nodes of one cluster. Its key is stored in the replicated state, so
 * that every member can admit nodes. Certificates identify a node by its ID and never by its address, so a node keeps
 * its certificate when it moves.
 */
public final class ClusterCa {
    private final PrivateKey key;
    private final X509Certificate certificate;

    private ClusterCa(PrivateKey key, X509Certificate certificate) {
        this.key = key;
        this.certificate = certificate;
    }

    /** Creates a CA that is valid for twenty years from {@code now}. */
    public static ClusterCa create(Instant now) {
        KeyPair keys = CertificateProfile.keyPair();
        // Each CA needs a unique name, because software that looks up issuers by name would confuse two CAs with the
        // same name.
        byte[] digest = CertificateFingerprint.sha256().digest(keys.getPublic().getEncoded());
        String name = "Trestle cluster " + HexFormat.of().formatHex(digest, 0, 6);
        return new ClusterCa(keys.getPrivate(), CertificateProfile.caCertificate(keys, name, now));
    }

    /** Parses the output of {@link #encode}. Fails if the key does not match the certificate. */
    public static ClusterCa decode(byte[] pem) throws IOException {
        String subject = "the cluster's CA";
        PrivateKey key = Pem.ecKey(Pem.text(pem), subject);
        X509Certificate certificate = Pem.certificates(Pem.text(pem), subject).get(0);
        if (!CertificateProfile.keyMatches(key, certificate)) {
            throw new IOException("the key and the certificate of the cluster's CA do not belong together");
        }
        return new ClusterCa(key, certificate);
    }

    /** Returns the private key and the certificate as PEM. The result is a cluster-wide secret. */
    public byte[] encode() {
        return Pem.encode(Pem.object(key), Pem.object(certificate)).getBytes(StandardCharsets.US_ASCII);
    }

    public X509Certificate certificate() {
        return certificate;
    }

    /** Returns only the certificate as PEM. A joining node stores it as its trust anchor. */
    public byte[] certificatePem() {
        return Pem.encode(Pem.object(certificate)).getBytes(StandardCharsets.US_ASCII);
    }

    /** {@link CertificateFingerprint} of the certificate. */
    public String fingerprint() {
        return CertificateFingerprint.of(certificate);
    }

    /** Issues a ten-year certificate that identifies the holder of {@code publicKey} as {@code node}. */
    public X509Certificate issue(NodeId node, PublicKey publicKey, Instant now) {
        return CertificateProfile.node(certificate, key, node, publicKey, now);
    }

    /**
     * Issues a PEM certificate that identifies the sender of {@code request} as {@code node}. Only the public key of
     * the request (PKCS #10, PEM; see {@link NodeKey#request}) is used, after its signature has proved possession of
     * the private key.
     */
    public byte[] issue(NodeId node, byte[] request, Instant now) throws IOException {
        PublicKey requestedKey = verifiedKey(Pem.one(Pem.text(request), Pem.REQUEST, "the certificate request"));
        return Pem.encode(Pem.object(issue(node, requestedKey, now))).getBytes(StandardCharsets.US_ASCII);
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
