package org.trestle.deploy.quickstart;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;

/** Runs {@code deploy/quickstart} with the real distribution: first three nodes, then two sites, then the loss of a site. */
@Tag("extended")
@Timeout(600)
final class QuickstartSitesIT {
    private static final int PORTS = 9;

    @TempDir
    private Path root;

    /** Creates a checkout without sources, in which the script finds nothing to build. */
    @BeforeEach
    void linkDistribution() throws IOException {
        Path target = Files.createDirectories(root.resolve("deploy/target"));
        Files.createSymbolicLink(target.resolve("trestle"), NodeProcess.DISTRIBUTION);
        Files.setLastModifiedTime(Files.createFile(target.resolve("build.properties")), FileTime.fromMillis(0));
        Files.createFile(target.resolve("trestle_1_all.deb"));
        Files.copy(Path.of("quickstart"), root.resolve("deploy/quickstart"), StandardCopyOption.COPY_ATTRIBUTES);
    }

    @AfterEach
    void stop() throws Exception {
        quickstart("--stop");
    }

    @Test
    void sessionsOutlastTheLeadersSite() throws Exception {
        int base = Ports.free(
                PORTS, IntStream.rangeClosed(1, 6).mapToObj(i -> "127.0.0." + i).toList());
        assertContains("3 of 3 up", quickstart("--detach", "--edge", "--base-port", Integer.toString(base)));

        String started = quickstart("--detach", "--sites");
        assertContains("5 of 5 up", started);
        assertContains(
                "(?s)bridge status.*bridge1.*bridge2",
                Files.readString(root.resolve("deploy/target/quickstart/transcript")));
        assertContains("edge1 at 127.0.0.6", started);

        String timeline = quickstart("--failover");
        assertContains("kill -9 (node1 and node3, the whole site east|node2 and node4, the whole site west)", timeline);
        assertContains("(alice|bob) resumed at ", timeline);
        assertContains("behind a connector: never disconnected; all \\d+ messages", timeline);
        assertContains("new logins instead of session resumptions: 0; room departure notifications: 0", timeline);
        assertContains("Still running: bridge, bridge2, edge, node1, node2, node3, node4, node5\n", timeline);
    }

    private static void assertContains(String regex, String output) {
        assertTrue(Pattern.compile(regex).matcher(output).find(), () -> regex + " is not in:\n" + output);
    }

    private String quickstart(String... options) throws IOException, InterruptedException {
        Path log = root.resolve("output");
        ProcessBuilder builder =
                new ProcessBuilder(root.resolve("deploy/quickstart").toString());
        builder.command().addAll(List.of(options));
        int status = builder.redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start()
                .waitFor();
        String output = Files.readString(log);
        System.out.println(output);
        assertEquals(0, status, output);
        return output;
    }
}
