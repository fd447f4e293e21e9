package org.trestle.deploy.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.TestComponent;

/**
 * Limits the classes that a node with one bridge and two users loads. They determine its start time and much of its memory, and
 * unlike those, their number does not depend on the host's load.
 */
@Timeout(300)
@Tag("system")
final class LoadedClassesIT {
    /** Counts only Trestle's classes, including its lambdas, because the others vary with Java's version and the processor. */
    private static final int MAX_OWN_CLASSES = 6_500;

    private static final String SECRET = "k3Jx9vQp2LmZ7w";

    private final TestResources closing = new TestResources();

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        closing.close();
    }

    @Test
    void aNodeWithOneBridgeLoadsNoUnusedCommands() throws Exception {
        int base = Ports.free(NodeProcess.PORTS, List.of("127.0.0.1"));
        NodeProcess node = new NodeProcess(directory.resolve("n1"), "node1", "127.0.0.1", base, List.of());
        Path log = directory.resolve("classes.log");
        // The first option also keeps the launcher from using the cache of "trestle prepare".
        node.withCheapJava().java("-Xshare:auto -Xlog:class+load:file=" + log + ":none");
        node.configure("trestle.domain = " + ProcessCluster.DOMAIN);
        closing.add(node::kill);
        node.start();
        node.awaitLogged("READY", Await.TIMEOUT.multipliedBy(4));
        assertTrue(
                ownClasses(log).stream().anyMatch(name -> name.contains(".RestartSlotCommands$Report")),
                "the commands of a drain are built before the first one runs");

        node.commandWithInput(SECRET + "\n", "xmpp", "callbridge", "add-secret", "cb1", "--secret-file", "-");
        for (String user : List.of("alice", "bob")) {
            node.commandWithInput(SECRET + "\n", "xmpp", "user", "add", user, "--password-file", "-");
        }
        closing.add(TestComponent.connect(
                new InetSocketAddress(node.address(), node.componentPort()), "cb1." + ProcessCluster.DOMAIN, SECRET));

        List<String> classes = ownClasses(log);
        System.out.println("own classes: " + classes.size());
        assertEquals(
                List.of(),
                classes.stream()
                        .filter(name -> name.matches(".*\\.(EdgeStatusView|JitsiReport|TurnStatus)\\b.*"))
                        .toList());
        assertTrue(
                classes.size() <= MAX_OWN_CLASSES,
                "the node loads " + classes.size() + " of Trestle's classes, but the limit is " + MAX_OWN_CLASSES
                        + "; build what it does not use at the first use");
    }

    private static List<String> ownClasses(Path log) throws IOException {
        return Files.readAllLines(log).stream()
                .filter(line -> line.startsWith("org.trestle."))
                .toList();
    }
}
