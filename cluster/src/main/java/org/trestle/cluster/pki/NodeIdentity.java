package org.trestle.cluster.pki;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.api.ClusterIdentity;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.ClusterCaName;
import org.trestle.cluster.transport.NodeIdSubjectAltName;
import org.trestle.cluster.transport.TransportIdentity;

/**
 * The identity of this node: its ID, its key, the certificate that binds the two, and the CA that issued it. It is
 * stored as four files in one directory: {@code node.id}, {@code node.key}, {@code node.crt} and {@code ca.crt}. A fifth,
 * {@code members.crt}, has the members' recorded certificates, which the node needs before it can read its log. Immutable.
 */
public final class NodeIdentity implements TransportIdentity {
    private static final String ID = "node.id";
    private static final String KEY = "node.key";
    private static final String CERTIFICATE = "node.crt";
    private static final String CA_FILE = "ca.crt";
    private static final String MEMBERS = "members.crt";

    /** Holds a new key and its certificates while their files are being replaced, and takes precedence over those. */
    private static final String RENEWAL = "renewal.pem";

    /** A key is replaced at this age, which leaves nine years for a node that is switched off. */
    private static final Duration RENEWAL_AGE = Duration.ofDays(365);

    private static final String REMEDY = "restore it from a backup of this node, or move the directory away and run"
            + " \"xmpp cluster join\" again, which gives the node a new identity";

    private static final Object FILES_LOCK = new Object();

    private final NodeId node;
    private final PrivateKey key;
    private final X509Certificate certificate;
    private final List<X509Certificate> authorities;
    private final List<X509Certificate> lineage;
    private final List<X509Certificate> members;

    private NodeIdentity(NodeId node, PrivateKey key, X509Certificate certificate, List<X509Certificate> authorities) {
        this(node, key, certificate, authorities, List.of(), List.of());
    }

