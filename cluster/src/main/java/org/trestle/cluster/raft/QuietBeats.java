package org.trestle.cluster.raft;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.time.Timers;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Lightweight heartbeats for a leader with no entries to replicate. The heartbeat and its response are one-way
 * messages, handled on the event loop that reads them, whereas an Atomix request wakes three threads on each node. A
 * member that lacks entries or does not respond gets a full Atomix heartbeat. So does every member occasionally, to
 * keep Atomix's bookkeeping current.
 */
final class QuietBeats {
    private static final String BEAT = "beat";
    static final String ANSWER = "beating";
    /** Every this many rounds, each member gets a full Atomix heartbeat. */
    private static final int QUIET = 30;
    /**
     * The idle interval is used only after this many election timeouts without problems, because late pre-vote
     * responses restart Atomix's timers.
     */
    private static final int CALM = 10;
    /** The last field of a response. It signals that this member honors the idle interval that the leader announces. */
    private static final long PATIENT = 1;
    /** A member that has missed this many heartbeats gets a full Atomix heartbeat. */
    private static final int MISSED = 2;

    private final RaftContext raft;
    private final PeerTransport transport;
    private final Timers timers;
    private final RaftLink link;
    private final QuorumClock clock;
    private final long between;
    /** For each member, the send time of the latest lightweight heartbeat that it has answered. */
    private final Map<NodeId, Long> answers = new ConcurrentHashMap<>();
    /** The members that honor the idle interval. */
    private final Set<NodeId> patient = ConcurrentHashMap.newKeySet();

    private final BooleanSupplier atRest;
    private final long longer;
    private final long calm;
    /** The last time that a client was connected or a member was not responding normally. */
    private volatile long lively;
    /** The extra delay that preceded this round, in nanoseconds. */
    private long before;
    /** The extra delay before the next round, in nanoseconds. */
    private long next;

    private int beats;

    /** Handles a heartbeat on a follower. Called on an event loop. */
    @FunctionalInterface
    interface Heard {
        void leader(long term, long commit, long quorumAge, long rest);
    }

    /**
     * @param tuning supplies the heartbeat interval
     * @param atRest whether no client is connected to any node
     */
    QuietBeats(
            RaftContext raft,
            PeerTransport transport,
            Timers timers,
            RaftLink link,
            QuorumClock clock,
            LogTuning tuning,
            BooleanSupplier atRest) {
        this.raft = raft;
        this.transport = transport;
        this.timers = timers;
        this.link = link;
        this.clock = clock;
        this.between = tuning.silence().toNanos();
        this.longer = tuning.rest().toNanos();
        this.calm = tuning.election().multipliedBy(CALM).toNanos();
        this.atRest = atRest;
    }

    void receive(Heard heard) {
        transport.onTold(BEAT, (from, body) -> {
            if (body.readableBytes() < 4 * Long.BYTES) {
                return;
            }
            long term = body.readLong();
            long commit = body.readLong();
            long age = body.readLong();
            long sent = body.readLong();
            if (follows(from, term)) {
                heard.leader(term, commit, age, body.isReadable() ? body.readLong() : 0);
                transport.tell(
                        from, ANSWER, message(3).writeLong(term).writeLong(sent).writeLong(PATIENT));
            } // otherwise the sender falls back to a full heartbeat, whose response tells it why
        });
        transport.onTold(ANSWER, (from, body) -> {
            if (body.readableBytes() >= 2 * Long.BYTES && body.readLong() == raft.getTerm() && leads()) {
                long sent = Math.min(body.readLong(), timers.nanos());
                answers.merge(from, sent, Math::max);
                clock.acknowledged(Ids.member(from), sent);
                if (body.isReadable()) {
                    patient.add(from);
                } else {
                    patient.remove(from);
                }
            }
        });
    }

    private static ByteBuf message(int numbers) {
        return Unpooled.buffer(numbers * Long.BYTES);
    }

    /**
     * Returns whether this node is a follower of the sender. A former leader may know its successor and the new term
     * and still have the leader role, until an Atomix request makes it a follower.
     */
    private boolean follows(NodeId from, long term) {
        RaftMember leader = raft.getLeader();
        return raft.getRole() == RaftServer.Role.FOLLOWER
                && leader != null
                && leader.memberId().equals(Ids.member(from))
                && raft.getTerm() == term;
    }

    private boolean leads() {
        return raft.getRole() == RaftServer.Role.LEADER;
    }

    /**
     * Starts a heartbeat round. The same thread then calls {@link #tell} for each member.
     *
     * @return the extra delay before the next round, in nanoseconds
     */
    long round() {
        beats++;
        before = next;
        long now = timers.nanos();
        boolean still = atRest.getAsBoolean()
                && raft.getCluster().getRemoteMemberStates().stream()
                        .allMatch(member -> patient.contains(node(member))
                                && member.getFailureCount() == 0
                                && !overdue(answers.get(node(member)), now));
        if (!still) {
            lively = now;
        }
        next = now - lively >= calm ? longer : 0;
        clock.leaderRests(now, next);
        return next;
    }

    private static NodeId node(RaftMemberContext member) {
        return Ids.node(member.getMember().memberId());
    }

    private boolean overdue(@Nullable Long answered, long now) {
        return answered == null || now - answered > (MISSED + 1) * between + before;
    }

    /** Sends a lightweight heartbeat. Returns false if the member also needs a full Atomix heartbeat. */
    boolean tell(RaftMemberContext member) {
        NodeId node = node(member);
        long now = timers.nanos();
        transport.tell(
                node,
                BEAT,
                message(5)
                        .writeLong(raft.getTerm())
                        .writeLong(raft.getCommitIndex())
                        .writeLong(link.quorumAge(raft, member.getMember().memberId()))
                        .writeLong(now)
                        .writeLong(next));
        Long answered = answers.get(node);
        if (answered == null || overdue(answered, now) || beats % QUIET == 0 || lacks(member)) {
            return false;
        }
        // Atomix steps down if it records no responses for a while.
        member.setResponseTime(
                System.currentTimeMillis() - Duration.ofNanos(now - answered).toMillis());
        return true;
    }

    private boolean lacks(RaftMemberContext member) {
        return member.getFailureCount() > 0
                || member.getConfigTerm() < raft.getTerm()
                || member.getConfigIndex()
                        < raft.getCluster().getConfiguration().index()
                || member.getMatchIndex() < raft.getLogWriter().getLastIndex();
    }

    /** Discards earlier responses when this node becomes leader. */
    void lead() {
        answers.clear();
        lively = timers.nanos();
    }
}
