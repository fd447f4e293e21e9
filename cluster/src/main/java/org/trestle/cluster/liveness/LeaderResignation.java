package org.trestle.cluster.liveness;

import java.util.function.Consumer;
import org.trestle.cluster.log.ReplicatedLog;

/**
 * Ends the leadership of a node that is impaired. The impairment can make the transfer fail, so the node forces an election if it
 * still leads in the next round. Confined to the control executor.
 */
final class LeaderResignation {
    private final ReplicatedLog log;
    private final Consumer<Boolean> suspendRaft;
    private boolean hasTriedTransfer;

    /** @param suspendRaft receives whether this node's Raft traffic is to be dropped */
    LeaderResignation(ReplicatedLog log, Consumer<Boolean> suspendRaft) {
        this.log = log;
        this.suspendRaft = suspendRaft;
    }

    /** @param mustResign whether this node is the leader in this round, although it must not be */
    void round(boolean mustResign) {
        suspendRaft.accept(mustResign && hasTriedTransfer);
        if (mustResign && !hasTriedTransfer) {
            log.transferLeadership();
        }
        hasTriedTransfer = mustResign;
    }
}
