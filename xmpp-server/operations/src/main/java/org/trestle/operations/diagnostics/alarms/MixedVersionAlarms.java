package org.trestle.operations.diagnostics.alarms;

import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.operations.cluster.ClusterCapability;

/** Raises an alarm for an upgrade that has not been completed. The time counts from when this process first noticed it. */
public final class MixedVersionAlarms implements AlarmTracker.Source {
    private static final Duration MAX_UPGRADE_TIME = Duration.ofHours(1);

    private final Cluster cluster;
    private final LongSupplier nanos;
    private volatile @Nullable Long mixedSinceNanos;

    public MixedVersionAlarms(Cluster cluster, LongSupplier nanos) {
        this.cluster = cluster;
        this.nanos = nanos;
    }

    @Override
    public List<Alarm> now() {
        List<ClusterStatus.Peer> members = cluster.status().peers();
        int highest = members.stream()
                .mapToInt(member -> cluster.levelOf(member.id()))
                .max()
                .orElse(0);
        int level = cluster.level();
        if (level >= highest) {
            mixedSinceNanos = null;
            return List.of();
        }
        long now = nanos.getAsLong();
        Long known = mixedSinceNanos;
        long since = known == null ? now : known;
        mixedSinceNanos = since;
        if (now - since < MAX_UPGRADE_TIME.toNanos()) {
            return List.of();
        }
        String older = members.stream()
                .filter(member -> cluster.levelOf(member.id()) < highest)
                .map(ClusterStatus.Peer::name)
                .collect(Collectors.joining(", "));
        return List.of(new Alarm(
                ClusterCapability.VERSIONS_MIXED,
                "cluster",
                "error",
                "an upgrade is unfinished, so the cluster stays at feature level " + level + " instead of " + highest,
                "upgrade " + older
                        + ", or remove a node that is permanently lost; \"xmpp cluster status\" shows the versions"));
    }
}
