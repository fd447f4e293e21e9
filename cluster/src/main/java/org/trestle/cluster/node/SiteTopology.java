package org.trestle.cluster.node;

import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Sites;
import org.trestle.cluster.log.MemberTopology;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberRecord;
import org.trestle.cluster.state.StandbySelector;

/**
 * Derives the log's topology from the members' placements.
 *
 * @param own this node's placement, which the replicated state does not have until the node has been up
 * @param roundTrip returns the round-trip time to a member, or null if it is unknown
 * @param applied returns the index that a member is known to have applied
 */
record SiteTopology(
        NodeId self,
        Placement own,
        ClusterState state,
        Sites sites,
        StandbySelector standbys,
        Function<NodeId, @Nullable Duration> roundTrip,
        ToLongFunction<NodeId> applied)
        implements MemberTopology {

    @Override
    public LeaderRank rank(NodeId member) {
        Placement placement = member.equals(self) ? own : sites.placementOf(member);
        if (placement.witness()) {
            return LeaderRank.WITNESS;
        }
        // A member that is down or draining accepts no replicas, and would decline the leadership.
        return Placement.isSameSite(placement.site(), sites.preferred()) && standbys.acceptsReplicas(member)
                ? LeaderRank.PREFERRED
                : LeaderRank.ORDINARY;
    }

    @Override
    public Duration distance(NodeId member) {
        Duration measured = roundTrip.apply(member);
        return measured == null ? Duration.ZERO : measured;
    }

    /**
     * A snapshot does not contain the writes to the store, so a witness cannot pass them on once it has discarded their
     * entries. It therefore keeps them until they would survive the loss of any one site without it.
     */
    @Override
    public boolean mayDiscard(long index) {
        if (!own.witness()) {
            return true;
        }
        List<NodeId> servers = state.members().stream()
                .map(MemberRecord::id)
                .filter(member -> !member.equals(self) && !sites.isWitness(member))
                .toList();
        List<NodeId> holders = servers.stream()
                .filter(member -> applied.applyAsLong(member) >= index)
                .toList();
        return holders.size() == servers.size()
                || holders.stream()
                        .skip(1)
                        .anyMatch(other -> !Placement.isSameSite(sites.siteOf(holders.get(0)), sites.siteOf(other)));
    }
}
