package org.trestle.cluster.log;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;

/**
 * The current status of the log.
 *
 * @param lastQuorumContact the {@link org.trestle.base.time.Timers#nanos} of this node's last known quorum contact: a
 *     leader was acknowledged by a quorum, or a follower heard from a leader that had one
 * @param handedOver the last term in which this node transferred leadership, or 0 if it never did
 */
public record LogStatus(
        boolean leading,
        long term,
        @Nullable NodeId leader,
        long commitIndex,
        long appliedIndex,
        long lastQuorumContact,
        List<Member> members,
        long handedOver) {

    /** A member of the Raft configuration. */
    public record Member(NodeId id, boolean voting) {}

    public LogStatus {
        members = List.copyOf(members);
    }
}
