package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.CommandRequest;
import java.util.HashMap;
import java.util.Map;

/**
 * Keeps pipelined batches in order on the leader. A batch whose predecessor is still in flight is accepted only if this
 * leader has accepted that predecessor in the same term, so it cannot be committed without it. Atomix's own check relies
 * on numbers from earlier terms, whose entries may have been discarded. Runs on the Raft thread.
 */
final class BatchSequenceGuard {
    /** The note on a request whose predecessor may not have been committed. */
    static final long PIPELINED = 1;

    private record Accepted(long session, long sequence) {}

    private final Map<MemberId, Accepted> latest = new HashMap<>();
    private long term;

    /** Returns whether the leader of {@code currentTerm} may append the batch, which it must then do. */
    boolean accept(long currentTerm, MemberId from, CommandRequest request, boolean pipelined) {
        if (term != currentTerm) {
            term = currentTerm;
            latest.clear();
        }
        Accepted last = latest.get(from);
        long known = last != null && last.session() == request.session() ? last.sequence() : -1;
        if (pipelined && request.sequenceNumber() > known + 1) {
            return false;
        }
        latest.put(from, new Accepted(request.session(), Math.max(known, request.sequenceNumber())));
        return true;
    }
}
