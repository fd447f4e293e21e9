package org.trestle.cluster.api;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;

/**
 * This node's view of the cluster, including the age of that information. Also available on a node without quorum.
 *
 * @param clustered false for a stand-alone node, which is a cluster of one
 * @param term the Raft term
 * @param leader null while no leader is known
 * @param sinceLeaderChange time since this node saw the leader change, or null if it never did
 * @param commitIndex the highest log index known to be committed
 * @param peers every member exactly once, including this node, ordered by address
 * @param notice a message to the operator about this node (it was removed, is still joining, its disk has
 *     stalled, or a thread is stuck), or null
 * @param state the memory usage of the replicated state, or null if the node currently has no state
 * @param fork the two histories, or null if this node knows only one
 * @param clones the running clones of members, including this node if it is one
 * @param brokenLinks the pairs of running members that cannot exchange data
 * @param identity null while this node waits for its cluster, or switches to another
 */
public record ClusterStatus(
        NodeId self,
        boolean clustered,
        NodeRole role,
        long term,
        @Nullable NodeId leader,
        @Nullable Duration sinceLeaderChange,
        @Nullable Instant lastLeaderChange,
        long commitIndex,
        List<Peer> peers,
        @Nullable String notice,
        @Nullable ReplicatedStateMemoryUsage state,
        @Nullable HistoryFork fork,
        List<Clone> clones,
        List<BrokenLink> brokenLinks,
        @Nullable ClusterIdentity identity) {

    /** Returns whether a witness is the leader, which it is only until another member has its log. */
    public boolean isLedByWitness() {
        return peers.stream()
                .anyMatch(peer -> peer.id().equals(leader) && peer.placement().witness());
    }

    /**
     * A cluster member.
     *
     * @param client the address to which its clients connect; Cisco Meeting Server lists peers by this address
     * @param voting false while the member is joining
     * @param up whether this node has heard from the member within the lease time
     * @param lastHeard time since the last contact; zero for this node, null if there was none
     * @param diskStalled whether its disk makes no progress. If it has given up its clients for that reason, it is not up
     * @param placement its site, and whether it is a witness
     * @param roundTrip the shortest recent round-trip time from this node; null for this node and while it is unknown
     * @param dialFailure why this node cannot connect to the member; null if it can, or if the cause is unknown
     * @param stuckThread the name of a thread of the member that makes no progress, or null. If the member has given up its
     *     clients for that reason, it is not up
     */
    public record Peer(
            NodeId id,
            String name,
            NodeAddress cluster,
            NodeAddress client,
            boolean voting,
            boolean up,
            @Nullable Duration lastHeard,
            boolean diskStalled,
            Placement placement,
            @Nullable Duration roundTrip,
            @Nullable DialFailure dialFailure,
            @Nullable String stuckThread) {

        /**
         * Returns the name under which reports list the member. If another host has the same name, as clones of one image do,
         * the node ID is appended.
         */
        public String uniqueName(List<Peer> members) {
            boolean isShared =
                    members.stream().anyMatch(other -> other.name.equals(name) && !other.cluster.equals(cluster));
            return isShared ? name + "-" + id.value() : name;
        }
    }

    public ClusterStatus {
        peers = List.copyOf(peers);
        clones = List.copyOf(clones);
        brokenLinks = List.copyOf(brokenLinks);
    }

    /** Returns this status with another fork and other clones. */
    public ClusterStatus withCopies(@Nullable HistoryFork fork, List<Clone> clones) {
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
                fork,
                clones,
                brokenLinks,
                identity);
    }

    /** Returns whether this node is in no cluster, and waits for its configured peers. The notice then says why. */
    public boolean awaitsCluster() {
        return role == NodeRole.JOINING && !clustered && state != null;
    }

    /** Returns whether this node is a clone of a member that runs elsewhere. */
    public boolean isClone() {
        return clones.stream().anyMatch(clone -> clone.original().equals(self));
    }

    /** Returns whether this node knows that the member has another history. */
    public boolean hasDiverged(Peer member) {
        return fork != null && fork.other().nodes().containsKey(member.id());
    }

    /** Returns whether the disk of this node makes no progress. */
    public boolean diskStalled() {
        return peers.stream().anyMatch(peer -> peer.id().equals(self) && peer.diskStalled());
    }

    /** Returns whether a thread of this node makes no progress. */
    public boolean hasStuckThread() {
        return peers.stream().anyMatch(peer -> peer.id().equals(self) && peer.stuckThread() != null);
    }

    /** Returns whether the member runs, but has given up its clients because of a broken link. */
    public boolean isOutForLink(NodeId member) {
        return brokenLinks.stream()
                .anyMatch(link -> link.withdrawn() && link.node().equals(member));
    }

    /** Returns whether this node has a stalled disk, a stuck thread or a broken link, so that it may refuse clients despite a quorum. */
    public boolean isImpaired() {
        return diskStalled() || hasStuckThread() || isOutForLink(self);
    }

    /** Returns the members that can serve clients and have a store, which are all but the witnesses. */
    public List<Peer> servers() {
        return peers.stream().filter(peer -> !peer.placement().witness()).toList();
    }

    public long votersUp() {
        return peers.stream().filter(peer -> peer.voting() && peer.up()).count();
    }

    public long voters() {
        return peers.stream().filter(Peer::voting).count();
    }

    /** Returns how many more voters may fail without losing quorum. Negative if quorum is already lost. */
    public long failureTolerance() {
        return votersUp() - (voters() / 2 + 1);
    }
}
