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
 * Adds the safety checks that Atomix omits before it changes its log or grants a vote. Runs on the Raft thread.
 *
 * <p>A leader that has compacted its log sends its first remaining entry with {@code prevLogTerm == 0}. Atomix then
 * discards its own log and continues from that entry, whether or not it has the preceding state. A node whose disk was
 * wiped would thus acknowledge entries that it never had, and could be elected.
 */
final class RaftSafetyGuards {
    private final RaftContext raft;
    /**
     * The term at the start of this process. No vote is granted in this term or an earlier one, because this node may
     * already have voted in it before the restart and the record of that vote may be lost.
     */
    private final long termAtStart;

    private final Map<Long, MemberId> votes = new HashMap<>();
    private long votedTerm;

    RaftSafetyGuards(RaftContext raft) {
        this.raft = raft;
        this.termAtStart = raft.getTerm();
    }

    /** Returns the request to pass to Atomix in place of {@code request}, or null if it must be rejected. */
    @Nullable
    AppendRequest admit(AppendRequest request) {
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

    /** Returns a variant of {@code refused} without entries, which only tells Atomix the term and the leader. */
    AppendRequest withoutEntries(AppendRequest refused) {
        return append(refused, refused.prevLogIndex(), 0, List.of(), 0);
    }

    /**
     * Builds the response to an append request that these guards rejected. If this node's log extends beyond the
     * request's {@code prevLogIndex}, the response makes the leader continue after this node's last entry. Otherwise it
     * makes the leader send its snapshot.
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
    boolean mayVote(long term, MemberId candidate, long lastLogIndex) {
        if (term <= termAtStart || term < votedTerm || lastLogIndex < snapshotIndex()) {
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

    private long snapshotIndex() {
        Snapshot newest = raft.getSnapshotStore().getCurrentSnapshot();
        return newest == null ? 0 : newest.index();
    }

    private boolean has(long index, long term) {
        RaftLogReader reader = raft.getLogReader();
        if (index > raft.getLogWriter().getLastIndex() || index < reader.getFirstIndex()) {
            return false;
        }
        reader.reset(index);
        if (!reader.hasNext()) {
            return false;
        }
        Indexed<RaftLogEntry> entry = reader.next();
        return entry.index() == index && entry.entry().term() == term;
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
