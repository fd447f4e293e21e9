package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.Programs;

/**
 * Runs the commands of the tutorials in docs/tutorials and compares their output with the pages. Only directories and port numbers
 * are substituted. With {@code -Dtrestle.golden=write}, it first writes the {@link RecordedExample}s to the pages.
 */
@Timeout(600)
@Tag("system")
final class TutorialsIT {
    private static final Path PAGES = Path.of("..", "docs", "tutorials");
    private static final String FIRST_STEP = "#1";
    private static final List<String> ADDRESSES = List.of("127.0.0.1", "127.0.0.2", "127.0.0.3");
    private static final List<String> PORTS = List.of("5222", "5223", "5290", "8443", "2222", "3478", "5349");
    private static final Pattern PORT = Pattern.compile("\\b(" + String.join("|", PORTS) + ")\\b");

    @TempDir
    private Path scratch;

    @Test
    void firstNode() throws IOException {
        follow("first-node.md");
    }

    /** The failover tutorial continues in the shell and with the cluster of the cluster tutorial. */
    @Test
    void clusterAndFailover() throws IOException {
        follow("cluster.md", "failover.md");
    }

    /** A slixmpp component answers a client on another node after the leader was killed, and after its next node froze. */
    @Test
    void clusterAndComponent() throws IOException, InterruptedException {
        Programs.needPythonModule("slixmpp");
        follow("cluster.md", "component.md");
    }

    /** The pool tutorial needs only the program of the component tutorial. */
    @Test
    void clusterAndPool() throws IOException, InterruptedException {
        Programs.needPythonModule("slixmpp");
        follow("cluster.md", "component.md" + FIRST_STEP, "pool.md");
    }

    private void follow(String... pages) throws IOException {
        Programs.needInCi("curl");
        Path directory = scratch.resolve("tutorial");
        int firstPort = Ports.free(PORTS.size(), ADDRESSES);
        try (TutorialShell shell = new TutorialShell(scratch)) {
            for (String page : pages) {
                Path file = PAGES.resolve(page.replace(FIRST_STEP, ""));
                String markdown = substitute(Files.readString(file), directory, firstPort);
                List<TutorialPage.Step> steps = TutorialPage.steps(markdown);
                assertFalse(steps.isEmpty(), page + " has no commands");
                for (TutorialPage.Step step : page.endsWith(FIRST_STEP) ? steps.subList(0, 1) : steps) {
                    String output = shell.run(step.commands());
                    System.out.println(step.commands() + output);
                    if (!step.example().isEmpty()) {
                        new RecordedExample(step.example(), output).verify(file);
                        continue;
                    }
                    assertTrue(
                            step.matches(output),
                            () -> page + ":\n" + step.commands() + "Expected:\n" + String.join("\n", step.expected())
                                    + "\nOutput:\n" + output);
                }
            }
            assertEquals(List.of(), shell.processes(), "processes that the tutorial left running");
            assertFalse(Files.exists(directory), "the tutorial removes its directory");
        }
    }

    private static String substitute(String markdown, Path directory, int firstPort) {
        return PORT.matcher(markdown)
                .replaceAll(port -> Integer.toString(firstPort + PORTS.indexOf(port.group())))
                .replace("$PWD/deploy/target/trestle", NodeProcess.DISTRIBUTION.toString())
                .replace("~/trestle-tutorial", directory.toString());
    }
}
