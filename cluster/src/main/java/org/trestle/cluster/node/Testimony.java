package org.trestle.cluster.node;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Ending;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Witness;
import org.trestle.cluster.liveness.Liveness;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberRecord;
import org.trestle.cluster.state.NodeListener;

/** Reports when and why members start and stop serving, as this node observes it. */
record Testimony(NodeId self, String name, ClusterState state, Liveness liveness, Witness witness)
        implements NodeListener {

    @Override
    public void up(MemberRecord member, long epoch) {
        witness.began(member.id(), member.name(), epoch);
    }

    @Override
    public void lost(MemberRecord member, long index) {
        NodeId node = member.id();
        long epoch = state.epochs().epoch(node);
        if (!node.equals(self)) { // this node reports its own fencing, with a more precise reason
            witness.ended(node, member.name(), epoch, liveness.ending(node, epoch), silence(node));
        }
    }

    @Override
    public void gone(NodeId node) {
        long epoch = state.epochs().epoch(node);
        if (epoch != 0) {
            witness.ended(node, "", epoch, Ending.REMOVED, Duration.ZERO);
        }
    }

    void diskFull(NodeId node) {
        MemberRecord member = state.member(node);
        if (member != null) {
            witness.ended(node, member.name(), state.epochs().epoch(node), Ending.DISK_FULL, Duration.ZERO);
        }
    }

    /** Reports that this node itself was fenced. */
    void serving(boolean now) {
        Liveness.@Nullable Fence fence = liveness.fence();
        if (!now && fence != null) {
            witness.ended(self, name, fence.epoch(), fence.why(), fence.silence());
        }
    }

    private Duration silence(NodeId node) {
        Duration silence = liveness.sinceHeard(node);
        return silence == null ? Duration.ZERO : silence;
    }
}
