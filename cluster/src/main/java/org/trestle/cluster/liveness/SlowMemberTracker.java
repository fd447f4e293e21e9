package org.trestle.cluster.liveness;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;

/**
 * Finds the members that answer pings but apply log entries late, for example because of a slow disk, so that logins
 * and commands on other nodes do not wait for them. For each member it times one entry at a time. Thread-safe.
 *
 * <p>A member is slow if it is 750 ms behind, or took more than 250 ms for three entries in a row. Revocations and operators' changes still
 * wait for it, for at most the lease. A change that takes a JID from it waits for as long as it answers and serves.
 */
final class SlowMemberTracker {
    /** A member is slow after this many late entries in a row, and until it applies one in time. */
    private static final int LATE_ENTRIES = 3;

    /** A member is also slow while it is behind by this many times {@link #lateNanos}. */
    private static final int OVERDUE_FACTOR = 3;

    private static final long NO_ENTRY = 0;

    private final Timers timers;
    private final long lateNanos;
    private final ToLongFunction<NodeId> applied;
    private final Map<NodeId, Timing> timings = new ConcurrentHashMap<>();

    /**
     * @param index the entry that is being timed, or {@link #NO_ENTRY}
     * @param late the number of consecutive entries that the member has applied late
     */
    private record Timing(long index, long sinceNanos, int late) {}

    /** @param applied returns the applied index that a member has reported */
    SlowMemberTracker(Timers timers, LeaseTiming lease, ToLongFunction<NodeId> applied) {
        this.timers = timers;
        this.lateNanos = lease.ping().toNanos();
        this.applied = applied;
    }

    /** Starts timing an entry that this node has applied, unless the member has it or is being timed already. */
    void time(NodeId member, long index) {
        if (applied.applyAsLong(member) < index) {
            timings.compute(
                    member,
                    (id, old) -> old != null && old.index() != NO_ENTRY
                            ? old
                            : new Timing(index, timers.nanos(), old == null ? 0 : old.late()));
        }
    }

    /** Ends the timing of the entries that members have applied meanwhile. */
    void update() {
        for (NodeId member : timings.keySet()) {
            timings.computeIfPresent(member, (id, old) -> {
                if (old.index() == NO_ENTRY || applied.applyAsLong(member) < old.index()) {
                    return old;
                }
                return timers.nanos() - old.sinceNanos() > lateNanos
                        ? new Timing(NO_ENTRY, 0, Math.min(LATE_ENTRIES, old.late() + 1))
                        : null;
            });
        }
    }

    boolean isSlow(NodeId member) {
        Timing timing = timings.get(member);
        return timing != null
                && (timing.late() >= LATE_ENTRIES
                        || (applied.applyAsLong(member) < timing.index()
                                && timers.nanos() - timing.sinceNanos() > OVERDUE_FACTOR * lateNanos));
    }
}
