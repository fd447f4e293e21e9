package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Sends lightweight heartbeats while the leader has no entries to replicate. Such a heartbeat and its response are
 * one-way messages, handled on the event loop that reads them, whereas an Atomix request wakes three threads on each
 * node. A member that lacks entries or does not respond gets a full Atomix heartbeat. Every member also gets a full
 * heartbeat occasionally, to keep Atomix's bookkeeping current.
 */
final class LightweightHeartbeats {
    private static final String HEARTBEAT = "beat";
    static final String ANSWER = "beating";
    static final long NO_FLUSH_TIME = -1;
    /** Every this many rounds, each member gets a full Atomix heartbeat. */
    private static final int FULL_HEARTBEAT_EVERY = 30;
    /**
     * The number of election timeouts for which the cluster must be idle, with all members responding, before the
     * leader switches to the longer heartbeat interval. The wait gives late pre-vote responses time to arrive. Such a
     * response restarts Atomix's own election timer, which would expire before the next heartbeat if the interval were
     * already longer.
     */
    private static final int STABLE_TIMEOUTS = 10;
    /**
     * The value of the third field of a heartbeat response. It tells a leader of release 1.6.0 that this follower tolerates the longer
     * heartbeat interval that the leader announces in an idle cluster.
     */
    private static final long SUPPORTS_IDLE_DELAY = 1;
    /** A member that has missed this many heartbeats gets a full Atomix heartbeat. */
    private static final int MAX_MISSED = 2;

    private final RaftContext raft;
    private final PeerTransport transport;
    private final Timers timers;
    private final RaftMessageSender link;
    private final QuorumContactTracker clock;
    private final long intervalNanos;
    /** For each member, the send time of the latest lightweight heartbeat that it has answered. */
    private final Map<NodeId, Long> answers = new ConcurrentHashMap<>();

    /**
     * The flush times in a member's response.
     *
     * @param medianNanos is {@link #NO_FLUSH_TIME} if the member is about to stop
     * @param currentNanos see {@link TimedLogDisk#flushNanos}
     */
    private record DiskReport(long medianNanos, long currentNanos) {
        static final DiskReport NONE = new DiskReport(NO_FLUSH_TIME, 0);
    }

    private final Map<NodeId, DiskReport> diskReports = new ConcurrentHashMap<>();

    private final BooleanSupplier idle;
    private final long idleDelayNanos;
    private final long stableNanos;
    /**
     * The last time at which the cluster was not idle, because a client was connected or a member was not responding
     * normally.
     */
    private volatile long lastActive;
    /**
     * The extra delay, in nanoseconds, that preceded the current heartbeat round. It is 0 unless the cluster is idle.
     */
    private long before;
    /** The extra delay, in nanoseconds, before the next heartbeat round. It is 0 unless the cluster is idle. */
    private long next;

    private int rounds;
    private volatile long slowestFlushNanos;

    /** Handles a heartbeat on a follower. Called on an event loop. */
    @FunctionalInterface
    interface HeartbeatListener {
        void leader(long term, long commit, long quorumAge, long idleDelay, long leaseLimit);
    }

    /**
     * @param tuning supplies the heartbeat interval
     * @param idle whether no client is connected to any node
     */
    LightweightHeartbeats(
            RaftContext raft,
            PeerTransport transport,
            Timers timers,
            RaftMessageSender link,
            QuorumContactTracker clock,
            LogTuning tuning,
            BooleanSupplier idle) {
        this.raft = raft;
        this.transport = transport;
        this.timers = timers;
        this.link = link;
        this.clock = clock;
        this.intervalNanos = tuning.heartbeatInterval().toNanos();
        this.idleDelayNanos = tuning.idleDelay().toNanos();
        this.stableNanos = tuning.election().multipliedBy(STABLE_TIMEOUTS).toNanos();
        this.idle = idle;
    }

    /** @param flushNanos supplies the median flush time that this node reports to its leader, or {@link #NO_FLUSH_TIME} */
    void receive(LongSupplier flushNanos, HeartbeatListener listener) {
        transport.onMessage(HEARTBEAT, (from, body) -> {
            if (body.readableBytes() < 7 * Long.BYTES) {
                return;
            }
            long term = body.readLong();
            long commit = body.readLong();
            long age = body.readLong();
            long sent = body.readLong();
            if (follows(from, term)) {
                long idleDelay = body.readLong();
                slowestFlushNanos = body.readLong();
                listener.leader(term, commit, age, idleDelay, body.readLong());
                transport.send(
                        from,
                        ANSWER,
                        message(6)
                                .writeLong(term)
                                .writeLong(sent)
                                .writeLong(SUPPORTS_IDLE_DELAY)
                                .writeLong(flushNanos.getAsLong())
                                .writeLong(CachingRaftLog.flusherOf(raft).disk().flushNanos())
                                .writeLong(timers.nanos()));
            }
            // If this node is not a follower of the sender, it does not answer. The sender then falls back to a full
            // Atomix heartbeat, and learns this node's term from the response.
        });
        transport.onMessage(ANSWER, (from, body) -> {
            if (body.readableBytes() >= 6 * Long.BYTES && body.readLong() == raft.getTerm() && leads()) {
                long sent = Math.min(body.readLong(), timers.nanos());
                answers.merge(from, sent, Math::max);
                clock.acknowledged(MemberIds.member(from), sent);
                body.skipBytes(Long.BYTES); // This is SUPPORTS_IDLE_DELAY.
                long median = body.readLong();
                long current = body.readLong();
                diskReports.put(from, new DiskReport(median, Math.max(0, current)));
                link.recordClock(MemberIds.member(from), body.readLong());
            }
        });
    }

