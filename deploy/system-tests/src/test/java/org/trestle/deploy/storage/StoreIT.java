package org.trestle.deploy.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jivesoftware.smackx.mam.MamManager;
import org.jivesoftware.smackx.vcardtemp.VCardManager;
import org.jivesoftware.smackx.vcardtemp.packet.VCard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.client.TestClient;

/** Archives and profiles survive a kill, the loss of a node's files, leaving the cluster, a rollback and a restore. */
@Timeout(400)
@Tag("system")
public final class StoreIT {
    private static final String ALICE = "alice@" + ProcessCluster.DOMAIN;
    private static final int MESSAGES = 20;

    private Path directory;
    private ProcessCluster cluster;

    @BeforeEach
    void form() throws Exception {
        directory = Files.createTempDirectory("trestle-it-");
        Files.writeString(directory.resolve("passphrase"), "correct horse battery\n");
        cluster = ProcessCluster.onLoopback().withCheapJava();
        cluster.form();
        cluster.addUser("alice", "secret");
        cluster.addUser("bob", "secret");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
        ProcessCluster.delete(directory);
    }

    @Test
    void storedDataSurvives() throws Exception {
        NodeProcess first = cluster.node(1);
        NodeProcess second = cluster.node(2);
        NodeProcess third = cluster.node(3);
        chat(first, MESSAGES);
        List<String> saved = content(third);
        assertEquals(MESSAGES + 1, saved.size());

        // The file has not been committed yet, so the node recovers from its log.
        second.kill();
        second.start();
        awaitComplete(second);
        assertEquals(saved, content(second));

        assertTrue(third.command("xmpp", "store", "rebuild").contains("copies its store"));
        assertEquals(saved, content(third));
        awaitComplete(third);
        assertTrue(third.command("xmpp", "store", "verify").contains("all checksums are correct"));

        String file = directory.resolve("night.bak").toString();
        assertTrue(backup(third, "snapshot", file).contains("stored records"));
        first.command("xmpp", "user", "del", ALICE);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the archive is deleted",
                () -> second.command("xmpp", "store", "usage", ALICE, "--json").contains("\"archivedMessages\":0,"));
        Files.delete(
                Path.of(backup(second, "rollback", file, "--force").replaceAll("(?s).* is in (\\S+), with .*", "$1")));
        assertEquals(saved, content(first));

        third.command("xmpp", "cluster", "disable", "--force");
        third.command("xmpp", "enable");
        assertEquals(saved, content(third));
        chat(third, 1);
        String discarded = content(third).get(MESSAGES);
        String refusal = String.valueOf(
                third.tryCommand("xmpp", "cluster", "join", first.address() + ":" + first.clusterPort()));
        assertTrue(refusal.contains("that only this node has") && refusal.contains("--drop-data"), refusal);

        first.kill();
        second.kill();
        backup(third, "restore", file, "--drop-data");
        assertEquals(saved, content(third));
        chat(third, 1);
        List<String> continued = content(third);
        assertEquals(saved.subList(0, MESSAGES), continued.subList(0, MESSAGES));
        assertEquals(MESSAGES + 2, continued.size());
        assertFalse(continued.contains(discarded), "an ID was used again");
    }

    private void awaitComplete(NodeProcess node) {
        node.awaitConsole();
        cluster.awaitHealthy();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> node.command("xmpp", "store", "status"),
                () -> node.command("xmpp", "store", "status").contains("3 of 3 copies complete"));
    }

    public static void chat(NodeProcess node, int messages) throws Exception {
        try (TestClient alice = TestClient.login(node, "alice", "secret", "writer");
                TestClient bob = TestClient.login(node, "bob", "secret", "reader")) {
            VCard card = new VCard();
            card.setNickName("Ally");
            VCardManager.getInstanceFor(alice.connection()).saveVCard(card);
            for (int i = 0; i < messages; i++) {
                alice.message(bob.jid(), "message " + i);
            }
            bob.awaitBody("message " + (messages - 1));
        }
    }

    /** Returns the ID, time and body of each message in Alice's archive, and then her nickname. */
    public static List<String> content(NodeProcess node) throws Exception {
        try (TestClient alice = TestClient.login(node, "alice", "secret", "reader")) {
            List<String> content = new ArrayList<>();
            MamManager archive = MamManager.getInstanceFor(alice.connection());
            assertTrue(archive.isSupported());
            archive.queryArchive(MamManager.MamQueryArgs.builder()
                            .setResultPageSize(50)
                            .build())
                    .getMamResultExtensions()
                    .forEach(result -> content.add(result.getId() + " "
                            + result.getForwarded()
                                    .getDelayInformation()
                                    .getStamp()
                                    .getTime() + " "
                            + result.getForwarded().getForwardedStanza().getBody()));
            content.add(
                    VCardManager.getInstanceFor(alice.connection()).loadVCard().getNickName());
            return content;
        }
    }

    /** Uses the real console program, because it reads and writes local files. */
    private String backup(NodeProcess node, String... words) throws Exception {
        List<String> line = new ArrayList<>(
                List.of(NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString(), "backup"));
        line.addAll(List.of(words));
        line.addAll(List.of(
                "--password-file",
                directory.resolve("passphrase").toString(),
                "--node",
                node.directory().toString()));
        return Shell.run(line.toArray(String[]::new));
    }
}
