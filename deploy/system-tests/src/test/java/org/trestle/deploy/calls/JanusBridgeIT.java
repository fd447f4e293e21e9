package org.trestle.deploy.calls;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;

/** The packaged call bridge with the real Janus, without browsers. */
@Timeout(600)
@Tag("system")
final class JanusBridgeIT {
    private static final String PYTHON = "/usr/bin/python3";
    private static final Pattern JANUS_PID = Pattern.compile("Janus is running as process (\\d+)");

    @TempDir
    Path directory;

    @Test
    void theBenchmarkFindsThatEveryParticipantReceivesAndReportsMedia() throws Exception {
        Programs.need("janus", "ip", "unshare");
        assumeTrue(
                Shell.tryRun(PYTHON, "-c", "import aiohttp, aiortc").exit() == 0,
                "skipped: python3-aiohttp or python3-aiortc is not installed");
        Path page = directory.resolve("calls.md");
        String output = Shell.run(
                "unshare",
                "--net",
                PYTHON,
                "-B",
                "benchmarks/src/main/python/calls",
                NodeProcess.DISTRIBUTION.toString(),
                directory.toString(),
                "--participants=3",
                "--seconds=3",
                "--out=" + page);
        assertTrue(Files.readString(page).contains("of all others | 3 |"), output);
    }

    @Test
    void aCallMovesToAnotherBridgeWhenJanusCannotRestart() throws Exception {
        Programs.need("janus", "curl");
        Path program = Files.createDirectory(directory.resolve("bin")).resolve("janus");
        Files.createSymbolicLink(directory.resolve("lib"), Path.of("/usr/lib"));
        Files.writeString(program, "#!/bin/sh\nexec /usr/bin/janus \"$@\"\n");
        for (Path each : List.of(directory, directory.resolve("bin"), program)) {
            Files.setPosixFilePermissions(each, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        String options = "trestle.bridge { media = janus, janus = \"" + program + "\" }";
        try (IsolatedHost host = new IsolatedHost();
                ProcessCluster cluster = ProcessCluster.of(15_000, i -> "127.0.0." + i, i -> host.wrapper())
                        .withCheapJava()) {
            cluster.node(1).start();
            cluster.node(1).awaitConsole();
            cluster.node(1).command("xmpp", "domain", ProcessCluster.DOMAIN);
            NodeProcess node = cluster.node(1);
            try (BridgeProcess failing = new BridgeProcess(node, "bridge1", options, host.wrapper());
                    BridgeProcess other =
                            new BridgeProcess(node, "bridge2", "trestle.bridge.media = mesh", host.wrapper())) {
                failing.start();
                other.start();
                failing.awaitReady();
                other.awaitReady();
                node.command("space", "add", "Team", "--call-id", "1000", "--passcode", "none");
                List<String> join = new ArrayList<>(host.wrapper());
                join.addAll(List.of("curl", "--silent", "--insecure", "--data", "call=1000"));
                join.add("https://" + node.address() + ":" + node.sharedPort() + "/api/join");
                String admission = Shell.run(join.toArray(String[]::new));
                assertTrue(admission.contains(failing.domain()), admission);

                Files.writeString(program, "#!/bin/sh\nexit 1\n");
                Matcher janus = JANUS_PID.matcher(failing.log());
                assertTrue(janus.find(), failing::log);
                ProcessHandle.of(Long.parseLong(janus.group(1))).orElseThrow().destroyForcibly();
                Await.untilTrue(
                        Await.TIMEOUT,
                        failing::log,
                        () -> node.list("call", "list").contains(other.domain()));

                Files.writeString(program, "#!/bin/sh\nexec /usr/bin/janus \"$@\"\n");
                Await.untilTrue(
                        Await.TIMEOUT,
                        failing::log,
                        () -> node.list("bridge", "status").contains(failing.domain()));
            }
        }
    }
}
