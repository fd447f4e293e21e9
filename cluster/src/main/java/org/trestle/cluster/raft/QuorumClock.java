package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.RaftMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * When this node was last known to be in touch with a quorum. As leader: the moment at which requests were sent that a
 * quorum has answered since. As follower: what the leader said of itself with its last message. Any thread.
 */
final class QuorumClock {
    /** In election time-outs; after one more a leader steps down by itself, which its followers may hear much later. */
    private static final int LAG = 3;

    private final Map<MemberId, Long> acks = new ConcurrentHashMap<>();
    private volatile long leaderHeard;
    private volatile boolean everHeard;
    private volatile long rest;
    private volatile long restsUntil;
    private final AtomicLong carried = new AtomicLong();
    private volatile long started;
    private volatile boolean leading;
    /** When this node led nobody but itself, for the last time since it leads; until then it was the quorum. */
    private volatile long alone;

    /** {@code member} answered something that this node, as leader, sent at {@code sent}. */
    void acknowledged(MemberId member, long sent) {
        acks.merge(member, sent, (a, b) -> a - b > 0 ? a : b);
    }

    /**
     * When this node, as leader, sent what that member has answered last. Until it has answered: when it was {@code heard} before,
     * or, where that is 0 because nobody knows, when this node began to lead.
     */
    long answered(MemberId member, long heard) {
        return acks.getOrDefault(member, heard == 0 ? started : heard);
    }

    /** The leader spoke at {@code now}, and had been in touch with a quorum {@code age} nanoseconds before. */
    void heardLeader(long now, long age) {
        if (!everHeard) {
            restsUntil = now;
        }
        leaderHeard = now;
        everHeard = true;
        carried.accumulateAndGet(now - Math.max(0, age), Math::max);
    }

    /** The leader, this node or another one, says that its next heartbeat comes so many nanoseconds later than usual. */
    void leaderRests(long now, long longer) {
        restsUntil = now + longer;
        rest = longer;
    }

    /** How much longer than usual the leader is silent while it has nothing to say. */
    long rest() {
        return rest;
    }

    /**
     * Nanoseconds since the leader was heard, or since the end of the rest that it has announced; a very long time when it was never
     * heard, or has been given up.
     */
    long leaderSilence(long now) {
        return everHeard ? Math.min(now - leaderHeard, now - restsUntil) : Long.MAX_VALUE;
    }

    /**
     * Whether the leader is heard, but so late that this follower's lease runs out all the same, as behind a line that is full. Who has
     * been out of touch for much longer is the one who is coming back.
     */
    boolean leaderLags(long now, Duration election) {
        long lag = now - carried.get() - 2 * rest;
        return !leading && lag > LAG * election.toNanos() && lag < 2 * LAG * election.toNanos();
    }

    /** The leader is known to be gone: its last words protect it no longer. */
    void giveUpLeader() {
        everHeard = false;
    }

    /** This node leads from now on: a quorum has just voted for it, and has acknowledged nothing yet. */
    void lead(long now) {
        acks.clear();
        started = now;
        alone = now;
        everHeard = false;
        leading = true;
    }

    /** This node leads no longer; what it heard as leader counts on. */
    void follow(MemberId self, Collection<RaftMember> members, long now) {
        if (leading) {
            carried.accumulateAndGet(asLeader(self, members, now), Math::max);
            leading = false;
        }
    }

    /** The last moment of touch with a quorum, whatever this node is; 0 when there was none. */
    long quorumHeard(MemberId self, Collection<RaftMember> members, long now) {
        return leading ? asLeader(self, members, now) : carried.get();
    }

    /** The last moment of touch with a quorum, as the leader of {@code members}. */
    long asLeader(MemberId self, Collection<RaftMember> members, long now) {
        List<Long> heard = new ArrayList<>();
        for (RaftMember member : members) {
            if (member.getType() == RaftMember.Type.ACTIVE && !member.memberId().equals(self)) {
                heard.add(acks.getOrDefault(member.memberId(), started) - now);
            }
        }
        int needed = (heard.size() + 1) / 2; // beside this node itself
        if (needed == 0) {
            alone = now;
            return now;
        }
        heard.sort(Comparator.reverseOrder());
        return now + Math.max(heard.get(needed - 1), alone - now);
    }
}
