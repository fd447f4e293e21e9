package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.storage.journal.Indexed;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks append and vote requests before Atomix handles them, because Atomix omits some safety checks. Runs on the Raft
 * thread.
 *
 * <p>For example, a leader that has compacted its log sends its first remaining entry with {@code prevLogTerm == 0}. An
 * Atomix follower then discards its own log and continues from that entry, even if it lacks the preceding state. A node
 * whose disk was wiped would thus acknowledge entries that it never had, and could be elected leader.
 */
final class RaftSafetyGuards {
    private final RaftContext raft;
    /**
     * The Raft term when this process started. This node grants no vote in that term or an earlier one. It may have
     * voted before the restart, and votes are not stored.
     */
    private final long termAtStart;

    private final Map<Long, MemberId> votes = new HashMap<>();
    private long votedTerm;

    RaftSafetyGuards(RaftContext raft) {
        this.raft = raft;
        this.termAtStart = raft.getTerm();
    }

    /**
     * Checks an append request. Returns the request that Atomix should handle, which is {@code request} or a safe
     * rewrite of it, or null if the request must be rejected.
     */
    @Nullable
    AppendRequest admit(AppendRequest request) {
        if (!request.entries().isEmpty()
                && request.prevLogIndex() + 1 < raft.getLogReader().getFirstIndex()
                && raft.getLogWriter().getLastEntry() != null) {
            // Atomix would take entries that this node has compacted for a conflict, and discard the log.
            return null;
        }
        if (request.prevLogTerm() != 0 || request.term() < raft.getTerm()) {
            return request;
        }
        if (request.entries().isEmpty()) {
            return request.prevLogIndex() == 0 || covered(request.prevLogIndex()) ? request : null;
        }
        long first = request.prevLogIndex() + 1;
        RaftLogEntry head = request.entries().get(0);
        if (has(first, head.term())) {
            // This node already has the request's first entry, so its log need not be discarded. Turn the request into
            // an ordinary append that starts after that entry.
            List<RaftLogEntry> rest =
                    request.entries().subList(1, request.entries().size());
            return append(request, first, head.term(), rest, request.commitIndex());
        }
        if (request.prevLogIndex() == 0) {
            return raft.getCommitIndex() == 0 && snapshotIndex() == 0 ? request : null;
        }
        return snapshotIndex() >= request.prevLogIndex() && raft.getCommitIndex() <= snapshotIndex() ? request : null;
    }

    /**
     * Returns a copy of a rejected append request without its entries. Passing the copy to Atomix updates only the term
     * and the leader.
     */
    AppendRequest withoutEntries(AppendRequest refused) {
        return append(refused, refused.prevLogIndex(), 0, List.of(), 0);
    }

    /**
     * Builds the response to an append request that this class has rejected. If this node's log extends beyond the
     * request's {@code prevLogIndex}, the response tells the leader to continue after this node's last entry. Otherwise
     * it tells the leader to send its snapshot.
     */
    AppendResponse refusal(AppendRequest refused, AppendResponse response) {
        long last = raft.getLogWriter().getLastIndex();
        return AppendResponse.builder()
                .withStatus(RaftResponse.Status.OK)
                .withTerm(response.term())
                .withSucceeded(false)
                .withLastLogIndex(last > refused.prevLogIndex() ? last : 0)
                .build();
    }

    static boolean wantsSnapshot(AppendRequest request, AppendResponse response) {
        return request.prevLogTerm() == 0
                && request.prevLogIndex() > 0
                && !response.succeeded()
                && response.lastLogIndex() == 0;
    }

    /**
     * Returns whether this node may vote for {@code candidate} in {@code term}. This class records the votes itself,
     * because Atomix forgets its vote as soon as it learns of a leader and could then vote twice in one term.
     */
    boolean mayVote(long term, MemberId candidate, long lastLogIndex, long lastLogTerm) {
        if (term <= termAtStart || term < votedTerm || lastLogIndex < snapshotIndex()) {
            return false;
        }
        if (raft.getLogWriter().getLastEntry() == null
                && raft.getLogWriter().getLastIndex() > 0
                && lastLogTerm < termAtStart) {
            // An earlier release crashed while it replaced its log, whose last entry may have had this term.
            return false;
        }
        MemberId earlier = votes.get(term);
        return earlier == null || earlier.equals(candidate);
    }

    void voted(long term, MemberId candidate) {
        if (term > votedTerm) {
            votes.clear();
            votedTerm = term;
        }
        votes.put(term, candidate);
    }

    private boolean covered(long index) {
        return Math.max(raft.getLastApplied(), snapshotIndex()) >= index;
    }

    long snapshotIndex() {
        Snapshot newest = raft.getSnapshotStore().getCurrentSnapshot();
        return newest == null ? 0 : newest.index();
    }

    private boolean has(long index, long term) {
        RaftLogEntry entry = entryAt(index);
        return entry != null && entry.term() == term;
    }

    /** Returns the entry with this index, or null if the log does not contain it. */
    @Nullable
    RaftLogEntry entryAt(long index) {
        RaftLogReader reader = raft.getLogReader();
        if (index > raft.getLogWriter().getLastIndex() || index < reader.getFirstIndex()) {
            return null;
        }
        reader.reset(index);
        if (!reader.hasNext()) {
            return null;
        }
        Indexed<RaftLogEntry> entry = reader.next();
        return entry.index() == index ? entry.entry() : null;
    }

    private static AppendRequest append(
            AppendRequest template, long prevIndex, long prevTerm, List<RaftLogEntry> entries, long commit) {
        return AppendRequest.builder()
                .withTerm(template.term())
                .withLeader(template.leader())
                .withPrevLogIndex(prevIndex)
                .withPrevLogTerm(prevTerm)
                .withEntries(entries)
                .withCommitIndex(commit)
                .build();
    }
}
