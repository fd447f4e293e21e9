package org.trestle.cluster.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.transport.PeerException;

final class MemberQueryTest {
    private final List<ClusterStatus.Peer> peers = new ArrayList<>();
    private final List<NodeId> asked = new ArrayList<>();

    private NodeId add(String name, boolean up) {
        NodeId id = new NodeId(Integer.toString(peers.size() + 1).repeat(16));
        NodeAddress address = new NodeAddress("192.0.2." + (peers.size() + 1), 5290);
        peers.add(TestStatus.peer(id, name, address, address, true, up, Duration.ZERO));
        return id;
    }

    private MemberQuery servers() {
        return MemberQuery.servers(new MemberView(peers.getFirst().id(), peers));
    }

    /** Each member behaves as its name says. */
    private CompletionStage<String> request(NodeId node) {
        asked.add(node);
        return switch (peers.get(node.value().charAt(0) - '1').name()) {
            case "failing" -> CompletableFuture.failedFuture(new PeerException(PeerException.Kind.FAILED, "busy"));
            case "throwing" -> throw new IllegalStateException("a bug");
            case "slow", "dead" ->
                CompletableFuture.failedFuture(new PeerException(PeerException.Kind.TIMEOUT, "late"));
            default -> CompletableFuture.completedFuture("answer");
        };
    }

    private List<String> outcomes(MemberQuery query) {
        return query.ask(this::request)
                .toCompletableFuture()
                .resultNow()
                .map(answer -> answer.name() + " " + answer.value(), missing -> missing.name() + " " + missing.cause());
    }

    @Test
    void accountsForEveryMember() {
        List.of("self", "failing", "throwing", "slow").forEach(name -> add(name, true));
        List.of("dead", "fenced").forEach(name -> add(name, false));
        assertEquals(
                List.of(
                        "self answer",
                        "failing FAILED",
                        "throwing FAILED",
                        "slow SILENT",
                        "dead DOWN",
                        "fenced answer"),
                outcomes(servers()));
    }

    @Test
    void reportsADownMemberThatItDoesNotAskButAlwaysAsksThisNode() {
        NodeId self = add("self", false);
        add("fenced", false);
        assertEquals(List.of("self answer", "fenced DOWN"), outcomes(servers().withoutWaitingForDownMembers()));
        assertEquals(List.of(self), asked);
    }

    @Test
    void aMachineThatHasRejoinedIsNotMissingUnderItsName() {
        add("self", true);
        add("dead", false);
        ClusterStatus.Peer own = peers.getFirst();
        NodeId former = new NodeId("3333333333333333");
        peers.add(TestStatus.peer(former, own.name(), own.cluster(), own.client(), true, false, Duration.ZERO));
        List<String> missing = new ArrayList<>();
        assertEquals(
                Map.of("self", "answer"),
                servers()
                        .withoutWaitingForDownMembers()
                        .ask(this::request)
                        .toCompletableFuture()
                        .resultNow()
                        .byName(missing::add));
        assertEquals(List.of("dead"), missing);
    }

    @Test
    void asksAllMembersAtOnceAndWaitsForTheLast() {
        NodeId first = add("debian", true);
        NodeId second = add("debian", true);
        CompletableFuture<String> late = new CompletableFuture<>();
        CompletableFuture<MemberReplies<String>> replies =
                servers().ask(node -> node.equals(first) ? late : request(node)).toCompletableFuture();
        assertEquals(List.of(second), asked);
        assertFalse(replies.isDone());

        late.completeExceptionally(new PeerException(PeerException.Kind.UNREACHABLE, "no route"));
        List<String> missing = new ArrayList<>();
        assertEquals(List.of("answer"), replies.resultNow().values(each -> missing.add(each.name())));
        assertEquals(List.of("debian-" + first.value()), missing);
    }
}
