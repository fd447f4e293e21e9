package org.trestle.cluster.transport;

import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;

/**
 * A joining node, which is not a member yet and sends one request.
 *
 * @param address its remote address
 * @param certificate the certificate that it presented, which is in the trust bundle; null if it authenticates with an
 *     invitation
 * @param binding SHA-256 of the certificate that this node presented; the invitation proof is bound to it
 */
public record JoiningNode(
        InetSocketAddress address, @Nullable X509Certificate certificate, byte[] binding) {
    @Override
    public String toString() {
        return "Guest[" + address + "]";
    }
}
