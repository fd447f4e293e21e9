package org.trestle.deploy.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.trestle.cluster.sim.ClassPath;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;

/**
 * Runs Smack's integration tests with connections spread over three nodes, or over one with
 * {@code -Dtrestle.sinttest.nodes=1}. The classes in {@code sinttest-classes.txt} must pass, and that list only grows.
 * {@link SinttestConnection} works around the known races in Smack.
 *
 * <p>{@code -Dtrestle.sinttest=all} runs every class and prints those that could be added. Any other value is a
 * comma-separated list of classes.
 */
@TestInstance(Lifecycle.PER_CLASS)
@Tag("system")
final class SinttestIT {
    /**
     * Smack's tests support only port 5222, so each process uses its own loopback subnet to allow concurrent builds.
     */
    private static final String NETWORK = "127."
            + (192 + ProcessHandle.current().pid() % 60)
            + "."
            + ProcessHandle.current().pid() / 60 % 250
            + ".";

    private static final String PASSWORD = "the administrator's";
    private static final Pattern CLASS = Pattern.compile("class (\\S+) passed (\\d+) failed (\\d+) impossible (\\d+)");

    /** Smack skips a test if the server does not announce a feature. No test of archives, PEP or file transfer may be skipped. */
    private static final Pattern STORAGE_TEST_NOT_RUN = Pattern.compile(
            "impossible (Mam|PubSub|Mood|UserTune|Geolocation|HttpFileUpload|FileTransfer|Omemo|MessageEncryption|ReadOnlyDevice|SessionRenegotiation).*");

    /**
     * This class expects exactly one archived message between two accounts, which all classes of a run share. Smack runs the classes in no
     * fixed order, so this one gets a run, and thereby accounts, of its own.
     */
    private static final String NEEDS_EMPTY_ARCHIVES = "OmemoMamDecryptionTest";

    private ProcessCluster cluster;

    @BeforeAll
    @Timeout(400)
    void form() throws IOException {
        cluster = ProcessCluster.of(5222, i -> NETWORK + i, i -> List.of()).withCheapJava();
        cluster.form();
        // Smack's tests of discovery assume that a new room is public, which XEP-0045 does not require.
        cluster.node(1).command("xmpp", "room", "defaults", "set", "--public", "on");
        cluster.node(2)
                .commandWithInput(
                        PASSWORD + "\n",
                        "xmpp",
                        "user",
                        "add",
                        "admin@" + ProcessCluster.DOMAIN,
                        "--admin",
                        "--password-file",
                        "-");
    }

    @AfterAll
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    @Timeout(1500)
    void theListedClassesPass() throws Exception {
        TreeSet<String> listed = new TreeSet<>(listed());
        String wanted = System.getProperty("trestle.sinttest", String.join(",", listed));
        boolean all = wanted.equals("all");
        if (!all) {
            listed.retainAll(Set.of(wanted.split(",")));
        }
        List<String> results = new ArrayList<>();
        List<String> together = new ArrayList<>(List.of(wanted.split(",")));
        if (together.remove(NEEDS_EMPTY_ARCHIVES)) {
            results.addAll(run(NEEDS_EMPTY_ARCHIVES));
        }
        if (!together.isEmpty()) {
            results.addAll(run(all ? "" : String.join(",", together)));
        }
        TreeSet<String> passed = passed(results);
        Set<String> notRun = results.stream()
                .filter(line -> STORAGE_TEST_NOT_RUN.matcher(line).matches())
                .collect(Collectors.toSet());
        if (all) {
            TreeSet<String> more = new TreeSet<>(passed);
            more.removeAll(listed);
            System.out.println("[sinttest] could be listed too: " + more);
        }
        passed.retainAll(listed);
        String last = String.join("\n", results);
        assertEquals(listed, passed, () -> last);
        assertEquals(Set.of(), notRun, "the server lacks something that these tests need");
        if (listed.contains("FileTransferIntegrationTest")) {
            assertTrue(bytesRelayedByTheProxy() > 0, "the file was not transferred through the SOCKS5 proxy");
        }
    }

