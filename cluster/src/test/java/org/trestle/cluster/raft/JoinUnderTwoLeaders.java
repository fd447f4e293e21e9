package org.trestle.cluster.raft;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.raft.EngineCluster.Node;
import org.trestle.cluster.sim.SimNetwork.Fate;

/** Simulates a node that joins during a leader change. Must be loaded by {@link SimulatedTime}. */
public final class JoinUnderTwoLeaders {
    private JoinUnderTwoLeaders() {}

    /**
     * The first leader adds the node but cannot notify it; the second leader does.
     *
     * @return the milliseconds that the join took after responses were delivered again
     */
    public static long millis(long seed, Path directory) {
        SimWorld.begin(seed);
        EngineCluster cluster = new EngineCluster(directory, LogTuning.LAN, seed);
        try {
            cluster.form();
            List<Node> members = cluster.alive();
            Node fresh = cluster.start(4, Start.JOIN);
            cluster.network.faults((subject, request, answer) ->
                    answer && RaftMessageKinds.of(subject, request).equals("JoinRequest")
                            ? new Fate(0, Duration.ZERO)
                            : Fate.ORDINARY);
            members.stream()
                    .filter(node -> node.log().status().leading())
                    .forEach(leader -> cluster.network.cut(leader.id, fresh.id));
            CompletionStage<Void> joined =
                    fresh.log().join(members.stream().map(node -> node.id).toList());
            cluster.timers.advance(Duration.ofSeconds(5));
            members.forEach(node -> node.log().transferLeadership());
            cluster.timers.advance(Duration.ofSeconds(1));
            cluster.network.faults((subject, request, answer) -> Fate.ORDINARY);
            long since = cluster.timers.nanos();
            cluster.await("the join", joined, Duration.ofSeconds(40));
            return Duration.ofNanos(cluster.timers.nanos() - since).toMillis();
        } finally {
            cluster.alive().forEach(cluster::kill);
        }
    }
}