    private NodeIdentity(
            NodeId node,
            PrivateKey key,
            X509Certificate certificate,
            List<X509Certificate> authorities,
            List<X509Certificate> lineage,
            List<X509Certificate> members) {
        this.lineage = List.copyOf(lineage);
        this.members = List.copyOf(members);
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

    /** Returns whether {@code ca} has not issued the certificate, or it is a year old, or it is not valid yet. */
    public boolean needsRenewal(ClusterCa ca, Instant now) {
        Instant issued = certificate.getNotAfter().toInstant().minus(CertificateProfile.NODE_VALIDITY);
        return !authorities.contains(ca.certificate())
                || issued.plus(RENEWAL_AGE).isBefore(now)
                || certificate.getNotBefore().toInstant().isAfter(now);
    }

    /** Returns this node's identity with a new key, and a certificate from {@code ca}. */
    public NodeIdentity renewed(ClusterCa ca, Instant now) {
        NodeKey next = NodeKey.create(node);
        return new NodeIdentity(
                node,
                next.privateKey(),
                ca.renew(node, next.publicKey(), now),
                List.of(ca.certificate()),
                ca.lineage(),
                members);
    }

    /** Returns this identity with the lineage of its CA and the members' certificates. Returns this if it has both. */
    public NodeIdentity withTrust(ClusterCa ca, List<X509Certificate> recorded) {
        List<X509Certificate> known = authorities.contains(ca.certificate()) ? ca.lineage() : lineage;
        return known.equals(lineage) && recorded.equals(members)
                ? this
                : new NodeIdentity(node, key, certificate, authorities, known, recorded);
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
     * It waits for a {@link #replace} in this process, because the files do not match meanwhile.
     */
    public static NodeIdentity load(Path directory) throws IOException {
        synchronized (FILES_LOCK) {
            return readFiles(directory);
        }
    }

    private static NodeIdentity readFiles(Path directory) throws IOException {
        Path idFile = directory.resolve(ID);
        Path keyFile = directory.resolve(KEY);
        Path certificateFile = directory.resolve(CERTIFICATE);
        Path authoritiesFile = directory.resolve(CA_FILE);
        NodeId node = nodeId(idFile);
        Path membersFile = directory.resolve(MEMBERS);
        List<X509Certificate> members = Files.exists(membersFile) ? certificates(membersFile) : List.of();
        boolean wasInterrupted = Files.exists(directory.resolve(RENEWAL));
        if (wasInterrupted) {
            keyFile = directory.resolve(RENEWAL);
            certificateFile = keyFile;
            authoritiesFile = keyFile;
        }
        PrivateKey key = Pem.ecKey(KeyFiles.read(keyFile, REMEDY), keyFile.toString());
        List<X509Certificate> chain = certificates(certificateFile);
        int end = wasInterrupted ? Math.max(1, chain.size() - 1) : chain.size();
        List<X509Certificate> authorities =
                wasInterrupted ? chain.subList(end, chain.size()) : certificates(authoritiesFile);
        NodeIdentity identity = new NodeIdentity(node, key, chain.get(0), authorities, chain.subList(1, end), members);
        String mismatch = identity.findMismatch(
                keyFile.toString(), certificateFile.toString(), authoritiesFile.toString(), idFile.toString());
        if (!mismatch.isEmpty()) {
            throw new IOException(mismatch + ": " + REMEDY);
        }
        return identity;
    }

    private static List<X509Certificate> certificates(Path file) throws IOException {
        return Pem.certificates(KeyFiles.read(file, REMEDY), file.toString());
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
        if (keepsKeyOf(directory)) {
            replace(directory);
            return;
        }
        DurableFiles.delete(directory.resolve(ID));
        DurableFiles.delete(directory.resolve(RENEWAL));
        KeyFiles.write(directory.resolve(KEY), PemText.of(key));
        KeyFiles.write(directory.resolve(CA_FILE), PemText.of(authorities.toArray()));
        KeyFiles.write(directory.resolve(CERTIFICATE), chainPem());
        KeyFiles.write(directory.resolve(ID), node.value() + "\n");
    }

    /** Replaces an earlier identity of this node. After a crash, {@link #load} returns either that one or this one. */
    public void replace(Path directory) throws IOException {
        synchronized (FILES_LOCK) {
            replaceFiles(directory);
        }
    }

    private void replaceFiles(Path directory) throws IOException {
        if (!members.isEmpty()) {
            KeyFiles.write(directory.resolve(MEMBERS), PemText.of(members.toArray()));
        }
        String keyPem = PemText.of(key);
        KeyFiles.write(
                directory.resolve(RENEWAL),
                keyPem + chainPem() + PemText.of(authorities.subList(0, 1).toArray()));
        if (!keepsKeyOf(directory)) {
            KeyFiles.write(directory.resolve(KEY), keyPem);
        }
        KeyFiles.write(directory.resolve(CERTIFICATE), chainPem());
        KeyFiles.write(directory.resolve(CA_FILE), PemText.of(authorities.toArray()));
        DurableFiles.delete(directory.resolve(RENEWAL));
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

    private String chainPem() {
        return PemText.of(certificate) + PemText.of(lineage.toArray());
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

    /** Returns the identity of the cluster that has certified this node. */
    public ClusterIdentity cluster(Instant now) {
        return clusterOf(authorities().get(0), now);
    }

    static ClusterIdentity clusterOf(X509Certificate ca, Instant now) {
        Instant created = ca.getNotBefore().toInstant().plus(CertificateProfile.CLOCK_SKEW);
        return new ClusterIdentity(
                ClusterCaName.clusterId(ca.getSubjectX500Principal()),
                created,
                now.isBefore(created) ? Duration.ZERO : Duration.between(created, now));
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
    public List<X509Certificate> lineage() {
        return lineage;
    }

    @Override
    public List<X509Certificate> memberCertificates() {
        return members;
    }

    @Override
    public String toString() {
        return "NodeIdentity[" + node + "]";
    }
}
