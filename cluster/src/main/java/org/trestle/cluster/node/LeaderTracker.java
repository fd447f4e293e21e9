package org.trestle.cluster.node;

import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.ObservedLeaderChange;
import org.trestle.cluster.api.ObservedLeaderChange.StepDownReason;
import org.trestle.cluster.log.LogStatus;

/** Tracks the leader changes that this node observes. Written on the log's thread. */
final class LeaderTracker {
    private final Timers timers;
    private final NodeId self;
    private final BooleanSupplier wasPaused;
    private final Consumer<ObservedLeaderChange> listener;
    private volatile ObservedLeader seen = new ObservedLeader(null, 0, 0, null);

    /** While there is no leader, the last time at which the previous one was known to lead; otherwise 0. */
    private long lastLedNanos;

    private record ObservedLeader(
            @Nullable NodeId leader,
            long term,
            long nanos,
            @Nullable Instant at) {}

    /** @param wasPaused whether this process was paused recently */
    LeaderTracker(Timers timers, NodeId self, BooleanSupplier wasPaused, Consumer<ObservedLeaderChange> listener) {
        this.timers = timers;
        this.self = self;
        this.wasPaused = wasPaused;
        this.listener = listener;
    }

    /**
     * Updates the observed leader from the log's status, and notifies the listener if there was an election.
     *
     * @param sinceHeard returns the time since the last contact with a member, or null if there was none
     */
    void update(LogStatus status, Function<NodeId, @Nullable Duration> sinceHeard) {
        ObservedLeader before = seen;
        NodeId leader = status.leader();
        NodeId former = before.leader();
        boolean same = leader != null && leader.equals(former) && status.term() <= before.term();
        if (same) {
            lastLedNanos = 0; // The leader and its term are unchanged, so there is no election to report.
            return;
        }
        if (former != null && lastLedNanos == 0) {
            lastLedNanos = lastLed(former, status, sinceHeard);
        }
        if (leader == null) {
            return;
        }
        Instant now = timers.now();
        long nanos = timers.nanos();
        seen = new ObservedLeader(leader, status.term(), nanos, now);
        Duration gap = former == null ? null : Duration.ofNanos(Math.max(0, nanos - lastLedNanos));
        lastLedNanos = 0;
        listener.accept(
                new ObservedLeaderChange(now, status.term(), leader, former, gap, stepDownReason(before, status)));
    }

    private @Nullable StepDownReason stepDownReason(ObservedLeader before, LogStatus status) {
        if (!self.equals(before.leader())) {
            return null;
        }
        return status.handedOver() == before.term()
                ? StepDownReason.HANDED_OVER
                : wasPaused.getAsBoolean() ? StepDownReason.STOOD_STILL : null;
    }

    private long lastLed(NodeId former, LogStatus status, Function<NodeId, @Nullable Duration> sinceHeard) {
        long now = timers.nanos();
        if (former.equals(self)) {
            return status.handedOver() == seen.term() || status.lastQuorumContact() == 0
                    ? now
                    : status.lastQuorumContact();
        }
        Duration silence = sinceHeard.apply(former);
        return silence == null ? now : now - silence.toNanos();
    }

    @Nullable
    Duration since() {
        ObservedLeader last = seen;
        return last.leader() == null ? null : Duration.ofNanos(Math.max(0, timers.nanos() - last.nanos()));
    }

    @Nullable
    Instant at() {
        return seen.at();
    }
}
