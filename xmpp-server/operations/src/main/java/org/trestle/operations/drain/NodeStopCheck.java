package org.trestle.operations.drain;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.xmpp.policy.DrainingNodes;

/** Decides whether the rest of the cluster can serve while this member is drained or stopped. */
record NodeStopCheck(ClusterStatus status, DrainingNodes draining) {

    /** Returns the names of the other nodes that are draining. */
    List<String> drainingPeers() {
        return status.peers().stream()
                .filter(peer -> isOtherAndUp(peer) && draining.contains(peer.id()))
                .map(Peer::name)
                .toList();
    }

    /** Returns why the service would be interrupted, or null if it would continue. */
    @Nullable
    String objection() {
        List<String> drainingPeers = drainingPeers();
        long voters = status.voters();
        long left = status.votersUp() - 1 - drainingPeers.size();
        long needed = voters / 2 + 1;
        if (left >= needed) {
            return status.servers().stream().anyMatch(peer -> isOtherAndUp(peer) && !draining.contains(peer.id()))
                    ? null
                    : "no other node can take over its clients and calls, because a witness serves none";
        }
        return drainingPeers.isEmpty()
                ? "without this node only " + left + " of " + voters + " nodes are up, and a quorum needs " + needed
                : String.join(", ", drainingPeers) + " is already draining, and " + needed + " of " + voters
                        + " nodes must stay up";
    }

    /** Returns whether no other member is down or draining, so that waiting cannot remove an objection. */
    boolean areOthersAvailable() {
        return status.votersUp() == status.voters() && drainingPeers().isEmpty();
    }

    private boolean isOtherAndUp(Peer peer) {
        return peer.up() && !peer.id().equals(status.self());
    }
}
