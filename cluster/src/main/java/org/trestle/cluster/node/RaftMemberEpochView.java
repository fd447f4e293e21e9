package org.trestle.cluster.node;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.liveness.MemberEpochView;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.state.ClusterState;

/** Combines the members from the Raft configuration with their epochs from the state machine. */
record RaftMemberEpochView(NodeId self, ReplicatedLog log, ClusterState state) implements MemberEpochView {

    @Override
    public Collection<NodeId> members() {
        List<NodeId> ids = new ArrayList<>();
        for (LogStatus.Member member : log.members()) {
            ids.add(member.id());
        }
        if (!ids.contains(self)) {
            ids.add(self);
        }
        return ids;
    }

    @Override
    public long epoch(NodeId node) {
        return state.epochs().epoch(node);
    }

    @Override
    public boolean isWitness(NodeId node) {
        return state.placementOf(node).witness();
    }

    @Override
    public String siteOf(NodeId node) {
        return state.placementOf(node).site();
    }

    @Override
    public boolean isIdle() {
        return state.isIdle();
    }

    @Override
    public boolean ended(NodeId node, long epoch) {
        return !state.epochs().accepts(node, epoch);
    }
}
