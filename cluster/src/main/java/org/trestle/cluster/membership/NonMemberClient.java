package org.trestle.cluster.membership;

import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.pki.TrustBundle;
import org.trestle.cluster.transport.TlsCredential;

/** Sends requests to a member on behalf of a node that is not, or is no longer, a member. */
public interface NonMemberClient {

    /**
     * Connects to {@code member}, which must present a certificate from the CA with the given fingerprint, and sends a
     * request.
     *
     * @param request builds the request body from the channel binding, which is the SHA-256 of the member's
     *     certificate
     */
    CompletionStage<byte[]> call(
            NodeAddress member, String caFingerprint, String subject, UnaryOperator<byte[]> request);

    /** Sends a request to whichever node has this address. The caller must verify the response. */
    CompletionStage<byte[]> callUnverified(NodeAddress node, String subject, UnaryOperator<byte[]> request);

    /** Connects to {@code member} and sends a request. Both nodes must present a certificate from the trust bundle. */
    CompletionStage<byte[]> callWithTrustBundle(
            NodeAddress member, TlsCredential own, TrustBundle bundle, String subject, byte[] request);
}
