package org.trestle.operations.cluster;

import org.trestle.cluster.api.Clone;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NewNodeAdvice;

/** Words a {@link Clone} for the status and for its alarm, on a member and on the clone itself. */
public final class CloneNotices {
    private CloneNotices() {}

    public static String nameOf(Clone clone, ClusterStatus status) {
        return status.peers().stream()
                .filter(peer -> peer.id().equals(clone.original()))
                .map(ClusterStatus.Peer::name)
                .findFirst()
                .orElse(clone.original().value());
    }

    public static String describe(Clone clone, ClusterStatus status) {
        return status.isClone()
                ? "this machine is a clone of a node that runs elsewhere (" + clone.original()
                        + "), so it refuses connections"
                : "a clone of the node " + nameOf(clone, status) + " runs at " + clone.host()
                        + ", and the cluster refuses it";
    }

    public static String remedy(ClusterStatus status) {
        return status.isClone()
                ? NewNodeAdvice.SET_ASIDE + "; if it is meant to replace the original, stop the original for "
                        + "good and restart this node"
                : "the clone would take the node's place if it were restarted while that node is down, so "
                        + NewNodeAdvice.SET_ASIDE;
    }
}
