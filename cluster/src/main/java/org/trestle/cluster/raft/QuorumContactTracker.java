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
 * Tracks this node's last known contact with a quorum. On a leader, that is the send time of the latest requests that a
 * quorum has answered. On a follower, it is the time that the leader reported in its last message. Thread-safe.
 */
final class QuorumContactTracker {
    /**
     * A follower treats the leader as lost when the leader's last known contact with a quorum is this many election
     * timeouts old. The leader steps down by itself one timeout later. Followers do not wait for that, because on a
     * slow link the news could take much longer to reach them.
     */
    private static final int MAX_LAG_TIMEOUTS = 3;

    private final Map<MemberId, Long> acks = new ConcurrentHashMap<>();
    private volatile long leaderHeard;
    private volatile boolean everHeard;
    private volatile long idleDelay;
    private volatile long idleUntil;
    private final AtomicLong lastQuorumContact = new AtomicLong();

    /** Like {@link #lastQuorumContact}, but as if the leader's messages had taken no time to arrive. */
    private final AtomicLong reportedContact = new AtomicLong();

    /** Whether the leader's last message could renew the lease, which its first one may not. */
    private volatile boolean hasLease;

    private volatile long started;
    private volatile boolean leading;
    /**
     * The last time during the current leadership at which this node was the only voter, and thus a quorum by itself.
     */
    private volatile long lastSoleVoterNanos;

    /** Records that {@code member} answered a request that this leader sent at {@code sent}. */
    void acknowledged(MemberId member, long sent) {
        acks.merge(member, sent, (a, b) -> a - b > 0 ? a : b);
    }

    /**
     * Returns the time of the last confirmed contact with a member, which is the send time of the latest request that
     * it has answered. If it has answered none, the result is {@code heard}, the time of the last traffic from it. If
     * {@code heard} is 0 (unknown), the result is the time at which this node became leader.
     */
    long answered(MemberId member, long heard) {
        return acks.getOrDefault(member, heard == 0 ? started : heard);
    }

    /**
     * Records that a message from the leader arrived at {@code now}. The message reports that the leader's last contact
     * with a quorum was {@code age} nanoseconds ago.
     *
     * @param leaseLimit see {@link MemberClocks#leaseLimit}
     */
    void heardLeader(long now, long age, long leaseLimit) {
        if (!everHeard) {
            idleUntil = now;
        }
        leaderHeard = now;
        everHeard = true;
        hasLease = leaseLimit != MemberClocks.NO_LEASE;
        long reported = now - Math.max(0, age);
        reportedContact.accumulateAndGet(reported, Math::max);
        lastQuorumContact.accumulateAndGet(Math.min(reported, leaseLimit), Math::max);
    }

    /**
     * Records that the leader, which may be this node, delays its next heartbeat by {@code delayNanos} because the
     * cluster is idle.
     */
    void leaderAnnouncedDelay(long now, long delayNanos) {
        idleUntil = now + delayNanos;
        idleDelay = delayNanos;
    }

    /** Returns the extra delay between heartbeats that the leader has announced for an idle cluster. */
    long idleDelay() {
        return idleDelay;
    }

    /**
     * Returns how long the leader has been silent, in nanoseconds. Any heartbeat delay that the leader announced for an
     * idle cluster does not count as silence. Returns {@link Long#MAX_VALUE} if the leader was never heard or is
     * considered lost.
     */
    long leaderSilence(long now) {
        return everHeard ? Math.min(now - leaderHeard, now - idleUntil) : Long.MAX_VALUE;
    }

    /**
     * Returns whether the leader's messages arrive so late that this follower's lease will expire, for example on a
     * saturated link.
     *
     * <p>The result is true if the last known quorum contact is more than {@link #MAX_LAG_TIMEOUTS} election timeouts
     * old, but less than twice that. An even older contact means that this node itself was disconnected or paused.
     */
    boolean leaderLags(long now, Duration election) {
        long reportedLag = now - Math.max(reportedContact.get(), lastQuorumContact.get()) - 2 * idleDelay;
        // The lease also loses the time that the messages take, so it may expire before the reported contact is old.
        long leaseLag = hasLease ? now - lastQuorumContact.get() - 2 * idleDelay : 0;
        long lag = Math.max(reportedLag, leaseLag - election.toNanos());
        return !leading
                && lag > MAX_LAG_TIMEOUTS * election.toNanos()
                && lag < 2 * MAX_LAG_TIMEOUTS * election.toNanos();
    }

    /** Notes that the leader is gone, so that its recent messages no longer prevent an election. */
    void giveUpLeader() {
        everHeard = false;
    }

    /** Notes that this node has become leader. A quorum has just voted for it but has not acknowledged anything yet. */
    void lead(long now) {
        acks.clear();
        started = now;
        lastSoleVoterNanos = now;
        everHeard = false;
        leading = true;
    }

    /** Notes that this node is no longer leader. Its last quorum contact as leader remains valid. */
    void follow(MemberId self, Collection<RaftMember> members, long now) {
        if (leading) {
            lastQuorumContact.accumulateAndGet(asLeader(self, members, now), Math::max);
            leading = false;
        }
    }

    /** Returns the time of the last quorum contact in any role, or 0 if there was none. */
    long quorumHeard(MemberId self, Collection<RaftMember> members, long now) {
        return leading ? asLeader(self, members, now) : lastQuorumContact.get();
    }

    /** Returns the last time at which this node, as the leader, was in contact with a quorum of {@code members}. */
    long asLeader(MemberId self, Collection<RaftMember> members, long now) {
        List<Long> heard = new ArrayList<>();
        for (RaftMember member : members) {
            if (member.getType() == RaftMember.Type.ACTIVE && !member.memberId().equals(self)) {
                heard.add(acks.getOrDefault(member.memberId(), started) - now);
            }
        }
        int needed = (heard.size() + 1) / 2; // The number of voters that a quorum needs besides this node.
        if (needed == 0) {
            lastSoleVoterNanos = now;
            return now;
        }
        heard.sort(Comparator.reverseOrder());
        return now + Math.max(heard.get(needed - 1), lastSoleVoterNanos - now);
    }
}
