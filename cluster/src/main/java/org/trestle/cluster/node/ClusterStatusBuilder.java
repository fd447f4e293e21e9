package org.trestle.cluster.node;

import io.netty.util.NetUtil;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.HistoryFork;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;
import org.trestle.cluster.liveness.Liveness;
import org.trestle.cluster.log.Divergence;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.membership.AdmissionProtocol;
import org.trestle.cluster.membership.MembershipMetadataTable;

/** Builds the cluster status from this node's current knowledge, also when it has no quorum. */
final class ClusterStatusBuilder {

    private static final Comparator<Peer> BY_ADDRESS = Comparator.comparing((Peer peer) -> order(peer.client()))
            .thenComparingInt(peer -> peer.client().port())
            .thenComparing(Peer::id);

    private ClusterStatusBuilder() {}

    static ClusterStatus of(
            ClusterNodeDependencies components,
            @Nullable LocalClusterMember localMember,
            NodeId self,
            @Nullable String notice,
            @Nullable String waitingReason) {
        if (localMember == null) {
            Peer ownPeer = self(components, null, self, false);
            return joining(self, List.of(ownPeer), notice, null);
        }
        LogStatus log = localMember.log().status();
        List<Peer> peers = peers(components, localMember, log, self);
        boolean clustered = MembershipMetadataTable.clustered(components.tables()) || peers.size() > 1;
        if (waitingReason != null && !clustered) {
            String reason = localMember.problem().isEmpty() ? waitingReason : localMember.problem();
            return joining(self, peers, reason, components.state().use());
        }
        return new ClusterStatus(
                self,
                clustered,
                role(components, localMember, log, self),
                log.term(),
                log.leader(),
                localMember.leaders().since(),
                localMember.leaders().at(),
                log.commitIndex(),
                peers,
                notice != null || localMember.problem().isEmpty() ? notice : localMember.problem(),
                localMember.isMemberState(components.state())
                        ? components.state().use()
                        : null,
                fork(localMember.log().divergences(), peers, self),
                localMember.clones(),
                localMember.brokenLinks().brokenLinks(),
                localMember.identity().cluster(components.timers().now()));
    }

    private static ClusterStatus joining(
            NodeId self, List<Peer> peers, @Nullable String notice, @Nullable ReplicatedStateMemoryUsage state) {
        return new ClusterStatus(
                self,
                false,
                NodeRole.JOINING,
                0,
                null,
                null,
                null,
                0,
                peers,
                notice,
                state,
                null,
                List.of(),
                List.of(),
                null);
    }

    private static @Nullable HistoryFork fork(Map<NodeId, Divergence> divergences, List<Peer> peers, NodeId self) {
        Divergence longest = divergences.values().stream()
                .max(Comparator.comparingLong(each -> each.other().entries()))
                .orElse(null);
        if (longest == null) {
            return null;
        }
        Map<NodeId, String> own = new HashMap<>();
        Map<NodeId, String> other = new HashMap<>();
        for (Peer peer : peers) {
            if (divergences.containsKey(peer.id())) {
                other.put(peer.id(), peer.name());
            } else if (peer.up() || peer.id().equals(self)) {
                own.put(peer.id(), peer.name());
            }
        }
        return new HistoryFork(
                HistoryFork.Cause.RESTORE,
                new HistoryFork.Branch(
                        own, longest.own().entries(), longest.own().lastEntry()),
                new HistoryFork.Branch(
                        other, longest.other().entries(), longest.other().lastEntry()));
    }

    private static NodeRole role(
            ClusterNodeDependencies components, LocalClusterMember localMember, LogStatus log, NodeId self) {
        boolean votes = log.members().stream().anyMatch(member -> member.id().equals(self) && member.voting());
        if (localMember.joining() && !votes) {
            return NodeRole.JOINING;
        }
        if (!components.serving().serving() || localMember.stuckThreads().isWithdrawn()) {
            return NodeRole.NO_QUORUM;
        }
        if (log.leading()) {
            return NodeRole.LEADER;
        }
        return log.leader() == null ? NodeRole.CANDIDATE : NodeRole.FOLLOWER;
    }

    /** Whatever a {@link MemberView} takes from the result must be among the sources of the member's {@link MemberViewCache}. */
    static List<Peer> peers(
            ClusterNodeDependencies components, LocalClusterMember localMember, LogStatus log, NodeId self) {
        Map<NodeId, Boolean> votes = new LinkedHashMap<>();
        log.members().forEach(member -> votes.put(member.id(), member.voting()));
        if (!votes.getOrDefault(self, false)) {
            // This node is not a voter, so it is joining or leaving. Its Raft configuration may be incomplete, so also
            // list the nodes in its address book.
            localMember.addressBook().contacts(log).forEach(contact -> votes.putIfAbsent(contact.id(), true));
            votes.putIfAbsent(self, false);
        }
        List<Peer> peers = new ArrayList<>();
        votes.forEach((id, voting) ->
                peers.add(id.equals(self) ? self(components, localMember, id, voting) : peer(localMember, id, voting)));
        peers.sort(BY_ADDRESS);
        return peers;
    }

    private static Peer self(
            ClusterNodeDependencies components, @Nullable LocalClusterMember localMember, NodeId self, boolean voting) {
        ClusterSettings settings = components.settings();
        boolean up = localMember == null || localMember.isUp(self);
        boolean stalled = localMember != null && localMember.diskStalls().isStalled(self);
        return new Peer(
                self,
                settings.name(),
                settings.cluster(),
                settings.client(),
                voting,
                up,
                Duration.ZERO,
                stalled,
                settings.placement(),
                null,
                null,
                localMember == null ? null : localMember.stuckThreads().stuckThreadOf(self));
    }

    private static Peer peer(LocalClusterMember localMember, NodeId id, boolean voting) {
        AdmissionProtocol.@Nullable Member member = localMember.addressBook().find(id);
        Liveness liveness = localMember.liveness();
        boolean up = localMember.isUp(id);
        Duration sinceContact = liveness.sinceHeard(id);
        if (member == null) {
            NodeAddress unknownAddress = new NodeAddress("unknown", 1);
            return new Peer(
                    id,
                    "unknown",
                    unknownAddress,
                    unknownAddress,
                    voting,
                    up,
                    sinceContact,
                    false,
                    Placement.NONE,
                    null,
                    null,
                    null);
        }
        boolean stalled = localMember.diskStalls().isStalled(id);
        return new Peer(
                id,
                member.name(),
                member.cluster(),
                member.client(),
                voting,
                up,
                sinceContact,
                stalled,
                localMember.placementOf(id),
                liveness.roundTrip(id),
                up ? null : localMember.dialFailure(id),
                localMember.stuckThreads().stuckThreadOf(id));
    }

    /** Returns a sort key that orders IPv4 addresses numerically, followed by all other hosts alphabetically. */
    private static String order(NodeAddress address) {
        byte[] octets = NetUtil.isValidIpV4Address(address.host())
                ? NetUtil.createByteArrayFromIpAddressString(address.host())
                : null;
        return octets == null ? "~" + address.host() : HexFormat.of().formatHex(octets);
    }
}
