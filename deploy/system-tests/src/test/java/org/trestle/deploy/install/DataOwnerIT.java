package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;

/** A node that is started as root must not break the node that runs as its own user. */
@Timeout(120)
@Tag("system")
final class DataOwnerIT {
    private final TestResources resources = new TestResources();
    private Path directory;
    private Path data;

    @BeforeEach
    void createDataDirectory() throws Exception {
        Assumptions.assumeTrue(System.getProperty("user.name").equals("root"), "skipped: this test needs root");
        Programs.need("runuser");
        directory = Files.createTempDirectory("trestle-owner-");
        resources.add(() -> ProcessCluster.delete(directory));
        data = Files.createDirectory(directory.resolve("data"));
        Shell.run("chmod", "755", directory.toString());
        Shell.run("chown", "nobody:", data.toString());
    }

    @AfterEach
    void delete() {
        resources.close();
    }

    @Test
    void rootIsRefusedAndLeavesNothing() throws Exception {
        String program = NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString();
        Shell.Result result = Shell.tryRun("timeout", "60", program, "run", "--node", data.toString());
        assertEquals(1, result.exit(), result.text());
        assertTrue(result.text().contains("\"runuser -u nobody -- /"), result.text());
        try (Stream<Path> files = Files.list(data)) {
            assertEquals(List.of(), files.toList());
        }
    }

    @Test
    void aFileOfRootIsExplainedWithItsRemedy() throws Exception {
        // The build directory may be closed to other users.
        Path copy = directory.resolve("trestle");
        Shell.run("cp", "-rL", NodeProcess.DISTRIBUTION.toString(), copy.toString());
        Shell.run("chmod", "-R", "a+rX", copy.toString());
        for (String name : List.of("lock", "pki", "cluster")) {
            Path foreign = name.equals("lock")
                    ? Files.createFile(data.resolve(name))
                    : Files.createDirectory(data.resolve(name));
            Shell.run("chmod", "700", foreign.toString());
            int port = Ports.free(4, List.of("127.0.0.1"));
            Path config = Files.writeString(
                    directory.resolve("node.conf"),
                    "trestle { data = \"%s\", listen { address = 127.0.0.1, client = %d, component = %d, cluster = %d } }"
                            .formatted(data, port, port + 1, port + 2));
            Shell.run("chmod", "644", config.toString());
            String text = Shell.tryRun(
                            "runuser",
                            "-u",
                            "nobody",
                            "--",
                            "timeout",
                            "40",
                            copy + "/bin/trestle",
                            "run",
                            "--config",
                            config.toString())
                    .text();
            assertTrue(text.contains("permission denied: the user nobody cannot open " + foreign), text);
            assertTrue(text.contains("belongs to root") && text.contains("\"chown -R nobody: " + data), text);
            Shell.run("find", data.toString(), "-mindepth", "1", "-delete");
        }
    }
}
