package org.trestle.deploy.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.AccountReader;

/**
 * The faults that involve backups: a rollback that is interrupted, and a backup under writes that is restored to new
 * nodes. Each ends by comparing the archive, the PEP item and the uploaded file of a new account on every node.
 */
public final class BackupFaults {
    private static final int MESSAGES = 3_000;
    private static final int FILE_BYTES = 1_500_000;
    private static final String PEP_NODE = "urn:example:backup";
    private static final String TRESTLE =
            NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString();

    private final ProcessCluster cluster;
    private final HistoryFile history;
    private final Path directory;
    private final String user;
    private final String upload;
    private final List<String> expected;

    /** Creates an account with stored data. */
    public BackupFaults(ProcessCluster cluster, HistoryFile history) throws IOException, InterruptedException {
        this.cluster = cluster;
        this.history = history;
        this.directory = Files.createTempDirectory(cluster.node(1).directory().getParent(), "backup");
        this.user = directory.getFileName().toString();
        Files.writeString(directory.resolve("passphrase"), "correct horse battery\n");
        Files.writeString(directory.resolve("account.xml"), export());
        run(cluster.node(1), "xmpp", "import", "account.xml");
        try (AccountReader account = login(cluster.node(1), user)) {
            account.publish(PEP_NODE, "of " + user);
            byte[] content = new byte[FILE_BYTES];
            new Random(1).nextBytes(content);
            upload = account.upload(content);
        }
        expected = content(cluster.node(1));
        assertEquals(MESSAGES + 2, expected.size());
    }

    private String jid() {
        return user + "@" + ProcessCluster.DOMAIN;
    }

    private String export() {
        StringBuilder xml = new StringBuilder(
                "<server-data xmlns='urn:xmpp:pie:0'><host jid='" + ProcessCluster.DOMAIN + "'><user name='" + user
                        + "' password='password of " + user + "'><archive xmlns='urn:xmpp:pie:0#mam'>");
        for (int i = 0; i < MESSAGES; i++) {
            xml.append("<result xmlns='urn:xmpp:mam:2' id='old-" + i + "'><forwarded xmlns='urn:xmpp:forward:0'>"
                    + "<delay xmlns='urn:xmpp:delay' stamp='" + Instant.ofEpochSecond(1_600_000_000 + i / 3) + "'/>"
                    + "<message xmlns='jabber:client' type='chat' from='pen@far.example/x' to='" + jid() + "'><body>"
                    + i
                    + "</body></message></forwarded></result>");
        }
        return xml + "</archive></user></host></server-data>";
    }

    private static AccountReader login(NodeProcess node, String name) throws IOException {
        return new AccountReader(node, name, "password of " + name);
    }

    private List<String> content(NodeProcess node) throws IOException {
        try (AccountReader account = login(node, user)) {
            List<String> content = account.archive("");
            content.add(account.items("", PEP_NODE));
            content.add(account.download(upload));
            return content;
        }
    }

    private void assertContentOnEveryNode(ProcessCluster nodes) throws IOException {
        for (NodeProcess node : nodes.nodes()) {
            assertIterableEquals(expected, content(node), node.name());
        }
    }

