package org.trestle.edge.forward;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Decides which cluster may use this edge. The methods must not block. */
public interface ClusterEnrollmentAuthorizer {
    /**
     * Enrolls a cluster: if {@code secret} matches the current enrollment token, stores the fingerprint of the
     * cluster's certificate. Completes with the reason for a refusal, or with an empty result on success.
     */
    CompletionStage<Optional<String>> enroll(String secret, String fingerprint);

    /**
     * Checks that a node's new control connection uses the enrolled cluster's certificate. Completes with the reason
     * for a refusal, or with an empty result on success.
     */
    CompletionStage<Optional<String>> admit(String fingerprint);

    /**
     * Returns whether the certificate with this fingerprint, which {@link #admit} accepted earlier, still belongs to
     * the enrolled cluster.
     */
    boolean isPinned(String fingerprint);

    /** Returns what was remembered when the edge started, or null if it was enrolled but has no usable record. */
    @Nullable
    ServedCluster servedBeforeStart();

    /** Stores the record for the next start, in the background. */
    void remember(ServedCluster served);
}
