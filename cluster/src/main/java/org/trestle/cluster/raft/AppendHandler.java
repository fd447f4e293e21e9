package org.trestle.cluster.raft;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import java.util.concurrent.CompletableFuture;
import org.trestle.base.time.Timers;
import org.trestle.cluster.log.CatchUpProgress;

/**
 * Handles append requests from the leader. It validates each request with {@link RaftSafetyGuards}, and flushes the
 * entries to disk before acknowledging them. Runs on the Raft thread.
 */
final class AppendHandler {
    private final RaftContext raft;
    private final RaftSafetyGuards guards;
    private final QuorumContactTracker clock;
    private final Runnable leaderHeard;
    private final AtomixLogReaderRegistry readers;
    private final Timers timers;
    private final LogFlusher flusher;
    private long matchedTerm;
    private long matched;
    private long leaderCommitTerm;
    private long leaderCommit;

    /** The index up to which the entries lack only this node's flush for a quorum; see {@link EarlyCommitNotifier}. */
    private long commitIfFlushed;

    /** The latest commit index that a leader has sent, and the last entry known to match its log. Read on any thread. */
    private volatile long announcedCommit;

    private volatile long received;

    /** The objects that {@link AppendHandler} needs to handle append requests. */
    record Dependencies(
            RaftContext raft,
            RaftSafetyGuards guards,
            QuorumContactTracker clock,
            Runnable leaderHeard,
            AtomixLogReaderRegistry readers) {}

    AppendHandler(Dependencies dependencies, Timers timers) {
        this.raft = dependencies.raft();
        this.guards = dependencies.guards();
        this.clock = dependencies.clock();
        this.leaderHeard = dependencies.leaderHeard();
        this.readers = dependencies.readers();
        this.timers = timers;
        this.flusher = CachingRaftLog.flusherOf(raft);
    }

    CompletableFuture<AppendResponse> append(AppendRequest request, long quorumAge, long leaseLimit) {
        announcedCommit = request.commitIndex();
        AppendRequest admitted = guards.admit(request);
        if (admitted == null) {
            return raft.getRaftRole()
                    .onAppend(guards.withoutEntries(request))
                    .thenApply(response -> guards.refusal(request, response));
        }
        boolean overlap = !admitted.entries().isEmpty() && raft.getLogWriter().getLastIndex() > admitted.prevLogIndex();
        return raft.getRaftRole().onAppend(admitted).thenCompose(response -> {
            if (overlap) {
                // The append may have truncated the log. Discard the log readers' buffers, so that the apply task,
                // which runs later on this thread, does not read truncated entries.
                readers.refresh();
            }
            if (response.status() == RaftResponse.Status.OK && response.term() == request.term()) {
                clock.heardLeader(timers.nanos(), quorumAge, leaseLimit);
                leaderHeard.run();
                if (response.succeeded()) {
                    matchedTerm = request.term();
                    matched = response.lastLogIndex();
                    received = matched;
                    apply();
                    return whenFlushed(response);
                }
            }
            return CompletableFuture.completedFuture(response);
        });
    }

    /** Thread-safe. */
    CatchUpProgress catchUpProgress() {
        return new CatchUpProgress(
                ((SnapshotFiles) raft.getSnapshotStore()).receivedBytes(),
                received,
                raft.getLastApplied(),
                Math.max(announcedCommit, raft.getCommitIndex()));
    }

    /**
     * Delays an acknowledgement until its entries are on disk, which Atomix does not. That includes the response to a
     * heartbeat, which acknowledges the earlier entries.
     */
    private CompletableFuture<AppendResponse> whenFlushed(AppendResponse success) {
        CompletableFuture<AppendResponse> response = new CompletableFuture<>();
        flusher.whenFlushed(success.lastLogIndex(), () -> {
            // The leader of a newer term may have replaced the entries meanwhile.
            response.complete(
                    raft.getTerm() == success.term()
                            ? success
                            : AppendResponse.builder()
                                    .withStatus(RaftResponse.Status.OK)
                                    .withTerm(raft.getTerm())
                                    .withSucceeded(false)
                                    .withLastLogIndex(raft.getLogWriter().getLastIndex())
                                    .build());
            apply();
        });
        return response;
    }

    /**
     * Handles a commit index from the leader of {@code term}. Applies the entries that are known to match the leader's
     * log, without waiting for the next heartbeat.
     */
    void advance(long term, long commit) {
        advance(term, commit, commit);
    }

    /** Like {@link #advance(long, long)}, with a further index that is committed as soon as this node has flushed it. */
    void advance(long term, long commit, long ifFlushed) {
        if (term >= leaderCommitTerm) {
            leaderCommit = term == leaderCommitTerm ? Math.max(leaderCommit, commit) : commit;
            commitIfFlushed = term == leaderCommitTerm ? Math.max(commitIfFlushed, ifFlushed) : ifFlushed;
            leaderCommitTerm = term;
            apply();
        }
    }

    /**
     * Applies the committed entries, but only up to the last entry that is known to match the leader's log. The
     * leader's commit index can be higher than that, because it may arrive before the entries do.
     * Entries that a quorum has flushed without this node do not wait for its disk.
     */
    private void apply() {
        if (leaderCommitTerm != matchedTerm
                || leaderCommitTerm != raft.getTerm()
                || raft.getRole() == RaftServer.Role.LEADER) {
            return;
        }
        long known = Math.min(matched, Math.max(leaderCommit, Math.min(commitIfFlushed, flusher.flushedIndex())));
        if (known > raft.getCommitIndex()) {
            raft.setFirstCommitIndex(known);
            raft.setCommitIndex(known);
            raft.getServiceManager().applyAll(known);
        }
    }
}