    /**
     * Gives the account's name to another person, and kills the command that rolls this back while it restores the stored
     * data. The command is then repeated on the next node.
     */
    public void interruptRollback(int number) throws IOException, InterruptedException {
        NodeProcess node = cluster.node(number);
        history.write("director", node.name(), EventType.BACKS_UP);
        backup(node, "snapshot", "night.bak");
        node.command("xmpp", "user", "del", jid());
        cluster.addUser(user, "another password");
        try (AccountReader second = new AccountReader(node, user, "another password")) {
            second.publish(PEP_NODE, "of the second person");
        }

        history.write("director", node.name(), EventType.ROLLS_BACK);
        Process rollback = start(node, "backup", "rollback", "night.bak", "--force", "--password-file", "passphrase");
        try (BufferedReader output = rollback.inputReader(StandardCharsets.UTF_8)) {
            assertEquals("restoring archives, profiles and uploaded files", output.readLine());
        } finally {
            rollback.destroyForcibly().waitFor();
        }
        NodeProcess next = cluster.node(number % 3 + 1);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the alarm for the interrupted rollback",
                () -> next.command("xmpp", "alarms", "--json").contains("restoreUnfinished"));
        backup(next, "rollback", "night.bak", "--force");
        history.write("director", node.name(), EventType.ROLLED_BACK);
        assertContentOnEveryNode(cluster);
    }

    /**
     * Takes a backup while the given users are writing, and restores it to three new nodes. Each restored archive must
     * have all messages from before the backup, and only messages that the original has, in the same order.
     */
    public void restoreToNewNodes(int number, List<String> writers) throws IOException, InterruptedException {
        NodeProcess node = cluster.node(number);
        List<List<String>> before = archives(node, writers);
        backup(node, "snapshot", "night.bak");
        List<List<String>> after = archives(node, writers);
        try (ProcessCluster restored = ProcessCluster.onLoopback().withCheapJavaUnlessShipped()) {
            for (NodeProcess each : restored.nodes()) {
                each.start();
            }
            restored.nodes().forEach(NodeProcess::awaitConsole);
            List<String> joins = backup(restored.node(1), "restore", "night.bak", "--trial")
                    .lines()
                    .filter(line -> line.startsWith("trestle backup "))
                    .toList();
            for (int i = 0; i < 2; i++) {
                backup(
                        restored.node(i + 2),
                        joins.get(i).substring("trestle backup ".length()).split(" "));
            }
            restored.awaitHealthy();
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> restored.node(1).command("xmpp", "store", "status"),
                    () -> restored.node(1).command("xmpp", "store", "status").contains("3 of 3 copies complete"));
            assertContentOnEveryNode(restored);
            for (NodeProcess each : restored.nodes()) {
                List<List<String>> found = archives(each, writers);
                for (int i = 0; i < writers.size(); i++) {
                    assertPrefix(before.get(i), found.get(i), writers.get(i) + " on the restored " + each.name());
                    assertPrefix(found.get(i), after.get(i), writers.get(i) + " on the original " + node.name());
                }
            }
        }
    }

    private static void assertPrefix(List<String> prefix, List<String> all, String what) {
        assertIterableEquals(prefix, all.subList(0, Math.min(prefix.size(), all.size())), what);
    }

    private static List<List<String>> archives(NodeProcess node, List<String> users) throws IOException {
        List<List<String>> archives = new ArrayList<>();
        for (String name : users) {
            try (AccountReader account = login(node, name)) {
                archives.add(account.archive(""));
            }
        }
        return archives;
    }

    /** Deletes the account, so that a long run does not accumulate data. */
    public void finish() throws IOException {
        cluster.node(1).command("xmpp", "upload", "del", jid(), "--force");
        cluster.node(1).command("xmpp", "user", "del", jid());
        ProcessCluster.delete(directory);
    }

    private String backup(NodeProcess node, String... words) throws IOException, InterruptedException {
        return run(
                node,
                Stream.of(List.of("backup"), List.of(words), List.of("--password-file", "passphrase"))
                        .flatMap(List::stream)
                        .toArray(String[]::new));
    }

    private String run(NodeProcess node, String... words) throws IOException, InterruptedException {
        Process command = start(node, words);
        String output = new String(command.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, command.waitFor(), output);
        return output;
    }

    /** Starts the real console program in {@link #directory}, because it reads and writes local files. */
    private Process start(NodeProcess node, String... words) throws IOException {
        List<String> line = new ArrayList<>(List.of(TRESTLE));
        line.addAll(List.of(words));
        line.addAll(List.of("--node", node.directory().toString()));
        Process command = new ProcessBuilder(line)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        command.getOutputStream().close();
        return command;
    }
}
