package org.trestle.cluster.api;

import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The certificates with which the members authenticate each other. Thread-safe. */
public interface ClusterCertificates {
    /** @param isCurrent whether the current CA has issued it, and the member's former key is no longer accepted */
    record MemberCertificate(Instant validUntil, boolean isCurrent) {}

    /**
     * @param authority the fingerprint of the CA
     * @param members lacks those that have not recorded a certificate, because they are joining
     */
    record Status(String authority, Instant authorityValidUntil, Map<NodeId, MemberCertificate> members) {}

    /** Returns the status from memory, or null if this node has not served since it started. */
    @Nullable
    Status status();

    /**
     * Replaces the CA, and revokes all invitations. Completes when every member that is up has a new key from the new CA.
     * Fails with a {@link MembershipException} that says what to do.
     */
    CompletionStage<Status> rotate();
}
