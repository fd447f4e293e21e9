package org.trestle.cluster.node;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ClusterListener;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.liveness.BrokenLinkHandler;
import org.trestle.cluster.liveness.DiskStallHandler;
import org.trestle.cluster.liveness.Liveness;
import org.trestle.cluster.liveness.StuckThreadHandler;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberRecord;
import org.trestle.cluster.state.MemberStatusListener;

/** Reports when and why members start and stop serving, as this node observes it. */
record MemberEventReporter(
        NodeId self,
        String name,
        ClusterState state,
        Liveness liveness,
        DiskStallHandler diskStalls,
        BrokenLinkHandler brokenLinks,
        StuckThreadHandler stuckThreads,
        ClusterListener listener)
        implements MemberStatusListener {

    @Override
    public void up(MemberRecord member, long epoch) {
        listener.nodeUp(member.id(), member.name(), epoch);
    }

    @Override
    public void lost(MemberRecord member, long index) {
        NodeId node = member.id();
        long epoch = state.epochs().epoch(node);
        // Report only the loss of other members. This node reports its own outage when it fences itself, because it
        // knows the precise reason then.
        if (!node.equals(self)) {
            listener.nodeDown(node, member.name(), epoch, downReason(node, epoch), silence(node));
        }
    }

    private NodeDownReason downReason(NodeId node, long epoch) {
        if (diskStalls.isStalled(node)) {
            return NodeDownReason.DISK_STALLED;
        }
        if (stuckThreads.stuckThreadOf(node) != null) {
            return NodeDownReason.THREAD_STUCK;
        }
        return brokenLinks.isWithdrawn(node) ? NodeDownReason.LINK_BROKEN : liveness.downReason(node, epoch);
    }

    @Override
    public void gone(NodeId node) {
        long epoch = state.epochs().epoch(node);
        if (epoch != 0) {
            listener.nodeDown(node, "", epoch, NodeDownReason.REMOVED, Duration.ZERO);
        }
    }

    void diskFull(NodeId node) {
        MemberRecord member = state.member(node);
        if (member != null) {
            listener.nodeDown(node, member.name(), state.epochs().epoch(node), NodeDownReason.DISK_FULL, Duration.ZERO);
        }
    }

    /**
     * Called when this node starts or stops serving. If it stopped because it was fenced, reports it to the listener as
     * down.
     */
    void serving(boolean now) {
        Liveness.@Nullable Fence fence = liveness.fence();
        if (!now && fence != null) {
            listener.nodeDown(self, name, fence.epoch(), fence.reason(), fence.silence());
        }
    }

    private Duration silence(NodeId node) {
        Duration silence = liveness.sinceHeard(node);
        return silence == null ? Duration.ZERO : silence;
    }
}
