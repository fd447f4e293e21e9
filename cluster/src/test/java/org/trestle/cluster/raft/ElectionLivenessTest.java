package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.raft.EngineCluster.Node;
import org.trestle.cluster.sim.SimNetwork.Fate;

/** A node that has just started becomes a voter, and is elected if no other node has a complete log. */
@ExtendWith(LogCrashTest.InSimulatedTime.class)
final class ElectionLivenessTest {
    /** Returns a stopped cluster whose second node lacks the last entries. A power failure has lost the records of the commits. */
    private static LogCrashScenario stoppedCluster(Path directory) throws IOException {
        LogCrashScenario scenario = new LogCrashScenario(directory);
        EngineCluster cluster = scenario.cluster;
        cluster.form();
        cluster.alive().forEach(node -> scenario.commit(node, 1));
        cluster.kill(cluster.nodes.get(2));
        scenario.commit(cluster.nodes.get(3), 2);
        cluster.alive().forEach(cluster::kill);
        for (Node node : cluster.nodes.values()) {
            Files.delete(cluster.directory(node).resolve(CommittedHistoryFile.FILE));
        }
        return scenario;
    }

    @Test
    void theOnlyVoterLeadsWithoutAnElectionTimeout(@TempDir Path directory) {
        LogCrashScenario scenario = new LogCrashScenario(directory);
        EngineCluster cluster = scenario.cluster;
        for (Start start : List.of(Start.BOOTSTRAP, Start.RESUME)) {
            Node node = cluster.start(1, start);
            RaftContext raft = node.log().context();
            cluster.timers.advance(raft.getElectionTimeout().dividedBy(2));
            assertEquals(RaftServer.Role.LEADER, raft.getRole(), start.name());
            scenario.commit(node, 1);
            cluster.kill(node);
        }
    }

    @Test
    void aLeaderThatHandsOverWithItsFirstCommitAppliesIt(@TempDir Path directory) throws IOException {
        LogCrashScenario scenario = stoppedCluster(directory);
        EngineCluster cluster = scenario.cluster;
        cluster.start(2, Start.RESUME);
        Node leader = cluster.start(3, Start.RESUME);
        RaftContext raft = leader.log().context();
        scenario.until(() -> raft.getRole() == RaftServer.Role.LEADER);
        leader.log().transferLeadership();
        scenario.until(() -> raft.getCommitIndex() > 0);
        cluster.kill(cluster.nodes.get(2));

        scenario.until(() -> raft.getLastApplied() == raft.getCommitIndex());
        scenario.commit(cluster.start(1, Start.RESUME), 1);
        cluster.alive().forEach(cluster::kill);
    }

    @Test
    void aFollowerStandsAlthoughItsLeaderFailedBeforeConfirmingItsLog(@TempDir Path directory) throws IOException {
        LogCrashScenario scenario = stoppedCluster(directory);
        EngineCluster cluster = scenario.cluster;
        NodeId leader = cluster.nodes.get(1).id;
        RaftContext raft = cluster.start(3, Start.RESUME).log().context();
        cluster.timers.advance(Duration.ofSeconds(5)); // The requests of its start fail meanwhile.
        long last = raft.getLogWriter().getLastIndex();
        scenario.ask(
                cluster,
                new AppendRequest(raft.getTerm(), leader.value(), last - 1, raft.getTerm(), new ArrayList<>(), last));
        assertEquals(last - 1, raft.getCommitIndex());
        cluster.network.kill(leader);
        cluster.timers.advance(Duration.ofSeconds(5));

        Node behind = cluster.start(2, Start.RESUME);
        scenario.until(() -> behind.log().status().leader() != null);
        scenario.commit(behind, 1);
        cluster.alive().forEach(cluster::kill);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aJoinContinuesSoonAfterTheLeaderCanReachTheNode(@TempDir Path directory) {
        EngineCluster cluster = new LogCrashScenario(directory).cluster;
        Node leader = cluster.start(1, Start.BOOTSTRAP);
        cluster.network.faults((subject, request, answer) ->
                subject.equals(ReplicatedLogFactory.HISTORY_SUBJECT) ? new Fate(0, Duration.ZERO) : Fate.ORDINARY);
        CompletionStage<Void> joined = cluster.start(2, Start.JOIN).log().join(List.of(leader.id));
        cluster.timers.advance(Duration.ofSeconds(16));

        cluster.network.faults((subject, request, answer) -> Fate.ORDINARY);
        cluster.await("the join", joined, Duration.ofSeconds(2));
        cluster.alive().forEach(cluster::kill);
    }
}
