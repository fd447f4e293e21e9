package org.trestle.cluster.membership;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;

/**
 * Keeps a node from admitting a newcomer and joining another cluster at the same time. The newcomer would give up its own
 * data for a cluster that then no longer exists. Whichever of the two begins later is refused. Thread-safe.
 */
final class JoinInterlock {
    /** An admitted node has become a member within this time, or has given up. */
    static final Duration ARRIVAL_TIMEOUT = Duration.ofMinutes(1);

    /** @param cluster the CA fingerprint of the cluster that has admitted the node */
    private record Newcomer(String name, String cluster, long admittedNanos) {}

    private final LongSupplier nanos;

    /** Guarded by its own monitor, as is {@link #isJoining}. */
    private final Map<NodeId, Newcomer> newcomers = new HashMap<>();

    private boolean isJoining;

    JoinInterlock(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Records an admission, unless this node is joining. Returns whether the node may be admitted. */
    boolean tryAdmit(NodeId node, String name, String cluster) {
        synchronized (newcomers) {
            forgetExpired();
            if (!isJoining) {
                newcomers.put(node, new Newcomer(name, cluster, nanos.getAsLong()));
            }
            return !isJoining;
        }
    }

    /**
     * Refuses admissions until {@link #endJoin}, unless a newcomer is on its way.
     *
     * @param cluster the CA fingerprint of this node's present cluster
     * @param isRemoved whether that cluster has removed a node
     * @return the name of that newcomer, or null if the join may begin
     */
    @Nullable
    String beginJoin(String cluster, Predicate<NodeId> isRemoved) {
        synchronized (newcomers) {
            forgetExpired();
            newcomers.keySet().removeIf(isRemoved);
            newcomers.values().removeIf(newcomer -> !newcomer.cluster().equals(cluster));
            isJoining = newcomers.isEmpty();
            return isJoining ? null : newcomers.values().iterator().next().name();
        }
    }

    void endJoin() {
        synchronized (newcomers) {
            isJoining = false;
        }
    }

    private void forgetExpired() {
        long now = nanos.getAsLong();
        newcomers.values().removeIf(newcomer -> now - newcomer.admittedNanos() > ARRIVAL_TIMEOUT.toNanos());
    }
}
