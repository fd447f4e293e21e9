package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.impl.RaftContext;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Sends each new commit index to the followers immediately, because callers may be waiting until all nodes have applied
 * an entry. The notification is a one-way message, since a request and its response would wake every node twice. If a
 * notification is lost, the next append request carries the commit index. Runs on the leader's Raft thread.
 */
final class CommitNotifier {
    private static final String SUBJECT = "commit";

    /** Minimum interval between notifications. Under load, the next append requests carry the commit index. */
    private static final long MIN_INTERVAL_NANOS = Duration.ofMillis(2).toNanos();

    private final RaftContext raft;
    private final PeerTransport transport;
    private final Timers timers;

    /**
     * The members that have submitted a batch of commands and still await the leader's response. Each maps to the last
     * log index just after its batch was appended.
     */
    private final Map<MemberId, Long> unanswered = new HashMap<>();

    private boolean scheduled;
    private long last;

    CommitNotifier(RaftContext raft, PeerTransport transport, Timers timers) {
        this.raft = raft;
        this.transport = transport;
        this.timers = timers;
        last = timers.nanos() - MIN_INTERVAL_NANOS;
    }

    /** Receives the notifications on a follower, on any thread. */
    interface Listener {
        /** @param ifFlushed the index that is committed as soon as the follower has flushed it */
        void advance(long term, long commit, long ifFlushed);
    }

    void receive(Listener listener) {
        transport.onMessage(SUBJECT, (from, body) -> {
            if (body.readableBytes() >= 3 * Long.BYTES) {
                long term = body.readLong();
                long ifFlushed = body.readLong();
                listener.advance(term, body.readLong(), ifFlushed);
            }
        });
    }

    /**
     * Records that a batch of commands from {@code member} has just been appended. When that batch commits, the member
     * is not notified separately, because the response to its batch carries the commit index.
     */
    void appended(MemberId member) {
        unanswered.put(member, raft.getLogWriter().getLastIndex());
    }

    /** Records that the leader is responding to the batch of commands that {@code member} submitted. */
    void answered(MemberId member) {
        unanswered.remove(member);
    }

    void notifyFollowers() {
        if (scheduled || raft.getRole() != RaftServer.Role.LEADER) {
            return;
        }
        long wait = last + MIN_INTERVAL_NANOS - timers.nanos();
        if (wait <= 0) {
            sendNow();
        } else {
            scheduled = true;
            raft.getThreadContext().schedule(Duration.ofNanos(wait), () -> {
                scheduled = false;
                sendNow();
            });
        }
    }

    private void sendNow() {
        if (raft.getRole() != RaftServer.Role.LEADER) {
            return;
        }
        last = timers.nanos();
        for (RaftMember member : raft.getCluster().getMembers()) {
            NodeId node = MemberIds.node(member.memberId());
            boolean responseFollows =
                    unanswered.getOrDefault(member.memberId(), Long.MAX_VALUE) <= raft.getCommitIndex();
            if (!node.equals(transport.self()) && !responseFollows) {
                send(node, raft.getCommitIndex());
            }
        }
    }

    void send(NodeId follower, long ifFlushed) {
        ByteBuf message = Unpooled.buffer(3 * Long.BYTES);
        transport.send(
                follower,
                SUBJECT,
                message.writeLong(raft.getTerm()).writeLong(ifFlushed).writeLong(raft.getCommitIndex()));
    }
}
