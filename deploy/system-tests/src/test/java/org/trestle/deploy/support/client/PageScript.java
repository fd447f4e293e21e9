package org.trestle.deploy.support.client;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.trestle.deploy.support.Programs;

/**
 * Runs a Playwright script from {@code src/test/javascript}. The script prints each step that passed, and asks the test
 * for actions that it cannot perform itself. With {@code -Dtrestle.pictures=DIR} it takes screenshots.
 */
public final class PageScript {
    private static final Path SCRIPTS =
            Path.of("system-tests/src/test/javascript").toAbsolutePath();

    private PageScript() {}

    /** An action that the test performs when the script requests it. */
    public interface Action {
        void run() throws Exception;
    }

    /** Skips the test, with the reason, if no browser is available. */
    public static void need() {
        Programs.need("chromium", "node");
        assumeTrue(
                Files.isDirectory(SCRIPTS.resolve("node_modules/playwright-core")),
                "skipped: playwright-core is not installed (npm ci in deploy/system-tests/src/test/javascript)");
    }

    /** Runs the script and returns the passed and failed steps, in order. */
    public static List<String> run(
            String script, Map<String, String> environment, Map<String, Action> actions, String... arguments)
            throws Exception {
        return run(List.of(), script, environment, actions, arguments);
    }

    /** Like the other form, with a command prefix that selects a network namespace. */
    public static List<String> run(
            List<String> wrapper,
            String script,
            Map<String, String> environment,
            Map<String, Action> actions,
            String... arguments)
            throws Exception {
        List<String> command = new ArrayList<>(wrapper);
        command.addAll(List.of("node", script));
        command.addAll(List.of(arguments));
        String pictures = System.getProperty("trestle.pictures");
        if (pictures != null) {
            command.add(Path.of(pictures).toAbsolutePath().toString());
        }
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(SCRIPTS.toFile()).redirectErrorStream(true);
        builder.environment().putAll(environment);
        Process browser = builder.start();
        List<String> steps = new ArrayList<>();
        try (BufferedReader output =
                new BufferedReader(new InputStreamReader(browser.getInputStream(), StandardCharsets.UTF_8))) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                System.out.println(line);
                Action deed = actions.get(line);
                if (deed != null) {
                    deed.run();
                    browser.outputWriter(StandardCharsets.UTF_8)
                            .append('\n')
                            .flush(); // The script may be waiting for this.
                } else if (line.startsWith("OK ")) {
                    steps.add(line.substring("OK ".length()));
                } else if (line.startsWith("FAILED ")) {
                    steps.add(line);
                }
            }
        } finally {
            browser.destroyForcibly();
        }
        return steps;
    }
}
