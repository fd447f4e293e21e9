package org.trestle.cluster.pki;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Collectors;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.NodeIdSubjectAltName;
import org.trestle.cluster.transport.TransportIdentity;

/**
 * Bytes that a node has signed with its key. Any member of that node's cluster can verify them, whoever delivers them.
 *
 * @param signer the node that the verified certificate names
 */
public record SignedStatement(NodeId signer, byte[] content) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final String ALGORITHM = "SHA256withECDSA";

    /** Keeps a signature that the same key made for TLS or for a certificate request from passing as a statement. */
    private static final byte[] CONTEXT = "trestle signed statement\n".getBytes(StandardCharsets.US_ASCII);

    private record Parts(byte[] content, byte[] certificate, byte[] signature) {}

    /** Returns the content together with the node's certificate and signature. */
    public static byte[] sign(TransportIdentity identity, byte[] content) throws IOException {
        try {
            Signature signer = Signature.getInstance(ALGORITHM);
            signer.initSign(identity.key());
            signer.update(CONTEXT);
            signer.update(content);
            byte[] signature = signer.sign();
            byte[] certificate = identity.certificate().getEncoded();
            return FORMAT.write(out -> {
                VersionedEncoding.bytes(out, content);
                VersionedEncoding.bytes(out, certificate);
                VersionedEncoding.bytes(out, signature);
            });
        } catch (GeneralSecurityException unusable) {
            throw new IOException("cannot sign with this node's key: " + unusable.getMessage(), unusable);
        }
    }

    /** Encodes the certificates of a cluster's CAs for {@link #verify(byte[], byte[])}. */
    public static byte[] encodeAuthorities(List<X509Certificate> authorities) {
        return authorities.stream()
                .map(authority -> PemText.of(authority))
                .collect(Collectors.joining())
                .getBytes(StandardCharsets.US_ASCII);
    }

    public static SignedStatement verify(byte[] signed, byte[] encodedAuthorities) throws IOException {
        return verify(signed, Pem.certificates(Pem.text(encodedAuthorities), "the former cluster's CA"));
    }

    /** Returns the content without checking the signature. */
    public static byte[] unverifiedContent(byte[] signed) {
        return FORMAT.read(signed, VersionedEncoding::bytes);
    }

    /** Verifies the result of {@link #sign}. Fails unless one of {@code authorities} has certified the signer. */
    public static SignedStatement verify(byte[] signed, List<X509Certificate> authorities) throws IOException {
        try {
            Parts parts = FORMAT.read(
                    signed,
                    in -> new Parts(
                            VersionedEncoding.bytes(in), VersionedEncoding.bytes(in), VersionedEncoding.bytes(in)));
            X509Certificate certificate = Pem.certificate(parts.certificate(), "the signer's certificate");
            if (authorities.stream().noneMatch(authority -> CertificateProfile.issued(authority, certificate))) {
                throw new IOException("the signer is not a node of this cluster");
            }
            Signature verifier = Signature.getInstance(ALGORITHM);
            verifier.initVerify(certificate.getPublicKey());
            verifier.update(CONTEXT);
            verifier.update(parts.content());
            if (!verifier.verify(parts.signature())) {
                throw new IOException("the signature is wrong");
            }
            return new SignedStatement(NodeIdSubjectAltName.of(certificate), parts.content());
        } catch (GeneralSecurityException | UnreadableDataException invalid) {
            throw new IOException("the statement cannot be verified: " + invalid.getMessage(), invalid);
        }
    }
}
