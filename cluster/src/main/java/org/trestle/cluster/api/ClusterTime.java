package org.trestle.cluster.api;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** The operator's view of the cluster time. Thread-safe. */
public interface ClusterTime {
    /**
     * The cluster time as this node sees it.
     *
     * @param unconfirmed by how much the time that governs deletions is behind {@code time}
     * @param ignoredJump by how much the majority of the clocks is ahead of {@code time}, if it has jumped and the cluster
     *     has not followed; otherwise zero
     * @param needsAttention whether there is an unconfirmed jump other than a plausible downtime
     * @param offsets by how much the wall clock of each voter that has answered is ahead of the majority
     */
    record Status(
            Instant time,
            Duration unconfirmed,
            Duration ignoredJump,
            boolean needsAttention,
            Map<NodeId, Duration> offsets) {}

    /** Returns the state after the latest periodic comparison of the clocks. */
    Status status();

    /** Compares the clocks now. The stage does not fail. */
    CompletionStage<Status> compare();

    /**
     * Accepts the time of the majority's clocks, for all members. Fails with {@link ClusterUnavailableException} if no
     * majority answers and agrees.
     */
    CompletionStage<Status> confirm();
}