    /** Returns the current flush time that a member has last reported to this leader, or 0. */
    long flushNanos(MemberId member) {
        return diskReport(MemberIds.node(member)).currentNanos();
    }

    /** Returns whether a member has reported its flush time, and is not about to stop. */
    boolean offersDisk(MemberId member) {
        return diskReport(MemberIds.node(member)).medianNanos() != NO_FLUSH_TIME;
    }

    private DiskReport diskReport(NodeId member) {
        return diskReports.getOrDefault(member, DiskReport.NONE);
    }

    /** Returns the flush time of the slowest member according to the leader, or 0 if it is unknown. */
    long slowestFlushNanos() {
        return slowestFlushNanos;
    }

    private static ByteBuf message(int numbers) {
        return Unpooled.buffer(numbers * Long.BYTES);
    }

    /**
     * Returns whether this node is a follower of {@code from} in {@code term}. Comparing the leader and the term is not
     * enough: a deposed leader may already know its successor, but keeps the leader role until it receives an Atomix
     * request.
     */
    private boolean follows(NodeId from, long term) {
        RaftMember leader = raft.getLeader();
        return raft.getRole() == RaftServer.Role.FOLLOWER
                && leader != null
                && leader.memberId().equals(MemberIds.member(from))
                && raft.getTerm() == term;
    }

    private boolean leads() {
        return raft.getRole() == RaftServer.Role.LEADER;
    }

    /**
     * Starts a heartbeat round. The same thread then calls {@link #send} for each member.
     *
     * @return the extra delay before the next round, in nanoseconds
     */
    long round() {
        rounds++;
        slowestFlushNanos = raft.getCluster().getRemoteMemberStates().stream()
                .mapToLong(member -> diskReport(node(member)).medianNanos())
                .reduce(CachingRaftLog.flusherOf(raft).durations().median(), Math::max);
        before = next;
        long now = timers.nanos();
        boolean idleAndHealthy = idle.getAsBoolean()
                && raft.getCluster().getRemoteMemberStates().stream()
                        .allMatch(member -> member.getFailureCount() == 0 && !overdue(answers.get(node(member)), now));
        if (!idleAndHealthy) {
            lastActive = now;
        }
        next = now - lastActive >= stableNanos ? idleDelayNanos : 0;
        clock.leaderAnnouncedDelay(now, next);
        return next;
    }

    private static NodeId node(RaftMemberContext member) {
        return MemberIds.node(member.getMember().memberId());
    }

    private boolean overdue(@Nullable Long answered, long now) {
        return answered == null || now - answered > (MAX_MISSED + 1) * intervalNanos + before;
    }

    /** Sends a lightweight heartbeat. Returns false if the member also needs a full Atomix heartbeat. */
    boolean send(RaftMemberContext member) {
        NodeId node = node(member);
        long now = timers.nanos();
        long age = link.quorumAge(raft, member.getMember().memberId());
        transport.send(
                node,
                HEARTBEAT,
                message(7)
                        .writeLong(raft.getTerm())
                        .writeLong(raft.getCommitIndex())
                        .writeLong(age)
                        .writeLong(now)
                        .writeLong(next)
                        .writeLong(slowestFlushNanos)
                        .writeLong(link.leaseLimit(member.getMember().memberId(), age)));
        Long answered = answers.get(node);
        if (answered == null || overdue(answered, now)) {
            return false;
        }
        // Tell Atomix when the member last answered a lightweight heartbeat. Atomix does not see those answers, and
        // would make the leader step down for lack of responses. Failed requests count unless a slow disk explains
        // them.
        if (member.getFailureCount() == 0 || diskReport(node).currentNanos() > intervalNanos) {
            member.setResponseTime(System.currentTimeMillis()
                    - Duration.ofNanos(now - answered).toMillis());
        }
        return rounds % FULL_HEARTBEAT_EVERY != 0 && !isBehind(member);
    }

    private boolean isBehind(RaftMemberContext member) {
        return member.getFailureCount() > 0
                || member.getConfigTerm() < raft.getTerm()
                || member.getConfigIndex()
                        < raft.getCluster().getConfiguration().index()
                || member.getMatchIndex() < raft.getLogWriter().getLastIndex();
    }

    /** Discards earlier responses when this node becomes leader. */
    void lead() {
        answers.clear();
        diskReports.clear();
        lastActive = timers.nanos();
    }
}
