package org.trestle.cluster.pki;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.base.io.OutboundGate;
import org.trestle.cluster.api.ClusterIdentity;

/**
 * Finds out to which cluster the node at an address belongs. Every release presents its cluster's CA in the TLS handshake, so the
 * probe needs no credential, and ends the handshake there.
 */
public final class ClusterIdentityProbe {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterIdentityProbe.class);
    private static final int TIMEOUT_MILLIS = 5_000;

    private ClusterIdentityProbe() {}

    /** Returns the cluster of the node with this cluster port, or null if no node answers. Blocks. */
    public static @Nullable ClusterIdentity probe(NodeAddress node, Instant now) {
        List<X509Certificate> presented = new ArrayList<>();
        ChainTrustManager recorder = new ChainTrustManager(List.of(), (chain, isServer) -> {
            presented.addAll(chain);
            throw new CertificateException("only the certificates were wanted");
        });
        try (SSLSocket socket =
                (SSLSocket) recorder.clientContext().getSocketFactory().createSocket()) {
            OutboundGate.requireOpen();
            socket.connect(new InetSocketAddress(node.host(), node.port()), TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.startHandshake();
        } catch (IOException | GeneralSecurityException ended) {
            LOG.debug("the handshake with {} has ended: {}", node, ended.toString());
        }
        ClusterIdentity identity = presented.size() < 2 ? null : NodeIdentity.clusterOf(presented.get(1), now);
        return identity == null || identity.id().isEmpty() ? null : identity;
    }
}
