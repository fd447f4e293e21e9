package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.roles.LeaderRole;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.time.Timers;

/**
 * A leader's heartbeats. A process that ends is noticed by its connections, so they are for leaders that are silent: a few in each
 * election time-out, and fewer while nobody is served. Atomix sends two for one, forty times a second. A leader alone has none.
 */
final class Heartbeats {
    private final RaftContext raft;
    private final QuietBeats quiet;
    private final Timers timers;
    private final Duration between;
    private final Method cancel;
    private final Field appender;
    private final Method append;
    private volatile @Nullable LeaderRole leader;
    private volatile boolean alone;

    /** @param between two of them, while there is nothing else to say */
    Heartbeats(RaftContext raft, QuietBeats quiet, Timers timers, Duration between)
            throws ReflectiveOperationException {
        this.raft = raft;
        this.quiet = quiet;
        this.timers = timers;
        this.between = between;
        cancel = LeaderRole.class.getDeclaredMethod("cancelAppendTimer");
        cancel.setAccessible(true);
        appender = LeaderRole.class.getDeclaredField("appender");
        appender.setAccessible(true);
        append = appender.getType().getDeclaredMethod("appendEntries", RaftMemberContext.class);
        append.setAccessible(true);
    }

    /** Begins when this node has become the leader; to be called now and then, on the Raft thread. */
    void keep() {
        alone = raft.getCluster().getRemoteMemberStates().isEmpty();
        if (!(raft.getRaftRole() instanceof LeaderRole role)) {
            leader = null;
        } else if (leader != role) {
            call(cancel, role); // Atomix's own
            quiet.lead();
            leader = role;
            beat(role);
        }
    }

    /** On the thread of the timers: the Raft thread has no part in it, unless a member is to have one of Atomix's. */
    private void beat(LeaderRole role) {
        if (leader != role || raft.getRaftRole() != role) {
            return;
        }
        long longer = quiet.round();
        for (RaftMemberContext member : raft.getCluster().getRemoteMemberStates()) {
            if (!quiet.tell(member)) {
                raft.getThreadContext().execute(() -> append(role, member));
            }
        }
        timers.after(between.plusNanos(longer), () -> beat(role));
    }

    /** A member that has just started need not wait for the next round. On the Raft thread. */
    void greet(MemberId back) {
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

    /** Whether this node leads nobody but itself; for tests. */
    boolean silent() {
        return leader != null && alone;
    }

    private static void call(Method method, LeaderRole role) {
        try {
            method.invoke(role);
        } catch (ReflectiveOperationException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
