package org.trestle.node;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Clone;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.HistoryFork;
import org.trestle.cluster.api.MachineRecovery;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.TestStatus;

/** The restored, cloned and moved machines of a {@link FakeNode}. They only change the status that the node reports. */
final class FakeMachines implements MachineRecovery {
    private static final Instant EARLIER = Instant.parse("2026-11-21T15:30:00.5Z");
    private static final Instant LATER = Instant.parse("2026-11-21T15:42:10Z");

    private final FakeMembership node;

    FakeMachines(FakeMembership node) {
        this.node = node;
    }

    void restoreOthers() {
        moveAll();
        node.status = node.status.withCopies(fork(HistoryFork.Cause.RESTORE, node.status.peers()), List.of());
    }

    void takeOverTwice(FakeSites sites) {
        sites.layout("east west-");
        List<Peer> before = node.status.peers();
        sites.takeOver(step -> {});
        node.status = node.status.withCopies(fork(HistoryFork.Cause.TAKEOVERS, before), List.of());
    }

    private static HistoryFork fork(HistoryFork.Cause cause, List<Peer> peers) {
        Map<Boolean, Map<NodeId, String>> bySide =
                peers.stream().collect(Collectors.partitioningBy(Peer::up, Collectors.toMap(Peer::id, Peer::name)));
        return new HistoryFork(
                cause,
                new HistoryFork.Branch(bySide.get(true), 5210, EARLIER),
                new HistoryFork.Branch(bySide.get(false), 130, LATER));
    }

    void cloneSecond() {
        node.status = TestClusterStatuses.allUp(FakeMembership.SELF)
                .withCopies(null, List.of(new Clone(FakeMembership.SECOND, "10.0.0.99")));
    }

    void becomeClone() {
        moveAll();
        node.status = node.status.withCopies(null, List.of(new Clone(FakeMembership.SELF, "10.0.0.99")));
    }

    /** Leaves this node without any contact since its start. */
    void moveAll() {
        List<Peer> peers = TestClusterStatuses.allUp(FakeMembership.SELF).peers().stream()
                .map(peer -> peer.id().equals(FakeMembership.SELF)
                        ? peer
                        : TestStatus.peer(peer.id(), peer.name(), peer.cluster(), peer.client(), true, false, null))
                .toList();
        node.status = TestStatus.of(
                FakeMembership.SELF, true, NodeRole.NO_QUORUM, 4, null, null, null, 1234, peers, null, null);
    }

    @Override
    public CompletionStage<Void> keepHistory(Consumer<String> progress) {
        node.status = TestClusterStatuses.allUp(FakeMembership.SELF);
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Set<NodeId>> relocate(Map<NodeId, NodeAddress> addresses) {
        return CompletableFuture.completedFuture(Set.of(FakeMembership.SECOND));
    }
}