    private double bytesRelayedByTheProxy() throws Exception {
        double bytes = 0;
        for (NodeProcess node : cluster.nodes()) {
            URI metrics = URI.create("http://" + node.address() + ":" + node.sharedPort() + "/metrics");
            bytes += HttpClient.newHttpClient()
                    .send(HttpRequest.newBuilder(metrics).build(), HttpResponse.BodyHandlers.ofLines())
                    .body()
                    .filter(line -> line.startsWith("socks_relayed"))
                    .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                    .sum();
        }
        return bytes;
    }

    /** Prints the results, and returns the classes with at least one passed test and no failure. */
    private static TreeSet<String> passed(List<String> results) {
        TreeSet<String> passed = new TreeSet<>();
        for (String line : results) {
            System.out.println("[sinttest] " + line);
            Matcher counts = CLASS.matcher(line);
            if (counts.matches()
                    && !counts.group(2).equals("0")
                    && counts.group(3).equals("0")) {
                passed.add(counts.group(1));
            }
        }
        return passed;
    }

    private List<String> run(String tests) throws Exception {
        Path results = Files.createTempFile("sinttest", ".txt");
        Path output = Files.createTempFile("sinttest", ".log");
        Path hosts = Files.createTempFile("sinttest", ".hosts");
        Path trust = Files.createTempFile("sinttest", ".p12");
        List<NodeProcess> nodes = cluster.nodes().subList(0, Integer.getInteger("trestle.sinttest.nodes", 3));
        trust(nodes, trust);
        Files.writeString(hosts, cluster.node(1).address() + " " + ProcessCluster.DOMAIN + "\n127.0.0.1 localhost\n");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx256m",
                "-Djava.net.preferIPv4Stack=true",
                "-Djdk.net.hosts.file=" + hosts,
                "-D" + SinttestResults.FILE + "=" + results,
                "-Dsinttest.service=" + ProcessCluster.DOMAIN,
                "-D" + SinttestMain.NODES + "="
                        + nodes.stream().map(NodeProcess::address).collect(Collectors.joining(",")),
                "-Dsinttest.defaultConnection=" + SinttestMain.CONNECTION,
                "-Dsinttest.securityMode=required",
                "-Djavax.net.ssl.trustStore=" + trust,
                "-Djavax.net.ssl.trustStorePassword=changeit",
                "-Dsinttest.replyTimeout=20000",
                "-Dsinttest.dnsResolver=javax",
                "-Dsinttest.enabledConnections=tcp",
                "-Dsinttest.adminAccountUsername=admin",
                "-Dsinttest.adminAccountPassword=" + PASSWORD,
                "-Dsinttest.testRunResultProcessors=" + SinttestResults.class.getName()));
        if (!tests.isEmpty()) {
            command.add("-Dsinttest.enabledTests=" + tests);
        }
        command.addAll(List.of("-cp", ClassPath.ofTests(), SinttestMain.class.getName()));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertTrue(process.waitFor(700, TimeUnit.SECONDS), () -> "still running: " + tail(output));
        } finally {
            process.destroyForcibly();
        }
        List<String> lines = Files.readAllLines(results);
        assertTrue(!lines.isEmpty(), () -> "no results: " + tail(output));
        for (Path file : List.of(results, output, hosts, trust)) {
            Files.delete(file);
        }
        return lines;
    }

    private static List<String> listed() throws IOException {
        try (InputStream list = Objects.requireNonNull(SinttestIT.class.getResourceAsStream("/sinttest-classes.txt"))) {
            return new String(list.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank())
                    .toList();
        }
    }

    /** Writes the nodes' certificates to a Java trust store. */
    private static void trust(List<NodeProcess> nodes, Path file) throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        for (NodeProcess node : nodes) {
            try (InputStream pem = Files.newInputStream(node.directory().resolve("tls/self.crt"))) {
                store.setCertificateEntry(
                        node.name(), CertificateFactory.getInstance("X.509").generateCertificate(pem));
            }
        }
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, "changeit".toCharArray());
        }
    }

    private static String tail(Path output) {
        try {
            List<String> lines = Files.readAllLines(output);
            return String.join(System.lineSeparator(), lines.subList(Math.max(0, lines.size() - 40), lines.size()));
        } catch (IOException unreadable) {
            return unreadable + " " + File.separator;
        }
    }
}
