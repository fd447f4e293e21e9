package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;

/**
 * Nodes load their classes from the archive of {@code trestle prepare}, which {@link NodeProcess} runs before the first
 * start.
 */
@Timeout(300)
@Tag("system")
final class PrepareIT {
    @Test
    void aNodeLoadsItsClassesFromTheArchive() throws Exception {
        Path directory = Files.createTempDirectory("trestle-it-");
        NodeProcess node = new NodeProcess(
                directory.resolve("n1"),
                "node1",
                "127.0.0.1",
                Ports.free(NodeProcess.PORTS, List.of("127.0.0.1")),
                List.of());
        node.start();
        try {
            node.awaitConsole();
            String memory = Files.readString(Path.of("/proc/" + node.pid() + "/maps"));
            assertTrue(memory.contains("/lib/classes.jsa"), memory);
        } finally {
            node.kill();
            ProcessCluster.delete(directory);
        }
    }
}
