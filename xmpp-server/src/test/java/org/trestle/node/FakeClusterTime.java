package org.trestle.node;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterTime;

/** The time of a cluster that was switched off for ten days, and in which only this node answers. */
final class FakeClusterTime implements ClusterTime {
    private final Cluster cluster;
    private Duration unconfirmed = Duration.ofDays(10);

    FakeClusterTime(Cluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public Status status() {
        return new Status(
                new FrozenTimers().now(),
                unconfirmed,
                Duration.ZERO,
                !unconfirmed.isZero(),
                Map.of(cluster.self(), Duration.ZERO));
    }

    @Override
    public CompletionStage<Status> compare() {
        return CompletableFuture.completedFuture(status());
    }

    @Override
    public CompletionStage<Status> confirm() {
        unconfirmed = Duration.ZERO;
        return compare();
    }
}
