package org.trestle.cluster.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.roles.LeaderRole;
import io.atomix.protocols.raft.roles.RaftRole;
import java.lang.reflect.Field;
import java.lang.reflect.Method;

/**
 * Commits the entries that a quorum has, regardless of which response reported them. Atomix advances the commit index
 * only on a response to a request with entries. If that response is late or lost, later heartbeat responses still
 * update the member's match index, but Atomix commits nothing. If the uncommitted entries are the first of the term,
 * the leader cannot accept commands, so no further request with entries follows and a healthy cluster stalls forever.
 * Runs on the Raft thread.
 */
final class CommitAdvancer {
    private final RaftContext raft;
    private final Field appender;
    private final Method commit;

    CommitAdvancer(RaftContext raft) throws ReflectiveOperationException {
        this.raft = raft;
        appender = LeaderRole.class.getDeclaredField("appender");
        appender.setAccessible(true);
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
