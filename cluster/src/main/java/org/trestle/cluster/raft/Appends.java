package org.trestle.cluster.raft;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.storage.StorageException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.trestle.cluster.time.Timers;

/** Takes entries from the leader: past the guards, and onto the disk before they are acknowledged. On the Raft thread. */
final class Appends {
    private final RaftContext raft;
    private final Guards guards;
    private final QuorumClock clock;
    private final Runnable leaderHeard;
    private final SyncMark synced;
    private final LogReaders readers;
    private final Timers timers;
    private long matchedTerm;
    private long matched;
    private long saidTerm;
    private long said;

    /** What entries pass on their way. */
    record Parts(
            RaftContext raft,
            Guards guards,
            QuorumClock clock,
            Runnable leaderHeard,
            SyncMark synced,
            LogReaders readers) {}

    Appends(Parts parts, Timers timers) {
        this.raft = parts.raft();
        this.guards = parts.guards();
        this.clock = parts.clock();
        this.leaderHeard = parts.leaderHeard();
        this.synced = parts.synced();
        this.readers = parts.readers();
        this.timers = timers;
    }

    CompletableFuture<AppendResponse> append(AppendRequest request, long quorumAge) {
        AppendRequest admitted = guards.admit(request);
        if (admitted == null) {
            return raft.getRaftRole()
                    .onAppend(guards.silenced(request))
                    .thenApply(response -> guards.refusal(request, response));
        }
        boolean overlap = !admitted.entries().isEmpty() && raft.getLogWriter().getLastIndex() > admitted.prevLogIndex();
        if (overlap) {
            mayTruncate(admitted);
        }
        return raft.getRaftRole().onAppend(admitted).thenApply(response -> {
            if (overlap) {
                readers.refresh(); // before anything is applied: that is a later task of this thread
            }
            if (response.status() == RaftResponse.Status.OK && response.term() == request.term()) {
                clock.heardLeader(timers.nanos(), quorumAge);
                leaderHeard.run();
                if (response.succeeded()) {
                    keep(admitted, response);
                }
            }
            return response;
        });
    }

    private void mayTruncate(AppendRequest request) {
        long kept = request.prevLogTerm() == 0 ? 0 : request.prevLogIndex();
        if (kept < synced.mark()) {
            mark(kept);
        }
    }

    /** Atomix acknowledges entries before they are on disk, so a power failure could take them back. */
    private void keep(AppendRequest request, AppendResponse response) {
        raft.getLogWriter().flush(); // the answer to a heartbeat tells of entries, too
        if (!request.entries().isEmpty()) {
            mark(raft.getLogWriter().getLastIndex());
        }
        matchedTerm = request.term();
        matched = response.lastLogIndex();
        apply();
    }

    /** What is committed here has been flushed. */
    void markCommitted() {
        long committed = Math.min(raft.getCommitIndex(), raft.getLogWriter().getLastIndex());
        if (committed > synced.mark()) {
            mark(committed);
        }
    }

    private void mark(long index) {
        try {
            synced.set(index);
        } catch (IOException failure) {
            throw new StorageException(failure);
        }
    }

    /**
     * The leader of {@code term} has said that {@code commit} is committed: applies as much of that as is known to be
     * the same here, without waiting for the next heartbeat.
     */
    void advance(long term, long commit) {
        if (term >= saidTerm) {
            said = term == saidTerm ? Math.max(said, commit) : commit;
            saidTerm = term;
            apply();
        }
    }

    /** The leader's word may come before the entries. */
    private void apply() {
        if (saidTerm != matchedTerm || saidTerm != raft.getTerm() || raft.getRole() == RaftServer.Role.LEADER) {
            return;
        }
        long known = Math.min(said, matched);
        if (known > raft.getCommitIndex()) {
            raft.setFirstCommitIndex(known);
            raft.setCommitIndex(known);
            raft.getServiceManager().applyAll(known);
        }
    }
}
