package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.cluster.node.LoopbackCluster.await;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.membership.ClusterDataDirectorySwitcher;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.raft.SmallLogs;
import org.trestle.testing.crash.FileRecording;
import org.trestle.testing.crash.RecordFileOperations;

/** Restarts a whole node from each state that a crash can leave while it changes its membership or its keys. */
@Tag("slow")
@ExtendWith(RecordFileOperations.class)
final class MembershipCrashTest {
    /**
     * The files that do not distinguish states here: temporary ones, the contents of discarded directories, and those of the log,
     * which {@code LogCrashTest} covers.
     */
    static final String DISREGARDED = ".*\\.new|cluster\\.(old|left)/.+|.*/log/(?!node$).+|time|\\.disk-probe";

    private static void forEachCrash(
            FileRecording<Boolean> recording, Path directory, FileRecording.Step<Boolean> check) throws IOException {
        System.out.println(
                "measured: " + recording.disregarding(DISREGARDED).forEachCrash(directory, check) + " crash states");
    }

    @Test
    void startingForTheFirstTimeAndRotatingTheKeys(@TempDir Path data, @TempDir Path crashed) throws Exception {
        try (LoopbackCluster nodes = new LoopbackCluster(SmallLogs.engine())) {
            FileRecording<Boolean> recording = FileRecording.of(data, false, files -> {
                ClusterNode node = nodes.open(nodes.settings(data, 1));
                LoopbackCluster.put(node, "users", "alice");
                files.acknowledge(true);
                await(node.initialize(progress -> {}));
                nodes.until(() -> node.certificates().status() != null
                                && node.certificates().status().members().containsKey(node.self())
                        ? ""
                        : "no recorded certificate");
                await(node.certificates().rotate());
                await(node.close());
            });
            forEachCrash(recording.including("delete renewal.pem"), crashed, hasUser -> {
                ClusterNode node = nodes.open(nodes.settings(crashed, 1));
                nodes.agree(node);
                if (hasUser) {
                    assertEquals("alice", LoopbackCluster.text(node, "users", "alice"));
                }
                await(node.close());
            });
        }
    }

    @Test
    void joining(@TempDir Path other, @TempDir Path third, @TempDir Path data, @TempDir Path crashed) throws Exception {
        try (LoopbackCluster nodes = new LoopbackCluster(SmallLogs.engine())) {
            ClusterNode member = nodes.open(nodes.settings(other, 1));
            await(member.initialize(progress -> {}));
            // The members do not go back in time with the joiner, so they need a quorum without it.
            ClusterNode secondMember = nodes.open(nodes.settings(third, 3));
            LoopbackCluster.join(secondMember, member, true);
            ClusterNode joiner = nodes.open(nodes.settings(data, 2));
            LoopbackCluster.put(joiner, "users", "bob");
            LoopbackCluster.put(member, "users", "alice");
            NodeId standAlone = joiner.self();
            FileRecording<Boolean> recording = FileRecording.of(data, false, files -> {
                LoopbackCluster.join(joiner, member, true);
                files.acknowledge(true);
            });
            await(joiner.close());
            forEachCrash(recording.including("rename cluster.new to cluster"), crashed, hasJoined -> {
                ClusterNode node = nodes.open(nodes.settings(crashed, 2));
                if (hasJoined || !node.self().equals(standAlone)) {
                    nodes.agree(member, secondMember, node);
                    assertEquals("alice", LoopbackCluster.text(node, "users", "alice"));
                } else {
                    assertEquals("bob", LoopbackCluster.text(node, "users", "bob"));
                    Path prepared = new ClusterDataDirectorySwitcher(crashed).next;
                    if (NodeIdentity.exists(prepared)) {
                        assertEquals(joiner.self(), NodeIdentity.load(prepared).node(), "the join can be repeated");
                    }
                }
                await(node.close());
            });
        }
    }

    @Test
    void leaving(@TempDir Path other, @TempDir Path data, @TempDir Path crashed) throws Exception {
        try (LoopbackCluster nodes = new LoopbackCluster(SmallLogs.engine())) {
            ClusterNode member = nodes.open(nodes.settings(other, 1));
            await(member.initialize(progress -> {}));
            ClusterNode leaver = nodes.open(nodes.settings(data, 2));
            LoopbackCluster.join(leaver, member, true);
            LoopbackCluster.put(leaver, "users", "alice");
            NodeId asMember = leaver.self();
            FileRecording<Boolean> recording = FileRecording.of(data, false, files -> {
                await(leaver.evacuate(true, progress -> {}));
                files.acknowledge(true);
            });
            await(leaver.close());
            await(member.close());
            forEachCrash(recording.including("rename cluster to cluster.left"), crashed, hasLeft -> {
                ClusterNode node = nodes.open(nodes.settings(crashed, 2));
                if (hasLeft || !node.self().equals(asMember)) {
                    nodes.agree(node);
                    assertEquals("alice", LoopbackCluster.text(node, "users", "alice"));
                }
                await(node.close());
            });
        }
    }
}
