package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Makes a leader resign whose disk blocks it for so long that commands would time out before {@link SlowDiskPolicy} acts. It first
 * asks the other voters to flush, because with storage that they share, no successor could be elected. Thread-safe, and independent of
 * the leader's Raft thread, which may be the blocked one.
 */
final class BlockedLeaderHandler {
    private static final Logger LOG = LoggerFactory.getLogger(BlockedLeaderHandler.class);
    private static final String SUBJECT = "test-flush";

    private static final byte[] EMPTY = {};
    /** A command waits for two flushes and an election, all of which must fit into its timeout of 5 s. */
    private static final long MAX_FLUSH_NANOS = Duration.ofSeconds(1).toNanos();

    private static final Duration TEST_TIMEOUT = Duration.ofNanos(MAX_FLUSH_NANOS / 2);

    private final RaftContext raft;
    private final PeerTransport transport;
    private final LightweightHeartbeats heartbeats;
    private final LeadershipTransfer transfer;
    private final TimedLogDisk disk;
    private final AtomicBoolean asking = new AtomicBoolean();
    private final AtomicBoolean flushing = new AtomicBoolean();
    private volatile long resignedTerm;

    BlockedLeaderHandler(
            RaftContext raft, PeerTransport transport, LightweightHeartbeats heartbeats, LeadershipTransfer transfer) {
        this.raft = raft;
        this.transport = transport;
        this.heartbeats = heartbeats;
        this.transfer = transfer;
        this.disk = CachingRaftLog.flusherOf(raft).disk();
        transport.handle(SUBJECT, (from, body) -> flushForLeader());
    }

    /** Stores the term again, as an election would. */
    private CompletionStage<byte[]> flushForLeader() {
        if (!flushing.compareAndSet(false, true)) {
            return CompletableFuture.failedFuture(new IllegalStateException("the previous flush has not finished"));
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    TermFile.of(raft).storeTerm(raft.getTerm());
                    flushing.set(false);
                    return EMPTY;
                },
                raft.getThreadContext());
    }

    /** Checks the running flush before a round of heartbeats. If the result is false, the followers' election timers must expire. */
    boolean keepsLeading() {
        if (isFlushOverdue()) {
            resignIfOthersCanFlush(this::isFlushOverdue);
        }
        return resignedTerm != raft.getTerm();
    }

    private boolean isFlushOverdue() {
        return disk.runningNanos() >= MAX_FLUSH_NANOS;
    }

    /** @param stillBlocked is asked after the others' flushes, because a pause of the whole host may just have ended */
    void resignIfOthersCanFlush(BooleanSupplier stillBlocked) {
        long term = raft.getTerm();
        List<MemberId> voters = raft.getCluster().getRemoteMemberStates().stream()
                .map(RaftMemberContext::getMember)
                .filter(member -> member.getType() == RaftMember.Type.ACTIVE)
                .map(RaftMember::memberId)
                .filter(id -> heartbeats.offersDisk(id) && heartbeats.flushNanos(id) < TEST_TIMEOUT.toNanos())
                .toList();
        int quorum = raft.getCluster().getQuorum();
        if (raft.getRole() != RaftServer.Role.LEADER
                || resignedTerm == term
                || voters.size() < quorum
                || !asking.compareAndSet(false, true)) {
            return;
        }
        AtomicInteger flushed = new AtomicInteger();
        CompletableFuture.allOf(voters.stream()
                        .map(voter -> transport
                                .request(MemberIds.node(voter), SUBJECT, EMPTY, TEST_TIMEOUT)
                                .thenRun(() -> {
                                    if (flushed.incrementAndGet() == quorum && stillBlocked.getAsBoolean()) {
                                        resign(term, voter);
                                    }
                                })
                                .toCompletableFuture())
                        .toArray(CompletableFuture[]::new))
                .whenComplete((all, failure) -> asking.set(false));
    }

    private void resign(long term, MemberId favorite) {
        resignedTerm = term;
        raft.getThreadContext().execute(() -> {
            transfer.resign(term, favorite);
            // The log file may be on the same disk, so no other thread writes this line.
            LOG.warn(
                    "This leader hands over because its disk is slow: it has blocked for a second or more, while a quorum of"
                            + " the other nodes could flush; see \"trestle doctor\"");
        });
    }
}
