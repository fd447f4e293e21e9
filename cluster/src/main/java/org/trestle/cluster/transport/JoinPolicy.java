package org.trestle.cluster.transport;

import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;

/**
 * Decides at each TLS ClientHello whether joining nodes are admitted. Without an open invitation or an installed trust
 * bundle, a connection from a non-member is closed before its handshake. Called on event loops, so it must not block.
 */
public interface JoinPolicy {

    /** Admits no joining node. */
    JoinPolicy CLOSED = new JoinPolicy() {
        @Override
        public boolean open() {
            return false;
        }

        @Override
        public @Nullable TlsCredential credential() {
            return null;
        }

        @Override
        public boolean trusted(X509Certificate certificate) {
            return false;
        }
    };

    /** Returns whether an invitation is open, so that a node without a certificate may connect to present it. */
    boolean open();

    /**
     * Returns the certificate and key that this node presents to nodes that join by trust bundle, or null if the bundle
     * contains none of this node's certificates.
     */
    @Nullable
    TlsCredential credential();

    /** Whether the trust bundle holds this certificate. */
    boolean trusted(X509Certificate certificate);
}
