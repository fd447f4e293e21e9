package org.trestle.cluster.raft;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.impl.RaftContext;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.function.BiConsumer;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.time.Timers;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Notifies followers of a new commit index immediately, because callers wait until all nodes have applied an entry. The
 * message is one-way, since a request would wake every node twice. If it is lost, the next append request carries the
 * index. Runs on the leader's Raft thread.
 */
final class CommitNews {
    private static final String SUBJECT = "commit";

    /** Minimum interval between notifications. Under load, the next append requests carry the commit index. */
    private static final long APART = Duration.ofMillis(2).toNanos();

    private final RaftContext raft;
    private final PeerTransport transport;
    private final Timers timers;
    private boolean planned;
    private long last;

    CommitNews(RaftContext raft, PeerTransport transport, Timers timers) {
        this.raft = raft;
        this.transport = transport;
        this.timers = timers;
        last = timers.nanos() - APART;
    }

    /** Passes each received term and commit index to {@code advance}, on any thread. */
    void receive(BiConsumer<Long, Long> advance) {
        transport.onTold(SUBJECT, (from, body) -> {
            if (body.readableBytes() >= 2 * Long.BYTES) {
                advance.accept(body.readLong(), body.readLong());
            }
        });
    }

    void tell() {
        if (planned || raft.getRole() != RaftServer.Role.LEADER) {
            return;
        }
        long wait = last + APART - timers.nanos();
        if (wait <= 0) {
            tellNow();
        } else {
            planned = true;
            raft.getThreadContext().schedule(Duration.ofNanos(wait), () -> {
                planned = false;
                tellNow();
            });
        }
    }

    private void tellNow() {
        if (raft.getRole() != RaftServer.Role.LEADER) {
            return;
        }
        last = timers.nanos();
        for (RaftMember member : raft.getCluster().getMembers()) {
            NodeId node = Ids.node(member.memberId());
            if (!node.equals(transport.self())) {
                ByteBuf news = Unpooled.buffer(2 * Long.BYTES);
                transport.tell(node, SUBJECT, news.writeLong(raft.getTerm()).writeLong(raft.getCommitIndex()));
            }
        }
    }
}
