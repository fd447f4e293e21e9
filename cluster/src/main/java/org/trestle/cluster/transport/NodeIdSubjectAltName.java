package org.trestle.cluster.transport;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import org.trestle.cluster.api.NodeId;

/** Encodes a node ID in a certificate, as the subject alternative name {@code urn:trestle:node:<id>}. */
public final class NodeIdSubjectAltName {
    private static final String PREFIX = "urn:trestle:node:";
    private static final int URI_NAME = 6;

    private NodeIdSubjectAltName() {}

    /** Returns the URI that identifies {@code node} in a certificate. */
    public static String uri(NodeId node) {
        return PREFIX + node.value();
    }

    /** Returns the node that {@code certificate} names. Fails unless it has exactly one well-formed node name. */
    public static NodeId of(X509Certificate certificate) throws CertificateException {
        Collection<List<?>> names = certificate.getSubjectAlternativeNames();
        NodeId found = null;
        for (List<?> name : names == null ? List.<List<?>>of() : names) {
            if (name.get(0) instanceof Integer kind
                    && kind == URI_NAME
                    && name.get(1) instanceof String uri
                    && uri.startsWith(PREFIX)) {
                if (found != null) {
                    throw new CertificateException("the certificate names two nodes");
                }
                found = node(uri.substring(PREFIX.length()));
            }
        }
        if (found == null) {
            throw new CertificateException("the certificate names no node");
        }
        return found;
    }

    private static NodeId node(String text) throws CertificateException {
        try {
            return new NodeId(text);
        } catch (IllegalArgumentException malformed) {
            throw new CertificateException(malformed.getMessage(), malformed);
        }
    }
}
