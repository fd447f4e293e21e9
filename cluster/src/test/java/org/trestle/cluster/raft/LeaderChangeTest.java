package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.InstallRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.raft.EngineCluster.Node;
import org.trestle.cluster.sim.SimNetwork.Fate;

/** Neither the late messages of a former leader nor its uncommitted changes disturb its successor. The first node leads at the start. */
@ExtendWith(LogCrashTest.InSimulatedTime.class)
final class LeaderChangeTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private LogCrashScenario scenario;
    private EngineCluster cluster;

    private void withCluster(Path directory, Runnable test) {
        scenario = new LogCrashScenario(directory);
        cluster = scenario.cluster;
        try {
            cluster.form();
            cluster.alive().forEach(node -> scenario.commit(node, 1));
            cluster.timers.advance(Duration.ofSeconds(4));
            test.run();
        } finally {
            cluster.alive().forEach(cluster::kill);
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aTransferSucceedsAlthoughAVoterHasJustHeardTheFormerLeader(@TempDir Path directory) {
        withCluster(directory, () -> {
            for (int number = 4; number <= 5; number++) {
                cluster.await("a join", cluster.start(number, Start.JOIN).log().join(List.of(node(1).id)), TIMEOUT);
            }
            cluster.kill(node(4));
            cluster.kill(node(5));
            scenario.commit(node(1), 1);
            cluster.timers.advance(Duration.ofSeconds(1));
            cluster.network.faults((subject, request, answer) ->
                    RaftMessageKinds.of(subject, request).equals("VoteRequest")
                            ? new Fate(1, Duration.ofMillis(50))
                            : Fate.ORDINARY);
            long term = raft(1).getTerm();
            node(1).log().transferLeadership();
            scenario.until(() -> raft(2).getTerm() > term || raft(3).getTerm() > term);
            long last = raft(1).getCommitIndex();
            for (int voter = 2; voter <= 3; voter++) {
                send(1, voter, new AppendRequest(term, node(1).id.value(), last, term, new ArrayList<>(), last));
            }
            scenario.until(() -> raft(1).getTerm() > term && raft(1).getLeader() != null);
            assertEquals(term + 1, raft(1).getTerm());
        });
    }

    @Test
    void aJoinerVotesAlthoughItHasNotLearnedOfItsPromotion(@TempDir Path directory) {
        withCluster(directory, () -> {
            cluster.kill(node(3));
            cluster.network.faults((subject, request, answer) ->
                    raft(1).getCluster().getQuorum() == 3 ? new Fate(0, Duration.ZERO) : Fate.ORDINARY);
            cluster.start(4, Start.JOIN).log().join(List.of(node(1).id));
            scenario.until(() -> raft(1).getCluster().getQuorum() == 3
                    && !node(1).log().status().leading());
            assertEquals(RaftServer.Role.PROMOTABLE, raft(4).getRole());

            cluster.network.faults((subject, request, answer) -> Fate.ORDINARY);
            scenario.until(() -> raft(4).getRole() == RaftServer.Role.FOLLOWER);
            scenario.commit(node(4), 1);
        });
    }

    @Test
    void aRemovalThatWasNeverCommittedIsUndone(@TempDir Path directory) {
        withCluster(directory, () -> {
            node(1).log().remove(node(3).id);
            scenario.until(() -> raft(1).getCluster().getMembers().size() == 2);
            cluster.network.cut(node(1).id, node(2).id);
            assertFalse(RaftMessageSender.RETIRED.equals(send(3, 1, RaftMessageDispatcher.MEMBER_STARTED)));
            cluster.kill(node(1)); // This also ends its attempts.
            node(2).log().avoidLeadership(true);
            scenario.until(() -> node(3).log().status().leading());

            cluster.network.heal();
            for (int start = 0; start < 2; start++) {
                scenario.commit(cluster.start(1, Start.RESUME), 1);
                cluster.alive()
                        .forEach(node ->
                                assertEquals(3, node.log().status().members().size(), cluster::describe));
                cluster.kill(node(1));
            }
        });
    }

    /** Its own timeout can take ten seconds after a series of elections. */
    @Test
    void aLeaderStepsDownWhenAMemberHasCommittedInALaterTerm(@TempDir Path directory) {
        withCluster(directory, () -> {
            long term = raft(1).getTerm();
            send(1, 3, LeadershipTransfer.RELEASE);
            send(1, 2, LeadershipTransfer.START_ELECTION);
            cluster.network.partition(List.of(List.of(node(1).id)));
            scenario.until(() -> node(2).log().status().leading());
            scenario.commit(node(3), 1);
            cluster.kill(node(2));
            cluster.kill(node(3));
            cluster.network.heal();
            assertEquals(RaftServer.Role.LEADER, raft(1).getRole());
            cluster.start(3, Start.RESUME);
            cluster.timers.advance(Duration.ofMillis(150));
            assertEquals(RaftServer.Role.FOLLOWER, raft(1).getRole());
            assertTrue(raft(1).getTerm() > term);
        });
    }

    /** Otherwise two leaders would append different entries with the same term. */
    @Test
    void aLeaderStepsDownWhenItsSuccessorSendsTheMembers(@TempDir Path directory) {
        withCluster(directory, () -> assertDeposedBy(configuration(raft(1).getTerm() + 1, 1)));
    }

    @Test
    void aLeaderStepsDownWhenItsSuccessorSendsASnapshot(@TempDir Path directory) {
        withCluster(
                directory,
                () -> assertDeposedBy(InstallRequest.builder()
                        .withTerm(raft(1).getTerm() + 1)
                        .withLeader(MemberIds.member(node(2).id))
                        .withIndex(1000)
                        .withTimestamp(1)
                        .withVersion(1)
                        .withOffset(1)
                        .withData(new byte[1])
                        .build()));
    }

    private void assertDeposedBy(Object request) {
        send(2, 1, request);
        assertEquals(RaftServer.Role.FOLLOWER, raft(1).getRole());
    }

    @Test
    void theMembersOfADeposedLeaderAreIgnored(@TempDir Path directory) {
        withCluster(directory, () -> {
            long term = raft(1).getTerm();
            node(1).log().transferLeadership();
            scenario.until(() -> raft(1).getTerm() > term);
            send(2, 1, configuration(term, 1000));
            assertEquals(3, node(1).log().status().members().size());
        });
    }

    /** Returns a request of the second node that omits the third. */
    private ConfigureRequest configuration(long term, long index) {
        List<RaftMember> members = new ArrayList<>();
        for (int number = 1; number <= 2; number++) {
            members.add(
                    new DefaultRaftMember(MemberIds.member(node(number).id), RaftMember.Type.ACTIVE, Instant.EPOCH));
        }
        return new ConfigureRequest(term, node(2).id.value(), index, 1, members);
    }

    private Object send(int from, int to, Object request) {
        byte[] encoded = RaftCodec.encode(request, raft(from).getTerm(), 0);
        return RaftCodec.decode(cluster.await(
                        "a request",
                        node(from).transport.request(node(to).id, RaftMessageSender.SUBJECT, encoded, TIMEOUT),
                        TIMEOUT))
                .message();
    }

    private Node node(int number) {
        return cluster.nodes.get(number);
    }

    private RaftContext raft(int number) {
        return node(number).log().context();
    }
}
