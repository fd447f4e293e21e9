package org.trestle.deploy.quickstart;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Ports;
import org.trestle.testing.RefusingPort;

/** Tests {@code deploy/quickstart} and {@code .ci/beside-quickstart} in isolation, with stubs for Maven and the distribution. */
@Timeout(value = 240, threadMode = Timeout.ThreadMode.SEPARATE_THREAD) // A read from a process ignores interrupts.
final class QuickstartTest {
    private static final String NODE = """
            #!/usr/bin/env bash
            case "$1" in
              --node) echo SUCCESS; exit ;;
              run) echo 'the node runs with its data' ;;
              bridge | connector) echo READY ;;
            esac
            read -r _ < <(tail -f /dev/null --pid=$$)
            """;

    private static final String CONSOLE = """
            #!/usr/bin/env bash
            case "$*" in
              *"cluster status") echo 'State: LEADER'; echo '3 of 3 up' ;;
              *--json) printf '"voting":true\\n"voting":true\\n"voting":true\\n' ;;
              *--show-secrets) for i in 1 2 3; do printf 'Callbridge : cb%s\\nSecret : s%s\\n' $i $i; done ;;
            esac
            """;

    private static final String ALONE = """
            #!/usr/bin/env bash
            case "$*" in
              *"cluster status") echo 'State: STANDALONE' ;;
              *"cluster status --json") echo '"voting":true' ;;
              *"cluster invite") echo 'Token : trestle-abc' ;;
              *"cluster join"*) echo 'FAILURE: nobody is there'; exit 1 ;;
            esac
            """;

    /** Stands for the failover demo. It kills node2, and exits with the status in the file {@code verdict}. */
    private static final String DEMO = """
            #!/usr/bin/env bash
            while [[ $1 != --credentials ]]; do shift; done
            pid=$(<"${2%/*}/node2/pid")
            kill -9 "$pid"
            while grep -qs trestle "/proc/$pid/cmdline"; do :; done
            echo 'killed node2'
            exit "$(<"$JAVA_HOME/verdict")"
            """;

    private static final String MAVEN = """
            #!/bin/sh
            echo '[INFO] Building Trestle: base 1.2.0   [2/22]'
            echo detail
            touch -d '1 minute ago' deploy/target/build.properties
            touch deploy/target/trestle_1_all.deb
            """;

    private static final String EARLIER_BUILD = "The running cluster has an earlier build";
    private static final int PORTS = 6;

    private final List<RefusingPort> ports = new ArrayList<>();

    @TempDir
    private Path root;

    private Path script;
    private Path data;

    @BeforeEach
    void distribution() throws IOException {
        Path deploy = root.resolve("deploy");
        Path bin = deploy.resolve("target/trestle/bin");
        Files.createDirectories(bin);
        for (String sources : List.of(
                "deploy/target/trestle/lib", "deploy/src/main", "deploy/src/dist", "xmpp-server/core/src/main")) {
            Files.createDirectories(root.resolve(sources));
        }
        for (String file :
                List.of("pom.xml", "xmpp-server/core/pom.xml", "deploy/pom.xml", "deploy/target/build.properties")) {
            Files.setLastModifiedTime(Files.createFile(root.resolve(file)), FileTime.fromMillis(0));
        }
        Files.createFile(deploy.resolve("target/trestle_1_all.deb"));
        program(root.resolve("bin/mvn"), MAVEN);
        program(root.resolve("jdk/bin/java"), DEMO);
        Files.writeString(root.resolve("jdk/verdict"), "0");
        program(bin.resolve("trestle"), NODE);
        program(bin.resolve("xmpp"), CONSOLE);
        script = deploy.resolve("quickstart");
        program(script, Files.readString(Path.of("quickstart")));
        data = root.resolve("data");
        holdPorts();
    }

