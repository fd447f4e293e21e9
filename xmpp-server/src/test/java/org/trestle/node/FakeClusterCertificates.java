package org.trestle.node;

import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterCertificates;

/** Certificates with constant dates, of which only this node's is recorded. */
record FakeClusterCertificates(Cluster cluster) implements ClusterCertificates {
    @Override
    public Status status() {
        return new Status(
                "5a".repeat(32),
                Instant.parse("2046-11-16T15:30:00Z"),
                Map.of(cluster.self(), new MemberCertificate(Instant.parse("2036-11-18T15:30:00Z"), true)));
    }

    @Override
    public CompletionStage<Status> rotate() {
        return CompletableFuture.completedFuture(status());
    }
}
