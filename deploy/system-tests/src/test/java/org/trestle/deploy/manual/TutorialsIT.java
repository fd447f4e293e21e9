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
    private static final List<String> ADDRESSES = List.of("127.0.0.1", "127.0.0.2", "127.0.0.3");
    private static final List<String> PORTS = List.of("5222", "5223", "5290", "8443", "2222", "3478", "5349");
    private static final Pattern PORT = Pattern.compile("\\b(" + String.join("|", PORTS) + ")\\b");

    @TempDir
    private Path scratch;

    /** The numbered steps of a page from {@code first} to {@code last}. */
    private record Part(String page, int first, int last) {
        String of(String markdown) {
            int start = markdown.indexOf("\n### " + first + ". ");
            assertTrue(start >= 0, this::toString);
            int end = markdown.indexOf("\n### " + (last + 1) + ". ");
            return markdown.substring(start, end < 0 ? markdown.length() : end);
        }
    }

    @Test
    void clusterAndFailover() throws IOException {
        follow(new Part("cluster.md", 1, 12));
    }

    /** The example bridge keeps a call when its node is killed, and then runs as a pool. */
    @Test
    void clusterAndComponent() throws IOException, InterruptedException {
        Programs.needPythonModule("slixmpp");
        Programs.needInCi("openssl");
        follow(new Part("cluster.md", 1, 4), new Part("component.md", 1, 11));
    }

    private void follow(Part... parts) throws IOException {
        Programs.needInCi("curl");
        Path directory = scratch.resolve("tutorial");
        int firstPort = Ports.free(PORTS.size(), ADDRESSES);
        try (TutorialShell shell = new TutorialShell(scratch)) {
            for (Part part : parts) {
                Path file = PAGES.resolve(part.page());
                String markdown = substitute(part.of(Files.readString(file)), directory, firstPort);
                List<TutorialPage.Step> steps = TutorialPage.steps(markdown);
                assertFalse(steps.isEmpty(), part + " has no commands");
                for (TutorialPage.Step step : steps) {
                    String output = shell.run(step.commands());
                    System.out.println(step.commands() + output);
                    if (!step.example().isEmpty()) {
                        new RecordedExample(step.example(), output).verify(file);
                        continue;
                    }
                    assertTrue(
                            step.matches(output),
                            () -> part + ":\n" + step.commands() + "Expected:\n" + String.join("\n", step.expected())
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