    /** The script connects to its ports to see whether they are in use, and the stubs never listen on them. */
    private void holdPorts() throws IOException {
        List<String> hosts =
                IntStream.rangeClosed(1, 5).mapToObj(i -> "127.0.0." + i).toList();
        int base = Ports.free(PORTS, hosts);
        for (String host : hosts) {
            for (int port = base; port < base + PORTS; port++) {
                ports.add(RefusingPort.at(new InetSocketAddress(host, port)));
            }
        }
        Files.writeString(Files.createDirectories(data).resolve("base-port"), base + "\n");
    }

    @AfterEach
    void stop() throws Exception {
        try {
            assertEndsWithNothingRunning(run(0, "--stop"));
        } finally {
            for (RefusingPort port : ports) {
                port.close();
            }
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void exitsImmediatelyWhenInterrupted() throws Exception {
        Process quickstart = start();
        BufferedReader out = quickstart.inputReader(UTF_8);
        StringBuilder output = new StringBuilder();
        String line = out.readLine();
        while (line != null && !line.startsWith("Press Ctrl-C")) {
            output.append(line).append('\n');
            line = out.readLine();
        }
        assertNotNull(line, output::toString);
        long node = Long.parseLong(Files.readString(data.resolve("node1/pid")).strip());

        quickstart.toHandle().destroy(); // Send only the signal. Process.destroy would also close the output stream.

        assertTrue(quickstart.waitFor(120, TimeUnit.SECONDS));
        assertEquals(130, quickstart.exitValue());
        assertTrue(ProcessHandle.of(node).filter(ProcessHandle::isAlive).isEmpty());
        assertEndsWithNothingRunning(remainingOutput(quickstart));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void waitsForAProcessThatHasNotLoadedItsProgramYet() throws Exception {
        // As after a fork, the command line does not name the node's directory yet.
        program(root.resolve("bin/setsid"), """
                #!/usr/bin/env bash
                COMMAND=$(printf '%q ' "$@") exec bash -c 'sleep 1; eval "exec /usr/bin/setsid $COMMAND"'
                """);

        assertEndsWithRunning("bridge, node1, node2, node3", run(0, "--detach"));
    }

    @Test
    void stopsItsProcessesWhenANodeFailsToJoin() throws Exception {
        program(root.resolve("deploy/target/trestle/bin/xmpp"), ALONE);
        String output = run(1, "--detach");
        assertEndsWithNothingRunning(output);
        assertTrue(output.contains("nobody is there"), output);
        assertTrue(output.contains("node2 did not join; see its log"), output);
        for (int i = 1; i <= 3; i++) {
            assertFalse(Files.exists(data.resolve("node" + i + "/pid")), output);
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void labelsTwoSitesAndAWitnessAndStopsThemAll() throws Exception {
        assertEndsWithRunning("bridge, bridge2, node1, node2, node3, node4, node5", run(0, "--sites", "--detach"));
        List<String> sites = List.of("east", "west", "east", "west", "third");
        for (int i = 1; i <= sites.size(); i++) {
            String config = Files.readString(data.resolve("node" + i + "/trestle.conf"));
            assertTrue(config.contains("trestle.site = " + sites.get(i - 1) + "\n"), config);
            assertEquals(i == 5, config.contains("trestle.cluster.witness = true"), config);
        }
        List<ProcessHandle> processes = new ArrayList<>();
        for (String name : List.of("node4", "node5", "bridge2")) {
            long pid =
                    Long.parseLong(Files.readString(data.resolve(name + "/pid")).strip());
            processes.add(ProcessHandle.of(pid).orElseThrow());
        }

        assertEquals(0, start("--stop").waitFor());

        Await.untilTrue(
                Await.TIMEOUT,
                () -> processes + " exit",
                () -> processes.stream().noneMatch(ProcessHandle::isAlive));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void showsTheProgressAndKeepsTheDetailsInATranscript() throws Exception {
        program(
                root.resolve("deploy/target/trestle/bin/xmpp"),
                ALONE.replace("'FAILURE: nobody is there'; exit 1", "detail; echo joined"));
        Files.delete(root.resolve("deploy/target/build.properties"));

        String output = run(0, "--detach");

        assertTrue(output.matches("(?s)Building.*\\[2/22] base\n.*joined.*joined.*State: .*--failover.*"), output);
        assertFalse(output.contains("detail") || output.contains("user add"), output);
        assertTrue(Files.readString(data.resolve("transcript")).matches("(?s).*detail.*detail\njoined.*user add.*"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    @Tag("slow")
    @Tag("selection")
    void saysWhatAFailoverLeavesRunning(int verdict) throws Exception {
        Files.writeString(root.resolve("jdk/verdict"), Integer.toString(verdict));

        assertEndsWithRunning("bridge, node1, node2, node3", run(verdict, "--failover"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aFailedStartNamesTheProcessesOfAnEarlierStart() throws Exception {
        run(0, "--detach");
        ProcessHandle node1 = ProcessHandle.of(Long.parseLong(
                        Files.readString(data.resolve("node1/pid")).strip()))
                .orElseThrow();
        node1.destroyForcibly();
        node1.onExit().get();

        try (ServerSocket otherProgram = new ServerSocket()) {
            otherProgram.bind(ports.get(0).address());
            String output = run(1, "--detach");

            assertTrue(output.contains("on 127.0.0.1 is in use"), output);
            assertEndsWithRunning("bridge, node2, node3", output);
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aRunningClusterKeepsItsBuildUntilItIsStopped() throws Exception {
        run(0, "--detach");
        // The integration tests add this cache to the distribution.
        Files.createFile(root.resolve("deploy/target/trestle/lib/classes.jsa"));
        String unchanged = run(0, "--detach");
        assertFalse(unchanged.contains(EARLIER_BUILD), unchanged);

        program(root.resolve("deploy/target/trestle/bin/trestle"), "#!/bin/sh\necho 'the next build'; exit 1");
        String failover = run(0, "--failover");
        assertTrue(failover.contains(EARLIER_BUILD) && failover.contains("node2 was restarted"), failover);
        assertFalse(Files.readString(data.resolve("node2/log")).contains("the next build"));

        program(root.resolve("deploy/target/trestle/bin/trestle"), NODE.replace("READY", "READY the next build"));
        run(0, "--stop");
        String restarted = run(0, "--detach");
        assertFalse(restarted.contains(EARLIER_BUILD), restarted);
        assertEquals("READY the next build\n", Files.readString(data.resolve("bridge/log")));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void buildsChangedSourcesOnlyForAStoppedCluster() throws Exception {
        String first = run(0, "--detach");
        assertFalse(first.contains("Building"), first);

        Path source = Files.createFile(root.resolve("xmpp-server/core/src/main/Changed.java"));
        Files.setLastModifiedTime(source, FileTime.fromMillis(1000));
        String running = run(0, "--detach");
        assertTrue(running.contains(EARLIER_BUILD) && !running.contains("Building"), running);

        run(0, "--stop");
        String stopped = run(0, "--detach");
        assertTrue(stopped.startsWith("Building"), stopped);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void waitsForTheMavenThatRunsInItsCheckout() throws Exception {
        Path lastArtifact = root.resolve("deploy/target/trestle_1_all.deb");
        Files.delete(lastArtifact);
        Process maven =
                new ProcessBuilder("sh", "-c", "read -r line", "-Dmaven.multiModuleProjectDirectory=" + root).start();
        try {
            Process quickstart = start("--detach");
            String first = quickstart.inputReader(UTF_8).readLine();
            Files.createFile(lastArtifact);

            String output = remainingOutput(quickstart);
            assertTrue(first.startsWith("Waiting until the Maven"), first);
            assertEquals(0, quickstart.waitFor(), output);
            assertFalse(output.contains("Building"), output);
        } finally {
            maven.destroy();
        }
    }

    @Test
    void keepsAnUnrelatedDirectoryWithTheNameOfItsCopy() throws Exception {
        Path file = Files.createFile(
                Files.createDirectory(data.resolve("distribution")).resolve("notes"));

        String output = run(1, "--detach");

        assertTrue(output.contains("is not a copy of the distribution"), output);
        assertTrue(Files.exists(file));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 | node2 was restarted          | test -s deploy/target/ci-quickstart/node1/pid
            3 | node2 was restarted          | exit 3
            1 | failover failed after        | echo 1 >jdk/verdict
            1 | node3 exited during          | p=$(cat deploy/target/ci-quickstart/node3/pid); kill -9 $p; while grep -qs trestle /proc/$p/cmdline; do :; done
            """)
    @Tag("slow")
    @Tag("selection")
    void ciChecksAndStopsOnlyItsOwnCluster(int status, String expected, String command) throws Exception {
        run(0, "--detach");
        String developersNode = Files.readString(data.resolve("node2/pid"));
        // The default ports belong to the host, so this wrapper adds those of the test.
        Path real = Files.move(script, script.resolveSibling("real"));
        program(
                script,
                "#!/bin/sh\nexec " + real + " \"$@\" --base-port "
                        + ports.get(0).port());
        Path ci = root.resolve(".ci/beside-quickstart");
        program(ci, Files.readString(Path.of("../.ci/beside-quickstart")));

        String output = outputOf(status, launch(List.of(ci.toString(), "sh", "-c", command)));

        assertTrue(output.contains(expected), output);
        assertTrue(output.matches("(?s).*\nNothing of this quickstart is running[^\n]*/ci-quickstart\n"), output);
        assertEndsWithRunning("bridge, node1, node2, node3", run(0, "--detach"));
        assertEquals(developersNode, Files.readString(data.resolve("node2/pid")));
    }

    /** After a reboot, the ID in a PID file can belong to any process, including a node of another quickstart. */
    @Test
    void leavesTheNodeOfAnotherDirectoryAlone() throws Exception {
        Process unauthenticated = new ProcessBuilder(
                        root.resolve("deploy/target/trestle/bin/trestle").toString(), "org.trestle", "/elsewhere/node1")
                .start();
        Path node = Files.createDirectories(data.resolve("node1"));
        Files.writeString(node.resolve("pid"), unauthenticated.pid() + "\n");

        assertEquals(0, start("--stop").waitFor());

        assertTrue(unauthenticated.isAlive());
        assertFalse(Files.exists(node.resolve("pid")));
        unauthenticated.destroy();
        unauthenticated.waitFor();
    }

    private void assertEndsWithRunning(String names, String output) {
        String ending = "Still running: " + names + "\nStop them with: deploy/quickstart --stop --dir " + data + "\n";
        assertTrue(output.endsWith(ending), output);
    }

    private void assertEndsWithNothingRunning(String output) {
        assertTrue(
                output.endsWith("Nothing of this quickstart is running. Its data is kept in " + data + "\n"), output);
    }

    private String run(int status, String... options) throws IOException, InterruptedException {
        return outputOf(status, start(options));
    }

    private static String outputOf(int status, Process process) throws InterruptedException {
        String output = remainingOutput(process);
        assertEquals(status, process.waitFor(), output);
        return output;
    }

    private static String remainingOutput(Process process) {
        return process.inputReader(UTF_8).lines().map(line -> line + "\n").collect(Collectors.joining());
    }

    private Process start(String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(script.toString(), "--dir", data.toString()));
        command.addAll(List.of(options));
        return launch(command);
    }

    private Process launch(List<String> command) throws IOException {
        ProcessBuilder process = new ProcessBuilder(command).redirectErrorStream(true);
        process.environment().put("PATH", root.resolve("bin") + ":" + System.getenv("PATH"));
        process.environment().put("JAVA_HOME", root.resolve("jdk").toString());
        return process.start();
    }

    private static void program(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }
}
