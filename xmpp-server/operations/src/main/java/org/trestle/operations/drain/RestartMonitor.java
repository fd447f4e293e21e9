package org.trestle.operations.drain;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.xmpp.policy.DrainingNodes;

/**
 * Tells a restart that makes progress from one that blocks the others, and raises the alarm for the latter. The holder of the
 * {@link RestartSlot} makes progress when it takes the slot, begins or ends its drain, stops or returns. Thread-safe.
 */
public final class RestartMonitor implements AlarmTracker.Source {
    public static final String RESTART_BLOCKED = "restartBlocked";

    /** This covers the longest step of a restart, which is a drain of one minute and the stop that follows it. */
    static final Duration STALL_TIMEOUT = Duration.ofSeconds(90);

    /** A machine that is switched off may run on a battery, so it waits only this long unless the holder is draining. */
    static final Duration SHORT_STALL_TIMEOUT = Duration.ofSeconds(30);

    private record Step(long version, boolean up, boolean draining) {}

    private record Observation(Step step, long sinceNanos) {}

    private final Cluster cluster;
    private final Timers timers;
    private final Object lock = new Object();
    private @Nullable Observation latest;

    public RestartMonitor(Cluster cluster, Timers timers) {
        this.cluster = cluster;
        this.timers = timers;
    }

    /** Records the holder's step. The slot calls this every second, so that a stall counts before anybody waits. */
    void observe(RestartSlot.Holder holder) {
        observation(holder);
    }

    private Observation observation(RestartSlot.Holder holder) {
        Peer member = holder.memberOf(cluster);
        boolean up = member != null && member.up();
        Step step = new Step(
                holder.version(),
                up,
                member != null && up && new DrainingNodes(cluster.tables()).contains(member.id()));
        synchronized (lock) {
            if (latest == null || !latest.step().equals(step)) {
                latest = new Observation(step, timers.nanos());
            }
            return latest;
        }
    }

    /**
     * Returns whether the holder has stayed in one step for too long.
     *
     * @param urgent whether the member that asks is being stopped or switched off
     */
    boolean isStalled(RestartSlot.Holder holder, boolean urgent) {
        Observation seen = observation(holder);
        Duration timeout = STALL_TIMEOUT;
        if (urgent && !seen.step().draining()) {
            timeout = SHORT_STALL_TIMEOUT;
        } else if (holder.reboots() && !seen.step().up()) {
            timeout = RestartSlot.MAX_HOLD_TIME;
        }
        return timers.nanos() - seen.sinceNanos() >= timeout.toNanos();
    }

    @Override
    public List<Alarm> now() {
        if (!cluster.serving()) {
            return List.of(); // The rows may be outdated.
        }
        Map<String, String> reasons = new LinkedHashMap<>();
        RestartSlot.Holder holder = RestartSlot.holder(cluster);
        Peer holding = holder == null ? null : holder.memberOf(cluster);
        if (holder != null && holding != null && isStalled(holder, false)) {
            reasons.put(
                    holding.name(),
                    holding.name()
                            + (holding.up()
                                    ? " holds the restart slot, but its restart makes no progress"
                                    : " has not returned from its restart"));
        }
        for (IncompleteRestarts.Pending pending : new IncompleteRestarts(cluster).pending()) {
            Peer member = pending.member();
            boolean mayReturn = !member.up() && holding != null && holding.id().equals(member.id());
            if (!pending.isBeingVerified() && !mayReturn) {
                reasons.put(member.name(), pending.description());
            }
        }
        return reasons.entrySet().stream()
                .map(reason -> new Alarm(
                        RESTART_BLOCKED,
                        reason.getKey(),
                        "error",
                        "restarts are blocked: " + reason.getValue(),
                        "repair " + reason.getKey()
                                + ", or accept its state with \"trestle node restart-slot release\""))
                .toList();
    }
}
