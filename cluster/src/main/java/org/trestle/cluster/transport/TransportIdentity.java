package org.trestle.cluster.transport;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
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

    /** Returns the cluster's CA, or two while it is being replaced. No other CA is trusted. */
    List<X509Certificate> authorities();
}
