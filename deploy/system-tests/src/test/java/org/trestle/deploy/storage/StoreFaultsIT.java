package org.trestle.deploy.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.StanzaError;
import org.jivesoftware.smackx.mam.MamManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.client.TestClient;

/** The store on real nodes after the log has been compacted, and on a hardened host whose disk fills up. */
@Tag("extended")
@Timeout(400)
final class StoreFaultsIT {
    /** The letters are random, because the log compresses its commands. */
    private static final String LARGE = new Random(1)
            .ints(100_000, 'a', 'z' + 1)
            .mapToObj(Character::toString)
            .collect(Collectors.joining());

    /** Enough large messages to close a segment of the log. */
    private static final int MESSAGES = 100;

    @Test
    void absentAndNewNodesCopyWhatTheLogNoLongerHas() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.onLoopback()) {
            cluster.form();
            cluster.addUser("alice", "secret");
            cluster.addUser("bob", "secret");
            NodeProcess leader = cluster.leader();
            List<NodeProcess> others =
                    cluster.nodes().stream().filter(node -> node != leader).toList();
            NodeProcess absent = others.get(0);
            NodeProcess wiped = others.get(1);
            chat(leader, 1, "before");
            absent.stop();
            assertFalse(isCompacted(leader));
            chat(leader, MESSAGES, LARGE);
            Await.untilTrue(
                    Await.TIMEOUT, () -> "the log is compacted", () -> isCompacted(leader) && isCompacted(wiped));

            absent.start();
            absent.awaitConsole();
            cluster.awaitHealthy();
            assertEquals(MESSAGES + 1, archived(absent));
            absent.awaitLogged("the store of this node is complete", Await.TIMEOUT);

            wiped.kill();
            ProcessCluster.delete(wiped.directory());
            Await.untilTrue(Await.TIMEOUT, () -> "the node is removed", () -> {
                var answer = leader.tryCommand("xmpp", "cluster", "remove", wiped.name(), "--force");
                return answer != null && answer.exit() == 0;
            });
            wiped.start();
            wiped.awaitConsole();
            cluster.join(wiped, leader);
            cluster.awaitHealthy();
            chat(wiped, 1, "after");
            wiped.awaitLogged("the store of this node is complete", Await.TIMEOUT);
            for (NodeProcess node : cluster.nodes()) {
                assertEquals(MESSAGES + 2, archived(node));
                assertTrue(node.command("xmpp", "store", "verify").contains("all checksums are correct"));
                assertEquals(leader.command("xmpp", "store", "usage"), node.command("xmpp", "store", "usage"));
            }
        }
    }

    private static boolean isCompacted(NodeProcess node) {
        return !Files.exists(node.directory().resolve("cluster/log/raft-1.log"));
    }

    @Test
    void aFullDiskRefusesMessagesAndLosesNoneEvenIfTmpIsNoexec() throws Exception {
        Path directory = Files.createTempDirectory("trestle-it-");
        Path disk = Files.createDirectory(directory.resolve("disk"));
        Path tmp = Files.createDirectory(directory.resolve("tmp"));
        int base = Ports.free(NodeProcess.PORTS, List.of("127.0.0.1"));
        NodeProcess node = new NodeProcess(disk.resolve("n1"), "node1", "127.0.0.1", base, List.of());
        try {
            mount(disk, "size=200m");
            mount(tmp, "size=50m,noexec");
            node.java("-Djava.io.tmpdir=" + tmp);
            node.start();
            node.awaitConsole();
            node.command("xmpp", "domain", ProcessCluster.DOMAIN);
            node.command("xmpp", "store", "limits", "--reserve", "80M");
            for (String user : List.of("alice", "bob")) {
                node.commandWithInput(
                        "secret\n", "xmpp", "user", "add", user + "@" + ProcessCluster.DOMAIN, "--password-file", "-");
            }
            chat(node, 3, "acknowledged");

            Path filler = fill(disk, 72L << 20);
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the store is full",
                    () -> node.command("xmpp", "store", "status").contains("refuses new data"));
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the alarm is raised",
                    () -> node.tryCommand("xmpp", "alarms").text().contains("the store's disk has"));
            try (TestClient alice = TestClient.login(node, "alice", "secret", "writer")) {
                alice.message("bob@" + ProcessCluster.DOMAIN, "refused");
                Message error = alice.await("an error", Message.class, message -> message.getError() != null);
                assertEquals(
                        StanzaError.Condition.resource_constraint,
                        error.getError().getCondition());
            }
            node.kill();
            Files.delete(filler);
            node.start();
            node.awaitConsole();
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the store has room",
                    () -> node.command("xmpp", "store", "status").contains("accepts data"));
            chat(node, 1, "accepted again");
            assertEquals(4, archived(node));
            try (Stream<Path> files = Files.walk(node.directory())) {
                assertFalse(
                        files.anyMatch(file -> file.toString().contains("sqlite")), "the unpacked library is deleted");
            }
        } finally {
            node.kill();
            Shell.tryRun("umount", disk.toString(), tmp.toString());
            ProcessCluster.delete(directory);
        }
    }

    private static void mount(Path directory, String options) throws InterruptedException {
        try {
            Shell.run("mount", "-t", "tmpfs", "-o", options, "none", directory.toString());
        } catch (IOException notPermitted) {
            abort("SKIPPED: nothing can be mounted here: " + notPermitted.getMessage());
        }
    }

    private static Path fill(Path disk, long freeBytes) throws IOException {
        Path filler = disk.resolve("filler");
        try (RandomAccessFile file = new RandomAccessFile(filler.toFile(), "rw")) {
            byte[] block = new byte[1 << 20];
            while (disk.toFile().getUsableSpace() > freeBytes) {
                file.write(block);
            }
        }
        return filler;
    }

    private static void chat(NodeProcess node, int messages, String text) throws Exception {
        try (TestClient alice = TestClient.login(node, "alice", "secret", "writer");
                TestClient bob = TestClient.login(node, "bob", "secret", "reader")) {
            for (int i = 0; i < messages; i++) {
                alice.message(bob.jid(), i + text);
            }
            bob.awaitBody((messages - 1) + text);
        }
    }

    private static int archived(NodeProcess node) throws Exception {
        try (TestClient alice = TestClient.login(node, "alice", "secret", "reader")) {
            MamManager archive = MamManager.getInstanceFor(alice.connection());
            assertTrue(archive.isSupported());
            return archive.queryArchive(MamManager.MamQueryArgs.builder()
                            .setResultPageSize(1)
                            .build())
                    .getPage()
                    .getMamFinIq()
                    .getRSMSet()
                    .getCount();
        }
    }
}
