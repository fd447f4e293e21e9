package org.trestle.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the script {@code deploy/quickstart} in isolation, with stubs for the nodes and the call bridges. */
@Timeout(240)
final class QuickstartTest {
    private static final String NODE = """
            #!/usr/bin/env bash
            case "$1" in
              --node) echo SUCCESS; exit ;;
              bridge) echo READY ;;
            esac
            read -r _ < <(tail -f /dev/null --pid=$$)
            """;

    private static final String CONSOLE = """
            #!/usr/bin/env bash
            case "$*" in
              *"cluster status") echo 'State: LEADER' ;;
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

    @TempDir
    private Path root;

    private Path script;
    private Path data;

    @BeforeEach
    void distribution() throws IOException {
        Path deploy = root.resolve("deploy");
        Path bin = deploy.resolve("target/trestle/bin");
        Files.createDirectories(bin);
        for (String sources : List.of("deploy/src/main", "deploy/src/dist", "xmpp-server/core/src/main")) {
            Files.createDirectories(root.resolve(sources));
        }
        Files.createFile(root.resolve("pom.xml"));
        Files.createFile(root.resolve("xmpp-server/core/pom.xml"));
        Files.createFile(deploy.resolve("pom.xml"));
        Files.createFile(deploy.resolve("target/build.properties"));
        program(bin.resolve("trestle"), NODE);
        program(bin.resolve("xmpp"), CONSOLE);
        script = deploy.resolve("quickstart");
        program(script, Files.readString(Path.of("quickstart")));
        data = root.resolve("data");
    }

    @AfterEach
    void stop() throws Exception {
        assertEquals(0, start("--stop").waitFor());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void exitsImmediatelyWhenInterrupted() throws Exception {
        Process quickstart = start("--base-port", "47122");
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
    }

    @Test
    void stopsItsProcessesWhenANodeFailsToJoin() throws Exception {
        program(root.resolve("deploy/target/trestle/bin/xmpp"), ALONE);
        Process quickstart = start("--base-port", "47132", "--detach");
        String output = new String(quickstart.getInputStream().readAllBytes(), UTF_8);
        assertEquals(1, quickstart.waitFor(), output);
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
        Process quickstart = start("--base-port", "47142", "--sites", "--detach");
        String output = new String(quickstart.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, quickstart.waitFor(), output);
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
        program(root.resolve("bin/mvn"), "#!/bin/sh\necho '[INFO] Building Trestle: base 1.2.0   [2/22]'; echo detail");
        Path file = root.resolve("output");
        ProcessBuilder quickstart =
                new ProcessBuilder(script.toString(), "--dir", data.toString(), "--base-port", "47152", "--detach");
        quickstart.environment().put("PATH", root.resolve("bin") + ":" + System.getenv("PATH"));
        int status = quickstart
                .redirectErrorStream(true)
                .redirectOutput(file.toFile())
                .start()
                .waitFor();

        String output = Files.readString(file);
        assertEquals(0, status, output);
        assertTrue(output.matches("(?s)Building.*\\[2/22] base\n.*joined.*joined.*State: .*--failover.*"), output);
        assertFalse(output.contains("detail") || output.contains("user add"), output);
        assertTrue(Files.readString(data.resolve("transcript")).matches("(?s).*detail.*detail\njoined.*user add.*"));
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

    private Process start(String... options) throws IOException {
        ProcessBuilder process = new ProcessBuilder(script.toString(), "--dir", data.toString());
        process.command().addAll(List.of(options));
        process.redirectErrorStream(true);
        return process.start();
    }

    private static void program(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }
}
