package org.trestle.cluster.pki;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.util.List;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequestBuilder;
import org.bouncycastle.util.io.pem.PemObject;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.TransportIdentity;

/** The ID and key of a node that has no certificate yet. A joining node starts with this. */
public final class NodeKey {
    private final NodeId node;
    private final PrivateKey privateKey;
    private final PublicKey publicKey;

    private NodeKey(NodeId node, KeyPair keys) {
        this.node = node;
        this.privateKey = keys.getPrivate();
        this.publicKey = keys.getPublic();
    }

    /** A new key pair for {@code node}. */
    public static NodeKey create(NodeId node) {
        return new NodeKey(node, CertificateProfile.keyPair());
    }

    /** Returns the key of an existing identity, so that another CA can certify it. */
    public static NodeKey of(TransportIdentity identity) {
        return new NodeKey(identity.node(), new KeyPair(identity.certificate().getPublicKey(), identity.key()));
    }

    PrivateKey privateKey() {
        return privateKey;
    }

    PublicKey publicKey() {
        return publicKey;
    }

    /** Returns a certificate signing request (PKCS #10, RFC 2986) as PEM, signed with this key. */
    public byte[] request() {
        try {
            byte[] der = new JcaPKCS10CertificationRequestBuilder(CertificateProfile.subject(node), publicKey)
                    .build(CertificateProfile.signer(privateKey))
                    .getEncoded();
            return PemText.write(new PemObject(Pem.REQUEST, der));
        } catch (IOException impossible) {
            throw new UncheckedIOException("cannot encode the certificate request", impossible);
        }
    }

    /**
     * Combines this key with the CA's response into an identity. Fails if the certificate is for another key or node.
     */
    public NodeIdentity certified(byte[] certificatePem, byte[] authoritiesPem) throws IOException {
        X509Certificate certificate = Pem.certificates(Pem.text(certificatePem), "the issued certificate")
                .get(0);
        List<X509Certificate> authorities = Pem.certificates(Pem.text(authoritiesPem), "the cluster's CA");
        return NodeIdentity.of(node, privateKey, certificate, authorities);
    }

    @Override
    public String toString() {
        return "NodeKey[" + node + "]";
    }
}
