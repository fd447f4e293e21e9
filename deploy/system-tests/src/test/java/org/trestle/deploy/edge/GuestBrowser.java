package org.trestle.deploy.edge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.support.Programs;

/** Chromium on a simulated host, controlled through {@code src/test/javascript/guests.mjs}. Each guest has its own page. */
final class GuestBrowser implements AutoCloseable {
    private static final Path SCRIPTS =
            Path.of("system-tests/src/test/javascript").toAbsolutePath();

    private final Process process;
    private final Writer commands;
    private final BufferedReader answers;

    /** @param host the command prefix that enters the host */
    GuestBrowser(List<String> host, Path log) throws IOException {
        Programs.need("chromium", "node");
        assumeTrue(
                Files.isDirectory(SCRIPTS.resolve("node_modules/playwright-core")),
                "skipped: playwright-core is not installed (npm ci in deploy/system-tests/src/test/javascript)");
        List<String> command = new ArrayList<>(host);
        command.addAll(List.of("env", "no_proxy=*", "node", "guests.mjs", log.toString()));
        process = new ProcessBuilder(command)
                .directory(SCRIPTS.toFile())
                .redirectErrorStream(true)
                .start();
        commands = process.outputWriter(UTF_8);
        answers = process.inputReader(UTF_8);
    }

    /** A participant of a call. */
    final class Guest implements AutoCloseable {
        private final String name;

        private Guest(String name) {
            this.name = name;
        }

        /** Waits until the page decodes new video frames, and returns the time of that observation. */
        long awaitVideo() throws IOException {
            return Long.parseLong(execute("video", name));
        }

        /** Returns the candidate types and the two addresses of the selected ICE candidate pair. */
        List<String> mediaPath() throws IOException {
            return List.of(execute("path", name).split(" "));
        }

        /** Discards the recorded events. */
        void mark() throws IOException {
            execute("mark", name);
        }

        /** Returns the times of an event of {@code record.mjs} since the last {@link #mark}. */
        List<Long> timesOf(String event) throws IOException {
            return execute("times", name, event)
                    .lines()
                    .flatMap(line -> List.of(line.split(" ")).stream())
                    .map(Long::valueOf)
                    .toList();
        }

        /** Returns the longest time without received media since the last {@link #mark}. */
        long longestGapMillis() throws IOException {
            return Long.parseLong(execute("gap", name));
        }

        void say(String word) throws IOException {
            execute("say", name, word);
        }

        /** Waits for a chat message, and returns how often the page shows it. */
        int awaitMessage(String word) throws IOException {
            return Integer.parseInt(execute("hear", name, word));
        }

        /** Leaves the call. */
        @Override
        public void close() throws IOException {
            execute("leave", name);
        }
    }

    /** Opens a join link, enters the name, and waits until the guest is in the call. */
    Guest join(String name, String link) throws IOException {
        execute("join", name, link);
        return new Guest(name);
    }

    private synchronized String execute(String... words) throws IOException {
        commands.append(String.join(" ", words)).append('\n').flush();
        StringBuilder output = new StringBuilder();
        for (String line = answers.readLine(); line != null; line = answers.readLine()) {
            if (line.startsWith("OK ")) {
                return line.substring("OK ".length());
            }
            output.append(line).append('\n');
            if (line.startsWith("FAILED ")) {
                break;
            }
        }
        throw new AssertionError(String.join(" ", words) + ": " + output);
    }

    @Override
    public void close() throws IOException, InterruptedException {
        List<ProcessHandle> children = process.descendants().toList();
        try {
            commands.close();
            process.waitFor(5, TimeUnit.SECONDS);
        } finally {
            process.destroyForcibly();
            children.forEach(ProcessHandle::destroyForcibly);
        }
    }
}
