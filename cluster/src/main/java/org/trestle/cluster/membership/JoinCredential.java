package org.trestle.cluster.membership;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.pki.ClusterSecret;
import org.trestle.cluster.pki.InviteToken;
import org.trestle.cluster.pki.TrustBundle;
import org.trestle.cluster.transport.TlsCredential;

/** The credential with which a joining node authenticates. */
sealed interface JoinCredential {

    /** An invitation token that an operator copied. */
    record Invited(InviteToken token) implements JoinCredential {}

    /** A certificate from the trust bundle that an operator installed on both nodes. */
    record Trusted(TlsCredential own, TrustBundle bundle) implements JoinCredential {}

    /** The secret of the configured peers, and the CA fingerprint that a peer has reported under that secret. */
    record Shared(ClusterSecret secret, String caFingerprint) implements JoinCredential {}

    /** Returns the invitation ID, or an empty string if there is no invitation. */
    default String invitation() {
        return this instanceof Invited invited ? invited.token().id() : "";
    }

    /** Returns the CA fingerprint of the cluster being joined, or null if it is not known in advance. */
    default @Nullable String caFingerprint() {
        return this instanceof Invited invited ? invited.token().caFingerprint() : null;
    }

    /** Sends a request to a member, authenticated with this credential. */
    default CompletionStage<byte[]> call(NonMemberClient client, NodeAddress member, String subject, byte[] request) {
        if (this instanceof Trusted trusted) {
            byte[] unproven = new AdmissionProtocol.SignedRequest(new byte[0], request).encode();
            return client.callWithTrustBundle(member, trusted.own(), trusted.bundle(), subject, unproven)
                    .exceptionallyCompose(failure -> MembershipStepRunner.refuse(FailureCauses.describe(failure)
                            + ". If the address is correct, install a bundle with the certificates of both nodes "
                            + "on both nodes: \"xmpp cluster trust <bundle>\"."));
        }
        if (this instanceof Shared shared) {
            return client.call(
                    member,
                    shared.caFingerprint(),
                    subject,
                    binding -> new AdmissionProtocol.SignedRequest(
                                    shared.secret().proveRequest(request, binding), request)
                            .encode());
        }
        InviteToken token = ((Invited) this).token();
        return client.call(
                member,
                token.caFingerprint(),
                subject,
                binding -> new AdmissionProtocol.SignedRequest(token.proof(request, binding), request).encode());
    }
}
