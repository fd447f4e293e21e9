package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.raft.EngineCluster.Node;

/** A follower that cannot send is declared lost, so messages that reach it late must not prolong its lease. */
@ExtendWith(LogCrashTest.InSimulatedTime.class)
final class DelayedHeartbeatTest {
    @Test
    void lateMessagesOfTheLeaderDoNotProlongTheLease(@TempDir Path directory) {
        LogCrashScenario scenario = new LogCrashScenario(directory);
        EngineCluster cluster = scenario.cluster;
        cluster.form();
        cluster.timers.advance(Duration.ofSeconds(1));
        Node leader = cluster.nodes.get(1);
        Node mute = cluster.nodes.get(3);
        long mutedNanos = cluster.timers.nanos();
        for (Node other : cluster.alive()) {
            cluster.network.silence(mute.id, other.id);
            cluster.network.delay(other.id, mute.id, Duration.ofSeconds(1));
        }
        scenario.commit(leader, 1);
        cluster.timers.advance(Duration.ofSeconds(3));
        Duration later = Duration.ofNanos(mute.log().status().lastQuorumContact() - mutedNanos);
        assertTrue(
                later.abs().compareTo(LogTuning.LAN.election()) < 0,
                "the lease counts from " + later + " after the fault");
        cluster.alive().forEach(cluster::kill);
    }
}
