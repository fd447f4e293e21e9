package org.trestle.edge.forward;

import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Decides which cluster may use this edge. The methods must not block. */
public interface ClusterGate {
    /** Pins a certificate if the secret is that of the current token. Completes with the cause of a refusal, if any. */
    CompletionStage<Optional<String>> enroll(String secret, String fingerprint);

    /** Checks the certificate of a new control link. Completes with the cause of a refusal, if any. */
    CompletionStage<Optional<String>> admit(String fingerprint);

    /** Returns whether a certificate that was admitted is still pinned. */
    boolean isPinned(String fingerprint);
}
