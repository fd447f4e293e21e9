package org.trestle.cluster.transport;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.trestle.cluster.api.NodeId;

/** The credential that a node presents on the cluster port, and the CAs that it trusts there. */
public interface TransportIdentity {

    NodeId node();

    PrivateKey key();

    /**
     * Returns the node's certificate. It has a subject alternative name that identifies {@link #node}, and is issued by
     * one of {@link #authorities}.
     */
    X509Certificate certificate();

    /** Returns the cluster's CA. No other CA is trusted, unless this one has certified it as its successor. */
    List<X509Certificate> authorities();

    /**
     * Returns the certificates that lead from the cluster's former CAs to the current one, newest first. The node presents
     * them to members that have missed a rotation.
     */
    default List<X509Certificate> lineage() {
        return List.of();
    }

    /**
     * Returns the certificate, its CA and the lineage. A peer that knows only the fingerprint of the CA, or of a former
     * one, can verify this chain.
     */
    default List<X509Certificate> chain() {
        List<X509Certificate> chain = new ArrayList<>(List.of(certificate()));
        for (X509Certificate authority : authorities()) {
            if (authority.getSubjectX500Principal().equals(certificate().getIssuerX500Principal())) {
                chain.add(authority);
            }
        }
        chain.addAll(lineage());
        return chain;
    }

    /**
     * Returns the certificates that the members have recorded in the log. These are accepted whatever their issuer and
     * dates, so that a member can return and renew its certificate after any absence.
     */
    default List<X509Certificate> memberCertificates() {
        return List.of();
    }
}
