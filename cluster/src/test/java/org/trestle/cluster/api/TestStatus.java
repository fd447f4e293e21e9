package org.trestle.cluster.api;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.trestle.base.address.NodeAddress;

/** Creates the status of a cluster that has none of the rare problems. */
public final class TestStatus {
    private TestStatus() {}

    /** Creates a status with one history, no clones and no broken links. */
    public static ClusterStatus of(
            NodeId self,
            boolean clustered,
            NodeRole role,
            long term,
            NodeId leader,
            Duration sinceLeaderChange,
            Instant lastLeaderChange,
            long commitIndex,
            List<ClusterStatus.Peer> peers,
            String notice,
            ReplicatedStateMemoryUsage state) {
        return new ClusterStatus(
                self,
                clustered,
                role,
                term,
                leader,
                sinceLeaderChange,
                lastLeaderChange,
                commitIndex,
                peers,
                notice,
                state,
                null,
                List.of(),
                List.of(),
                null);
    }

    /** Creates a member without a placement, a round-trip time or a known problem. */
    public static ClusterStatus.Peer peer(
            NodeId id,
            String name,
            NodeAddress cluster,
            NodeAddress client,
            boolean voting,
            boolean up,
            Duration lastHeard) {
        return new ClusterStatus.Peer(
                id, name, cluster, client, voting, up, lastHeard, false, Placement.NONE, null, null, null);
    }
}
