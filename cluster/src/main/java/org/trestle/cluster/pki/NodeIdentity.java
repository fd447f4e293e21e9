package org.trestle.cluster.pki;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.bouncycastle.util.io.pem.PemObject;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.disk.DurableFiles;
import org.trestle.cluster.transport.NodeIdSubjectAltName;
import org.trestle.cluster.transport.TransportIdentity;

/**
 * The identity of this node: its ID, its key, the certificate that binds the two, and the CA that issued it. It is
 * stored as four files in one directory: {@code node.id}, {@code node.key}, {@code node.crt} and {@code ca.crt}.
 */
public final class NodeIdentity implements TransportIdentity {
    private static final String ID = "node.id";
    private static final String KEY = "node.key";
    private static final String CERTIFICATE = "node.crt";
    private static final String CA_FILE = "ca.crt";
    private static final String REMEDY = "restore it from a backup of this node, or move the directory away and run"
            + " \"xmpp cluster join\" again, which gives the node a new identity";

    private final NodeId node;
    private final PrivateKey key;
    private final X509Certificate certificate;
    private final List<X509Certificate> authorities;

    private NodeIdentity(NodeId node, PrivateKey key, X509Certificate certificate, List<X509Certificate> authorities) {
        this.node = node;
        this.key = key;
        this.certificate = certificate;
        this.authorities = List.copyOf(authorities);
    }

    /** Creates a key for {@code node} and a certificate issued by {@code ca}. */
    public static NodeIdentity create(NodeId node, ClusterCa ca, Instant now) {
        NodeKey key = NodeKey.create(node);
        return new NodeIdentity(
                node, key.privateKey(), ca.issue(node, key.publicKey(), now), List.of(ca.certificate()));
    }

    /** Assembles an identity. Fails with a descriptive message if the parts do not match. */
    static NodeIdentity of(NodeId node, PrivateKey key, X509Certificate certificate, List<X509Certificate> authorities)
            throws IOException {
        NodeIdentity identity = new NodeIdentity(node, key, certificate, authorities);
        String mismatch = identity.findMismatch("the key", "the certificate", "the cluster's CA", "the node's id");
        if (!mismatch.isEmpty()) {
            throw new IOException(mismatch);
        }
        return identity;
    }

    /**
     * Returns whether {@code directory} contains a complete identity. This relies on {@link #save} writing the ID last.
     */
    public static boolean exists(Path directory) {
        return Files.exists(directory.resolve(ID));
    }

    /**
     * Loads an identity. If a file is missing, unreadable or mismatched, the exception names it and states the remedy.
     */
    public static NodeIdentity load(Path directory) throws IOException {
        Path idFile = directory.resolve(ID);
        Path keyFile = directory.resolve(KEY);
        Path certificateFile = directory.resolve(CERTIFICATE);
        Path authoritiesFile = directory.resolve(CA_FILE);
        NodeId node = nodeId(idFile);
        PrivateKey key = Pem.ecKey(KeyFiles.read(keyFile, REMEDY), keyFile.toString());
        X509Certificate certificate = Pem.certificates(
                        KeyFiles.read(certificateFile, REMEDY), certificateFile.toString())
                .get(0);
        List<X509Certificate> authorities =
                Pem.certificates(KeyFiles.read(authoritiesFile, REMEDY), authoritiesFile.toString());
        NodeIdentity identity = new NodeIdentity(node, key, certificate, authorities);
        String mismatch = identity.findMismatch(
                keyFile.toString(), certificateFile.toString(), authoritiesFile.toString(), idFile.toString());
        if (!mismatch.isEmpty()) {
            throw new IOException(mismatch + ": " + REMEDY);
        }
        return identity;
    }

    private static NodeId nodeId(Path file) throws IOException {
        String text = KeyFiles.read(file, REMEDY).strip();
        try {
            return new NodeId(text);
        } catch (IllegalArgumentException malformed) {
            throw new IOException(file + " does not hold a node id (16 hexadecimal digits): " + REMEDY, malformed);
        }
    }

    /**
     * Writes the four files, readable only by their owner. If the directory contains another identity, its ID is
     * deleted first and the new ID is written last, so that a crash in between leaves no identity rather than a mixed
     * one.
     */
    public void save(Path directory) throws IOException {
        KeyFiles.directory(directory);
        if (!keepsKeyOf(directory)) {
            DurableFiles.delete(directory.resolve(ID));
            KeyFiles.write(directory.resolve(KEY), Pem.encode(Pem.object(key)));
        }
        KeyFiles.write(directory.resolve(CA_FILE), authoritiesPem());
        KeyFiles.write(directory.resolve(CERTIFICATE), Pem.encode(Pem.object(certificate)));
        KeyFiles.write(directory.resolve(ID), node.value() + "\n");
    }

    private boolean keepsKeyOf(Path directory) {
        try {
            return exists(directory)
                    && nodeId(directory.resolve(ID)).equals(node)
                    && Pem.ecKey(KeyFiles.read(directory.resolve(KEY), REMEDY), KEY)
                            .equals(key);
        } catch (IOException unreadable) {
            return false; // An unreadable identity counts as a different one and is replaced completely.
        }
    }

    private String authoritiesPem() {
        return Pem.encode(authorities.stream().map(Pem::object).toArray(PemObject[]::new));
    }

    private String findMismatch(String keyName, String certificateName, String authorityName, String idName) {
        if (!CertificateProfile.keyMatches(key, certificate)) {
            return keyName + " is not the key of " + certificateName;
        }
        try {
            NodeId named = NodeIdSubjectAltName.of(certificate);
            if (!node.equals(named)) {
                return certificateName + " is the certificate of node " + named + ", but " + idName + " says " + node;
            }
        } catch (CertificateException noNodeName) {
            return certificateName + " is not the certificate of a node: " + noNodeName.getMessage();
        }
        if (authorities.stream().noneMatch(authority -> CertificateProfile.issued(authority, certificate))) {
            return certificateName + " was not issued by " + authorityName;
        }
        return "";
    }

    @Override
    public NodeId node() {
        return node;
    }

    @Override
    public PrivateKey key() {
        return key;
    }

    @Override
    public X509Certificate certificate() {
        return certificate;
    }

    @Override
    public List<X509Certificate> authorities() {
        return authorities;
    }

    @Override
    public String toString() {
        return "NodeIdentity[" + node + "]";
    }
}
