package org.trestle.cluster.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.roles.LeaderRole;
import io.atomix.protocols.raft.roles.RaftRole;
import java.lang.reflect.Field;
import java.lang.reflect.Method;

/**
 * Advances the leader's commit index whenever a quorum has stored further entries. Runs on the Raft thread.
 *
 * <p>This works around an Atomix bug. Atomix advances the commit index only when it gets the response to a request that
 * carried entries. If that response is late or lost, the entries stay uncommitted, even though later heartbeat
 * responses update the member's match index. A new leader accepts no commands until the first entries of its term are
 * committed, so it would never send entries again, and a healthy cluster would stall forever.
 */
final class CommitAdvancer {
    private final RaftContext raft;
    private final Field appender;
    private final Method commit;

    CommitAdvancer(RaftContext raft) throws ReflectiveOperationException {
        this.raft = raft;
        appender = CachingRaftLog.field(LeaderRole.class, "appender");
        commit = appender.getType().getDeclaredMethod("commitEntries");
        commit.setAccessible(true);
    }

    /** Commits the entries that a quorum is known to have. */
    void advance() {
        RaftRole role = raft.getRaftRole();
        if (!(role instanceof LeaderRole)
                || raft.getCommitIndex() >= raft.getLogWriter().getLastIndex()) {
            return;
        }
        try {
            commit.invoke(appender.get(role));
        } catch (ReflectiveOperationException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
