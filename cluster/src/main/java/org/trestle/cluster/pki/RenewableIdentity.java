package org.trestle.cluster.pki;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.TransportIdentity;

/** The current {@link NodeIdentity} of a running member. Use {@link #current} to get parts that belong together. Thread-safe. */
public final class RenewableIdentity implements TransportIdentity {
    private volatile NodeIdentity current;

    public RenewableIdentity(NodeIdentity initial) {
        current = initial;
    }

    public NodeIdentity current() {
        return current;
    }

    public void set(NodeIdentity next) {
        current = next;
    }

    @Override
    public NodeId node() {
        return current.node();
    }

    @Override
    public PrivateKey key() {
        return current.key();
    }

    @Override
    public X509Certificate certificate() {
        return current.certificate();
    }

    @Override
    public List<X509Certificate> authorities() {
        return current.authorities();
    }

    @Override
    public List<X509Certificate> lineage() {
        return current.lineage();
    }

    @Override
    public List<X509Certificate> memberCertificates() {
        return current.memberCertificates();
    }
}
