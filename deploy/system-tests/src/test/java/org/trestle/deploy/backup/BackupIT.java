package org.trestle.deploy.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.history.HistoryFile;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.TestComponent;

/** One backup file restores a cluster whose nodes have all lost their disks. */
@Timeout(600)
@Tag("system")
final class BackupIT {
    private static final String TRESTLE =
            NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString();

    private final TestResources closing = new TestResources();
    private Path directory;
    private ProcessCluster cluster;

    @BeforeEach
    void form() throws Exception {
        directory = Files.createTempDirectory("trestle-it-");
        Files.writeString(directory.resolve("passphrase"), "correct horse battery\n");
        cluster = ProcessCluster.onLoopback().withCheapJavaUnlessShipped();
        cluster.form();
    }

    @AfterEach
    void stop() throws Exception {
        closing.close();
        cluster.close();
        ProcessCluster.delete(directory);
    }

    /** Uses the real console program, because it reads and writes local files. */
    private static String runProgram(NodeProcess node, String... words) throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(List.of(TRESTLE));
        line.addAll(List.of(words));
        line.addAll(List.of("--node", node.directory().toString()));
        return Shell.run(line.toArray(String[]::new));
    }

    private String backup(NodeProcess node, String... words) throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(List.of("backup"));
        line.addAll(List.of(words));
        line.addAll(List.of("--password-file", directory.resolve("passphrase").toString()));
        return runProgram(node, line.toArray(String[]::new));
    }

    private String bundle() throws IOException, InterruptedException {
        Path file = directory.resolve("fault.zip");
        runProgram(cluster.node(3), "support", "bundle", file.toString());
        StringBuilder all = new StringBuilder();
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(file))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                all.append(entry.getName()).append('\n').append(new String(zip.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return all.toString();
    }

    private static List<Certificate> shown(ProcessCluster cluster) throws IOException {
        List<Certificate> shown = new ArrayList<>();
        for (NodeProcess node : cluster.nodes()) {
            try (SSLSocket socket =
                    (SSLSocket) new DirectTls("xmpp-client").createSocket(node.address(), node.clientPort())) {
                shown.add(socket.getSession().getPeerCertificates()[0]);
            }
        }
        return shown;
    }

    @Test
    void bridgesAndUsersConnectAfterRestore() throws Exception {
        cluster.addUser("alice", "alice's");
        String secret = cluster.addBridge("cb1");
        cluster.node(2).command("pki", "selfsigned", "own", "CN:" + ProcessCluster.DOMAIN);
        runProgram(cluster.node(2), "xmpp", "certs", "own.key", "own.crt", "--force");
        List<Certificate> before = shown(cluster);
        String file = directory.resolve("night.bak").toString();
        assertTrue(backup(cluster.node(3), "snapshot", file).contains("3 nodes, 1 user, 1 call bridge"));

        Path scheduled = Files.createDirectory(directory.resolve("scheduled"));
        backup(cluster.node(2), "schedule", "set", scheduled.toString());
        String latest = Await.until(
                Await.TIMEOUT,
                () -> cluster.node(1).command("backup", "schedule"),
                () -> Pattern.compile("trestle-[0-9a-f]{8}-\\d{8}-\\d{6}")
                        .matcher(cluster.node(1).command("backup", "schedule"))
                        .results()
                        .map(name -> name.group())
                        .findFirst()
                        .orElse(null));
        assertTrue(backup(cluster.node(1), "check", scheduled.resolve(latest).toString())
                .contains("1 user, 1 call bridge"));

        String bundle = bundle();
        for (NodeProcess node : cluster.nodes()) {
            assertTrue(bundle.contains("\n" + node.name() + "/machine.txt\n"), "the bundle includes " + node);
            String key =
                    Files.readAllLines(node.directory().resolve("tls/self.key")).get(1);
            assertFalse(bundle.contains(key), "a key of " + node);
        }
        assertFalse(
                bundle.contains(secret) || bundle.contains("alice's") || bundle.contains("correct horse"), "a secret");

        for (NodeProcess node : cluster.nodes()) {
            node.kill();
            ProcessCluster.delete(node.directory());
        }
        assertTrue(backup(cluster.node(1), "check", file).contains("intact"), "no node runs");
        for (NodeProcess node : cluster.nodes()) {
            node.start();
        }
        cluster.nodes().forEach(NodeProcess::awaitConsole);
        List<String> next = backup(cluster.node(1), "restore", file)
                .lines()
                .filter(line -> line.startsWith("trestle backup "))
                .toList();
        assertEquals(2, next.size());
        for (int i = 0; i < 2; i++) {
            String typed = next.get(i).substring("trestle backup ".length()).replace("night.bak", file);
            backup(cluster.node(i + 2), typed.split(" "));
        }
        cluster.awaitHealthy();
        assertEquals(before, shown(cluster));
        closing.add(TestComponent.connect(cluster.components(3), "cb1." + ProcessCluster.DOMAIN, secret));

        cluster.node(2).command("xmpp", "user", "del", "alice@" + ProcessCluster.DOMAIN);
        String done = backup(cluster.node(3), "rollback", file, "--force");
        Files.delete(Path.of(done.replaceAll(
                "(?s).* is in (\\S+), with .*", "$1"))); // The rollback saved the previous state in this file.
        closing.add(TestClient.login(cluster.node(1), "alice", "alice's", "a"));

        try (HistoryFile history = new HistoryFile(directory.resolve("history"))) {
            new BackupFaults(cluster, history).interruptRollback(1);
        }
    }
}
