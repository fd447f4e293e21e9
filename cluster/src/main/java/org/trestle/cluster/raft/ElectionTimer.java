package org.trestle.cluster.raft;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.roles.FollowerRole;
import io.atomix.protocols.raft.roles.RaftRole;
import io.atomix.utils.concurrent.Scheduled;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;

/**
 * Ensures that a follower always has exactly one election timer. Atomix drops the timer permanently if it fires while
 * the node is still applying entries committed before its start. If that happens to a majority, for example after
 * restarting all nodes on a busy host, no election ever starts again. Runs on the Raft thread.
 */
final class ElectionTimer {
    private final RaftContext raft;
    private final QuorumContactTracker clock;
    private final Timers timers;
    private final Field timer;
    private final Field random;
    private final Method sendPolls;
    private volatile @Nullable Scheduled own;

    ElectionTimer(RaftContext raft, QuorumContactTracker clock, Timers timers) throws ReflectiveOperationException {
        this.raft = raft;
        this.clock = clock;
        this.timers = timers;
        timer = CachingRaftLog.field(FollowerRole.class, "heartbeatTimer");
        random = CachingRaftLog.field(FollowerRole.class, "random");
        sendPolls = FollowerRole.class.getDeclaredMethod("sendPollRequests");
        sendPolls.setAccessible(true);
    }

    /** Restarts the timer if it was dropped, and lets it start an election as soon as {@link #mayStand} allows. */
    void ensureRunning() {
        RaftRole role = raft.getRaftRole();
        if (raft.getRole() != RaftServer.Role.FOLLOWER || !(role instanceof FollowerRole follower)) {
            return;
        }
        if (running(role) == null) {
            await(follower, timeoutNanos(follower));
        }
    }

    /** Lets the only voter of a cluster elect itself without a timeout, because it has no leader to wait for. */
    void expireIfAlone() {
        if (raft.getRaftRole() instanceof FollowerRole role
                && raft.getCluster().getActiveMemberStates().isEmpty()
                && running(role) instanceof Scheduled atomix) {
            atomix.cancel();
            await(role, 0);
        }
    }

    /**
     * Starts an election now because the leader is gone. Any running election timer is cancelled first. If it were left
     * to fire, this follower would end up with two timers, and would keep starting elections despite a healthy leader.
     */
    void fire() {
        if (!(raft.getRaftRole() instanceof FollowerRole role)) {
            return;
        }
        try {
            if (timer.get(role) instanceof Scheduled running) {
                running.cancel();
            }
            raft.setLeader(null);
            sendPolls.invoke(role);
        } catch (ReflectiveOperationException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /**
     * Keeps this follower from starting a needless election while it receives only lightweight heartbeats. Those
     * heartbeats bypass Atomix, so they do not reset Atomix's election timer. This method replaces that timer with one
     * that first checks when the leader was last heard. The replacement lasts until Atomix restarts its own timer. Runs
     * on an event loop.
     */
    @SuppressWarnings("ReferenceEquality")
    void onHeartbeat() {
        if (own == null || running(raft.getRaftRole()) != own) {
            raft.getThreadContext().execute(this::replace);
        }
    }

    private @Nullable Object running(RaftRole role) {
        try {
            return role instanceof FollowerRole ? timer.get(role) : null;
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void replace() {
        // Replace Atomix's election timer only while a leader is known. Without a leader, the timer drives an election
        // in progress and must keep running.
        if (raft.getRaftRole() instanceof FollowerRole role
                && raft.getLeader() != null
                && running(role) instanceof Scheduled atomix
                && atomix != own) {
            atomix.cancel();
            await(role, timeoutNanos(role));
        }
    }

    /** Returns a duration between one and two election timeouts, using Atomix's random generator. */
    private long timeoutNanos(FollowerRole role) {
        long election = raft.getElectionTimeout().toNanos();
        try {
            return election + (long) (((Random) random.get(role)).nextDouble() * election);
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** Waits until the leader has been silent for {@code timeoutNanos} nanoseconds. */
    private void await(FollowerRole role, long timeoutNanos) {
        long remainingNanos = Math.max(0, timeoutNanos - clock.leaderSilence(timers.nanos()));
        Scheduled next =
                raft.getThreadContext().schedule(Duration.ofNanos(remainingNanos), () -> onTimeout(role, timeoutNanos));
        own = next;
        run(role, next);
    }

    private void run(FollowerRole role, @Nullable Scheduled next) {
        try {
            timer.set(role, next);
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void onTimeout(FollowerRole role, long timeoutNanos) {
        if (raft.getRaftRole() != role || running(role) != own) {
            return;
        }
        if (clock.leaderSilence(timers.nanos()) < timeoutNanos) {
            await(role, timeoutNanos);
        } else if (mayStand()) {
            fire();
        } else {
            // This node is still applying entries that were committed before it started, so it cannot start an election
            // yet.
            run(role, null);
        }
    }

    /**
     * A node that is replaying its log would be a slow leader. Atomix also waits for the first commit index that it has heard of,
     * which only a leader can confirm. That wait would never end if no other node can be elected.
     */
    private boolean mayStand() {
        return raft.getState() == RaftContext.State.READY || !((ApplyThrottle) raft.getServiceManager()).isApplying();
    }
}
