package org.trestle.cluster.api;

import java.util.List;

/**
 * The members of the cluster, and which of them are up, as this node saw them at one time. Immutable. All lists have the
 * order of {@link ClusterStatus#peers}.
 */
public final class MemberView {
    /** A member. The components have the meaning that they have in {@link ClusterStatus.Peer}. */
    public record Member(NodeId id, String name, boolean voting, boolean up, Placement placement) {}

    private final NodeId self;
    private final List<ClusterStatus.Peer> peers;
    private final List<Member> all;
    private final List<Member> servers;
    private final List<NodeId> serversUp;
    private final List<NodeId> otherServers;
    private final List<NodeId> otherServersUp;

    public MemberView(NodeId self, List<ClusterStatus.Peer> peers) {
        this.self = self;
        this.peers = peers;
        all = peers.stream()
                .map(peer -> new Member(peer.id(), peer.name(), peer.voting(), peer.up(), peer.placement()))
                .toList();
        servers = all.stream().filter(member -> !member.placement().witness()).toList();
        serversUp = servers.stream().filter(Member::up).map(Member::id).toList();
        otherServers =
                servers.stream().map(Member::id).filter(id -> !id.equals(self)).toList();
        otherServersUp = serversUp.stream().filter(id -> !id.equals(self)).toList();
    }

    public NodeId self() {
        return self;
    }

    /** Returns every member, including this node and the witnesses. */
    public List<Member> all() {
        return all;
    }

    /** Returns the members that can serve clients and have a store, which are all but the witnesses. */
    public List<Member> servers() {
        return servers;
    }

    /** Returns the {@link #servers} that are up. This node is one of them unless it {@linkplain Cluster#isWithdrawn has withdrawn}. */
    public List<NodeId> serversUp() {
        return serversUp;
    }

    /** Returns the {@link #servers} other than this node, whether or not they are up. */
    public List<NodeId> otherServers() {
        return otherServers;
    }

    /** Returns the {@link #servers} other than this node that are up. */
    public List<NodeId> otherServersUp() {
        return otherServersUp;
    }

    /** Returns whether the node is up and is one of the {@link #servers}. */
    public boolean isServerUp(NodeId node) {
        return serversUp.contains(node);
    }

    /** See {@link ClusterStatus.Peer#uniqueName}. */
    public String uniqueName(Member member) {
        return peers.get(all.indexOf(member)).uniqueName(peers);
    }

    public long voters() {
        return all.stream().filter(Member::voting).count();
    }

    public long votersUp() {
        return all.stream().filter(member -> member.voting() && member.up()).count();
    }
}
