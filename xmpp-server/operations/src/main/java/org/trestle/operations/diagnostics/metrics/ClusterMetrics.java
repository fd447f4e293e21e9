package org.trestle.operations.diagnostics.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.function.BooleanSupplier;
import java.util.function.ToDoubleFunction;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeRole;

/**
 * Publishes metrics about this node's view of the cluster. All values in one scrape come from the same snapshot of the
 * cluster status.
 */
public final class ClusterMetrics implements MetricsScraper.Source {
    private final Cluster cluster;
    private final MeterRegistry registry;
    private final MultiGauge members;
    private volatile ClusterStatus status;

    /** @param ready whether the node accepts clients */
    public ClusterMetrics(Cluster cluster, BooleanSupplier ready, MeterRegistry registry) {
        this.cluster = cluster;
        this.registry = registry;
        this.status = cluster.status();
        this.members = MultiGauge.builder("cluster.member.up").register(registry);
        gauge("cluster.has.quorum", now -> flag(cluster.serving()));
        gauge("cluster.has.leader", now -> flag(now.leader() != null && now.role() != NodeRole.NO_QUORUM));
        gauge("cluster.is.leader", now -> flag(now.role() == NodeRole.LEADER));
        gauge("cluster.term", ClusterStatus::term);
        gauge("cluster.commit.index", ClusterStatus::commitIndex);
        // The log of a node that waits for its cluster has one voter, but that log is not the cluster's.
        gauge("cluster.voters", now -> now.awaitsCluster() ? 0 : now.voters());
        gauge("cluster.voters.up", now -> now.awaitsCluster() ? 0 : now.votersUp());
        gauge("cluster.failure.tolerance", now -> now.awaitsCluster() ? -1 : now.failureTolerance());
        gauge("cluster.feature.level", now -> cluster.level());
        gauge("xmpp.ready", now -> flag(ready.getAsBoolean()));
    }

    private void gauge(String name, ToDoubleFunction<ClusterStatus> value) {
        Gauge.builder(name, () -> value.applyAsDouble(status)).register(registry);
    }

    private static int flag(boolean value) {
        return value ? 1 : 0;
    }

    @Override
    public void update() {
        status = cluster.status();
        members.register(
                status.peers().stream()
                        .map(peer -> MultiGauge.Row.of(
                                Tags.of("member", peer.name(), "id", peer.id().value()), flag(peer.up())))
                        .toList(),
                true);
    }
}
