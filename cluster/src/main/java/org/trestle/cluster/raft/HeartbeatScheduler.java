package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.roles.LeaderRole;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;

/**
 * Schedules a leader's heartbeats. A crashed process is detected by its closed connections, so heartbeats only need to
 * detect a silent leader: a few per election timeout, and fewer while the cluster is idle. Atomix alone sends each one
 * twice, forty times per second. The leader of a single-node cluster sends none.
 */
final class HeartbeatScheduler {
    private final RaftContext raft;
    private final LightweightHeartbeats lightweightHeartbeats;
    private final BlockedLeaderHandler blocked;
    private final Timers timers;
    private final Duration interval;
    private final Method cancel;
    private final Field appender;
    private final Method append;
    private volatile @Nullable LeaderRole leader;
    private volatile boolean onlyMember;

    /** @param interval the heartbeat interval while there are no entries to replicate */
    HeartbeatScheduler(
            RaftContext raft,
            LightweightHeartbeats lightweightHeartbeats,
            BlockedLeaderHandler blocked,
            Timers timers,
            Duration interval)
            throws ReflectiveOperationException {
        this.raft = raft;
        this.lightweightHeartbeats = lightweightHeartbeats;
        this.blocked = blocked;
        this.timers = timers;
        this.interval = interval;
        cancel = LeaderRole.class.getDeclaredMethod("cancelAppendTimer");
        cancel.setAccessible(true);
        appender = CachingRaftLog.field(LeaderRole.class, "appender");
        append = appender.getType().getDeclaredMethod("appendEntries", RaftMemberContext.class);
        append.setAccessible(true);
    }

    /** Starts the heartbeats if this node has become leader. Call periodically on the Raft thread. */
    void ensureRunning() {
        onlyMember = raft.getCluster().getRemoteMemberStates().isEmpty();
        if (!(raft.getRaftRole() instanceof LeaderRole role)) {
            leader = null;
        } else if (leader != role) {
            call(cancel, role); // Cancel Atomix's own heartbeat timer.
            lightweightHeartbeats.lead();
            leader = role;
            sendHeartbeats(role);
        }
    }

    /** Runs on the timer thread. The Raft thread is involved only if a member needs a full Atomix heartbeat. */
    private void sendHeartbeats(LeaderRole role) {
        if (leader != role || raft.getRaftRole() != role || !blocked.keepsLeading()) {
            return;
        }
        long idleDelayNanos = lightweightHeartbeats.round();
        for (RaftMemberContext member : raft.getCluster().getRemoteMemberStates()) {
            if (!lightweightHeartbeats.send(member)) {
                raft.getThreadContext().execute(() -> append(role, member));
            }
        }
        timers.after(interval.plusNanos(idleDelayNanos), () -> sendHeartbeats(role));
    }

    /**
     * Sends a heartbeat to a member that has just started, without waiting for the next round. Runs on the Raft thread.
     */
    void onMemberStarted(MemberId back) {
        LeaderRole role = leader;
        RaftMemberContext member = raft.getCluster().getMemberState(back);
        if (role != null && member != null) {
            append(role, member);
        }
    }

    private void append(LeaderRole role, RaftMemberContext member) {
        if (raft.getRaftRole() == role) {
            try {
                append.invoke(appender.get(role), member);
            } catch (ReflectiveOperationException impossible) {
                throw new IllegalStateException(impossible);
            }
        }
    }

    /** Returns whether this node leads a cluster of one. For tests. */
    boolean leadsAlone() {
        return leader != null && onlyMember;
    }

    private static void call(Method method, LeaderRole role) {
        try {
            method.invoke(role);
        } catch (ReflectiveOperationException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
