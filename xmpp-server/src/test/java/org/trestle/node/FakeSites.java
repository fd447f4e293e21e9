package org.trestle.node;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.SiteService;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.SiteRecovery;
import org.trestle.cluster.api.Sites;
import org.trestle.cluster.api.StandbyAssignment;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.membership.MembershipPolicy;
import org.trestle.operations.sites.SiteAlarms;
import org.trestle.operations.sites.SiteAnalyzer;
import org.trestle.operations.sites.SiteCapability;
import org.trestle.operations.sites.TimeoutCheck;

/** The sites of a {@link FakeNode}. A takeover and a rejoin only change the status that the node reports. */
final class FakeSites implements SiteRecovery {
    private final FakeMembership node;
    private final List<SiteService> services = new ArrayList<>();
    private final List<FormerMember> former = new ArrayList<>();
    private Map<String, Long> files = Map.of();

    FakeSites(FakeMembership node) {
        this.node = node;
    }

    private SiteAnalyzer analyzer(Cluster cluster) {
        return new SiteAnalyzer(
                cluster, () -> node.status.servers().stream().map(Peer::id).toList(), () -> services, () -> files);
    }

    SiteCapability.Parts parts(Cluster cluster) {
        return new SiteCapability.Parts(
                analyzer(cluster),
                this,
                new TimeoutCheck(LogTuning.LAN.election(), LogTuning.LAN.request(), Duration.ofSeconds(2)),
                member -> CompletableFuture.completedFuture(true));
    }

    SiteAlarms alarms(Cluster cluster) {
        return new SiteAlarms(analyzer(cluster), this);
    }

    /**
     * Applies a layout such as {@code east west- witness}, with one word for each member, beginning with this node. A
     * hyphen marks a member that is down, {@code none} one without a label, and {@code far} is a site 200 ms away.
     */
    void layout(String words) {
        List<Peer> peers = new ArrayList<>();
        for (String word : words.split(" ", -1)) {
            int number = peers.size() + 1;
            boolean up = !word.endsWith("-");
            String label = word.replace("-", "");
            Peer plain = TestClusterStatuses.peer(
                    new NodeId(number + "f0000000000000" + number), number, up, Duration.ofMillis(up ? 20 : 93_000));
            Placement placement = new Placement(label.matches("none|witness") ? "" : label, label.equals("witness"));
            Duration roundTrip = number == 1
                    ? null
                    : placement.equals(peers.get(0).placement())
                            ? Duration.ofNanos(200_000)
                            : Duration.ofMillis(label.equals("far") ? 200 : 20);
            peers.add(new Peer(
                    plain.id(),
                    plain.name(),
                    plain.cluster(),
                    plain.client(),
                    true,
                    up,
                    plain.lastHeard(),
                    false,
                    placement,
                    roundTrip,
                    null,
                    null));
            node.tables.commit(Sites.record(Change.of(), plain.id(), placement).build());
        }
        show(peers);
    }

    private void show(List<Peer> peers) {
        boolean quorum = peers.stream().filter(Peer::up).count() > peers.size() / 2;
        node.status = TestStatus.of(
                FakeMembership.SELF,
                true,
                quorum ? NodeRole.LEADER : NodeRole.NO_QUORUM,
                4,
                quorum ? FakeMembership.SELF : null,
                Duration.ofSeconds(243),
                Instant.parse("2026-11-21T15:30:00.5Z"),
                1234,
                peers,
                null,
                null);
    }

    /** Assigns each node a standby in another site, if there is one. */
    static StandbyAssignment standbys(ClusterStatus status) {
        return new StandbyAssignment() {
            @Override
            public @Nullable NodeId standbyOf(NodeId member) {
                Peer own = Objects.requireNonNull(MembershipPolicy.find(status.peers(), member));
                return status.servers().stream()
                        .filter(peer -> peer.up() && !peer.placement().equals(own.placement()))
                        .map(Peer::id)
                        .findFirst()
                        .orElse(null);
            }

            @Override
            public ListenerRegistration onStandbyChange(Consumer<@Nullable Standby> listener) {
                return NONE.onStandbyChange(listener);
            }

            @Override
            public List<Standby> majority() {
                return NONE.majority();
            }

            @Override
            public CompletionStage<Void> confirmStandby(Standby standby) {
                return NONE.confirmStandby(standby);
            }

            @Override
            public CompletionStage<Void> setAcceptsReplicas(boolean now) {
                return NONE.setAcceptsReplicas(now);
            }
        };
    }

    /** Puts an edge into each site, and the only call bridge and two files into the west. */
    void addServices() {
        services.add(new SiteService(SiteService.Kind.EDGE, "edge1", "east", true, false));
        services.add(new SiteService(SiteService.Kind.EDGE, "edge2", "west", true, false));
        services.add(new SiteService(SiteService.Kind.CALL_BRIDGE, "cb1.example.com", "west", true, false));
        files = Map.of("west", 2L);
    }

    private List<Peer> members(boolean up) {
        return node.status.peers().stream().filter(peer -> peer.up() == up).toList();
    }

    @Override
    public CompletionStage<TakeoverPlan> planTakeover() {
        if (node.status.failureTolerance() >= 0) {
            return CompletableFuture.failedFuture(new MembershipException("the cluster has a quorum"));
        }
        List<Survivor> survivors =
                members(true).stream().map(peer -> new Survivor(peer, 4, 1234)).toList();
        return CompletableFuture.completedFuture(new TakeoverPlan("east", survivors.get(0), survivors, members(false)));
    }

    @Override
    public CompletionStage<Void> takeOver(Consumer<String> progress) {
        progress.accept("reading all data on this node's disk");
        former.clear();
        members(false)
                .forEach(lost -> former.add(new FormerMember(
                        lost.name(), lost.cluster(), lost.placement(), former.isEmpty(), false, true)));
        show(members(true));
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Void> rejoin(Consumer<String> progress) {
        former.clear();
        layout("east west west");
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Void> resumeAlone() {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public List<FormerMember> formerMembers() {
        return List.copyOf(former);
    }

    /** Records the members that are down as those of a cluster that this node has left by force. */
    void leaveByForce() {
        former.clear();
        members(false)
                .forEach(lost -> former.add(
                        new FormerMember(lost.name(), lost.cluster(), lost.placement(), false, true, false)));
        show(members(true));
    }

    /** Only the first former member answers. */
    @Override
    public CompletionStage<List<String>> fence(Set<String> names, boolean isForced) {
        String first = former.getFirst().name();
        former.replaceAll(member -> new FormerMember(
                member.name(),
                member.address(),
                member.placement(),
                member.name().equals(first),
                true,
                true));
        return CompletableFuture.completedFuture(List.of(first));
    }

    @Override
    public CompletionStage<Boolean> unfence() {
        return CompletableFuture.completedFuture(false);
    }

    @Override
    public CompletionStage<List<String>> forget(String name) {
        former.removeIf(member -> member.name().equals(name));
        return CompletableFuture.completedFuture(List.of(name));
    }
}
