package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.runtime.shell.CommandLineClient;

/** Tests a node whose JVM was started manually in the C locale, or in a locale with non-Latin digits and letters. */
@Tag("slow")
final class LocaleTest {
    private static final List<String> ARABIC = List.of("-Duser.language=ar", "-Duser.country=EG");
    private static final List<String> TURKISH = List.of("-Duser.language=tr", "-Duser.country=TR");

    @TempDir
    Path directory;

    @Test
    void aNodeIsTheSameInEveryLocale() throws Exception {
        Path config = directory.resolve("node.conf");
        Files.writeString(
                config,
                "trestle { data = data, domain = example.com, turn.enabled = false, listen { address = 127.0.0.1, client = "
                        + free() + ", component = " + free() + ", cluster = " + free() + " } }");
        List<String> run = List.of(Main.class.getName(), "--config", config.toString());
        Process first = java(ARABIC, run);
        try {
            awaitConsole(first);
            assertEquals(
                    "SUCCESS: user jürgen@example.com added\n",
                    type("grün\n", "xmpp", "user", "add", "jürgen@example.com", "--password-file", "-"));
        } finally {
            end(first);
        }
        Process second = java(TURKISH, run);
        try {
            awaitConsole(second);
            assertEquals("jürgen@example.com\n", type("", "xmpp", "user", "list"));
        } finally {
            end(second);
        }
    }

    private static int free() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    private void awaitConsole(Process node) throws Exception {
        for (int tries = 0; tries < 600 && !Files.exists(directory.resolve("data/admin.sock")); tries++) {
            assertTrue(!node.waitFor(200, TimeUnit.MILLISECONDS), () -> "the node exited:\n" + output("log"));
        }
    }

    private String type(String input, String... words) throws Exception {
        List<String> line = new ArrayList<>(List.of(CommandLineClient.class.getName()));
        line.addAll(List.of(words));
        line.addAll(List.of("--node", directory.resolve("data").toString()));
        Process process = java(ARABIC, line);
        try (var stdin = process.getOutputStream()) {
            stdin.write(input.getBytes(StandardCharsets.UTF_8));
        }
        assertTrue(process.waitFor(90, TimeUnit.SECONDS));
        return output("output");
    }

    private String output(String file) {
        try {
            return Files.readString(directory.resolve(file));
        } catch (IOException unreadable) {
            return unreadable.toString();
        }
    }

    private Process java(List<String> locale, List<String> words) throws IOException {
        List<String> line = new ArrayList<>(List.of(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx160m",
                "--add-opens=java.base/java.util.concurrent.atomic=ALL-UNNAMED",
                "--add-opens=java.base/java.util=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path")));
        line.addAll(locale);
        line.addAll(words);
        // The node may still write its log while a command answers.
        boolean isNode = words.get(0).equals(Main.class.getName());
        String output = isNode ? "log" : "output";
        ProcessBuilder builder = new ProcessBuilder(line)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(output).toFile());
        builder.environment().put("LC_ALL", isNode ? "C" : "C.UTF-8");
        return builder.start();
    }

    private static void end(Process node) throws InterruptedException {
        node.destroy();
        if (!node.waitFor(60, TimeUnit.SECONDS)) {
            node.destroyForcibly();
        }
    }
}
