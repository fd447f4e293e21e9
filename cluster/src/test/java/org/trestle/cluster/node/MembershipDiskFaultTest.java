package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.trestle.cluster.node.LoopbackCluster.await;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.membership.ClusterDataDirectorySwitcher;
import org.trestle.cluster.raft.SmallLogs;
import org.trestle.testing.crash.DiskFault;
import org.trestle.testing.crash.FileRecording;
import org.trestle.testing.crash.RecordFileOperations;

/**
 * Fails each write and flush of a membership procedure. The operator restarts the node or repeats the command, and the result must then
 * survive a power failure.
 */
@Tag("slow")
@ExtendWith(RecordFileOperations.class)
final class MembershipDiskFaultTest {
    /** {@code LogCrashTest} covers the log. The time and the probe are written periodically. */
    private static final String ALL_FILES = "(?!.*/log(/|$)|time|\\.disk-probe).*";

    /** The data directory and the journal, whose failures can interrupt the switch to the other log. */
    private static final String SWITCH = "|join";

    /** Several clusters share the processors. */
    private static final Duration LEASE = Duration.ofSeconds(10);

    @Test
    void startingForTheFirstTime(@TempDir Path root) {
        forEachFault(root, ALL_FILES, Run::startForTheFirstTime);
    }

    @Test
    void joiningWithARestart(@TempDir Path root) {
        forEachFault(root, ALL_FILES, run -> run.join(true));
    }

    @Test
    void joiningAgainWithoutARestart(@TempDir Path root) {
        forEachFault(root, SWITCH, run -> run.join(false));
    }

    @Test
    void leavingWithARestart(@TempDir Path root) {
        forEachFault(root, ALL_FILES, run -> run.leave(true));
    }

    @Test
    void leavingAgainWithoutARestart(@TempDir Path root) {
        forEachFault(root, SWITCH, run -> run.leave(false));
    }

    @Test
    void takingOverFromALostSite(@TempDir Path root) {
        // The copy of the log is temporary. A failure in it halts the process before anything has changed.
        forEachFault(root, "(?!cluster\\.copy)" + ALL_FILES, Run::takeOver);
    }

    private static void forEachFault(Path root, String targets, FileRecording.Step<Run> test) {
        DiskFault.forEachConcurrently(fault -> {
            try (LoopbackCluster nodes = new LoopbackCluster(SmallLogs.engine())) {
                Run run = new Run(nodes, root.resolve("run" + fault.number()), fault);
                fault.onlyFor(path -> run.data.relativize(path).toString().matches(targets));
                test.run(run);
            }
        });
    }

    /** One node with one fault, and the cluster that it joins or leaves. */
    private static final class Run {
        private final LoopbackCluster nodes;
        private final Path data;
        private final DiskFault fault;
        private ClusterNode node;
        private boolean hasSites;

        Run(LoopbackCluster nodes, Path root, DiskFault fault) {
            this.nodes = nodes;
            this.data = root.resolve("data");
            this.fault = fault;
        }

        void startForTheFirstTime() throws Exception {
            survivesPowerFailure(files -> fault.retrying(() -> start(data)), nodes::agree);
        }

        void join(boolean restarts) throws Exception {
            ClusterNode member = foundCluster();
            start(data);
            awaitBackgroundWrites();
            survivesPowerFailure(
                    files -> complete(restarts, joiner -> LoopbackCluster.join(joiner, member, true)), joiner -> {
                        nodes.agree(member, joiner);
                        assertEquals("alice", LoopbackCluster.text(joiner, "users", "alice"));
                    });
        }

        void leave(boolean restarts) throws Exception {
            ClusterNode member = foundCluster();
            LoopbackCluster.join(start(data), member, true);
            nodes.agree(member, node);
            awaitBackgroundWrites();
            NodeId asMember = node.self();
            survivesPowerFailure(
                    files -> complete(restarts, leaver -> await(leaver.evacuate(true, progress -> {}))), leaver -> {
                        nodes.agree(leaver);
                        nodes.agree(member);
                        assertNotEquals(asMember, leaver.self());
                        assertEquals("alice", LoopbackCluster.text(leaver, "users", "alice"));
                    });
        }

        void takeOver() throws Exception {
            hasSites = true;
            ClusterNode member = foundCluster();
            LoopbackCluster.join(start(data), member, true);
            nodes.agree(member, node);
            awaitBackgroundWrites();
            NodeId asMember = node.self();
            await(node.close());
            await(member.close());
            start(data); // The node would otherwise have to wait until its lease has expired.
            survivesPowerFailure(
                    files -> complete(true, survivor -> {
                        if (survivor.self().equals(asMember)) {
                            await(survivor.siteRecovery().takeOver(progress -> {}));
                        }
                    }),
                    survivor -> {
                        nodes.agree(survivor);
                        assertNotEquals(asMember, survivor.self());
                        assertEquals("alice", LoopbackCluster.text(survivor, "users", "alice"));
                        assertEquals(1, survivor.siteRecovery().formerMembers().size());
                    });
        }

        private ClusterNode open(Path directory, int number, String site) throws Exception {
            return nodes.open(
                    nodes.settings(directory, number, LEASE).withPlacement(new Placement(hasSites ? site : "", false)));
        }

        /** Those writes would otherwise shift the numbers of the procedure's own, so that some would never fail. */
        private void awaitBackgroundWrites() throws Exception {
            nodes.until(() -> node.certificates().status() != null
                            && node.certificates().status().members().containsKey(node.self())
                            && !new ClusterDataDirectorySwitcher(data).isBootstrapping()
                    ? ""
                    : "no recorded certificate");
        }

        private ClusterNode foundCluster() throws Exception {
            ClusterNode member = open(data.resolveSibling("member"), 2 * fault.number(), "east");
            await(member.initialize(progress -> {}));
            LoopbackCluster.put(member, "users", "alice");
            return member;
        }

        private ClusterNode start(Path directory) throws Exception {
            DurableFiles.forceDirectories(directory, 1); // A process does this when it locks the directory.
            node = open(directory, 2 * fault.number() + 1, "west");
            return node;
        }

        private void complete(boolean restarts, FileRecording.Step<ClusterNode> command) throws Exception {
            try {
                command.run(node);
            } catch (Exception failure) {
                if (!fault.hasOccurred()) {
                    throw failure;
                }
                if (restarts) {
                    await(node.close());
                    start(data);
                }
                command.run(node);
            }
        }

        private void survivesPowerFailure(
                FileRecording.Step<FileRecording<Boolean>> procedure, FileRecording.Step<ClusterNode> check)
                throws Exception {
            FileRecording<Boolean> recording = FileRecording.of(data, true, files -> {
                files.inject(fault);
                procedure.run(files);
                fault.disarm();
                check.run(node);
                LoopbackCluster.put(node, "users", "carol");
                await(node.close()); // The other member does not go back in time, so this log must not either.
            });
            NodeId id = node.self();
            Path crashed = data.resolveSibling("crashed");
            recording.atTheEnd().disregarding(MembershipCrashTest.DISREGARDED).forEachCrash(crashed, any -> {
                assertEquals(id, start(crashed).self());
                check.run(node);
                assertEquals("carol", LoopbackCluster.text(node, "users", "carol"));
                await(node.close());
            });
        }
    }
}
