package org.trestle.runtime.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.protocol.json.Json;

/** Tests the console client, running as a separate process, against the console server. */
@Tag("slow")
final class ConsoleTest {
    /** The console programs have only their own jar on the class path. */
    private static final String OWN_CLASSES = Path.of(URI.create(CommandLineClient.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toString()))
            .toString();

    @TempDir
    Path directory;

    private String classes = OWN_CLASSES;

    record Run(int exit, String out, String err) {}

    @Test
    void carriesArgumentsOutputAndExitCode() throws Exception {
        try (ConsoleServer server = ConsoleServer.open(directory, 2, (invocation, terminal) -> {
            terminal.out(invocation.program() + invocation.arguments() + "\n");
            terminal.err("progress\n");
            return 1;
        })) {
            assertEquals(
                    new Run(1, "xmpp[cluster, status, a b]\n", "progress\n"),
                    type(null, "xmpp", "cluster", "--node", directory.toString(), "status", "a b"));
            assertEquals(
                    PosixFilePermissions.fromString("rw-------"),
                    Files.getPosixFilePermissions(directory.resolve("admin.sock")));
        }
        assertFalse(Files.exists(directory.resolve("admin.sock")));
    }

    @Test
    void clientReadsFiles() throws Exception {
        Files.writeString(directory.resolve("bundle.pem"), "certificates");
        try (ConsoleServer server = ConsoleServer.open(directory, 2, files())) {
            Run run =
                    type("piped", "pki", "--node=" + directory, "bundle.pem", "-", "missing.pem", directory.toString());
            assertEquals(
                    "12\n5\nthere is no file missing.pem here\n" + directory + " is a directory, not a file\n",
                    run.out());
        }
    }

    @Test
    void clientReadsItsOwnVariables() throws Exception {
        try (ConsoleServer server = ConsoleServer.open(directory, 2, (invocation, terminal) -> {
            try {
                terminal.out(terminal.variable("OF_THE_CLIENT"));
                terminal.out(terminal.variable("UNSET"));
            } catch (ConsoleException refused) {
                terminal.err(String.valueOf(refused.getMessage()));
            }
            return 0;
        })) {
            Run run = typeIn(Map.of("OF_THE_CLIENT", "value"), "xmpp", "--node=" + directory);
            assertEquals("value", run.out());
            assertTrue(run.err().startsWith("the variable UNSET is not set"), run.err());
        }
    }

    @Test
    void aMissingNodeHasAnErrorCode() throws Exception {
        Run run = type(null, "xmpp", "--node=" + directory, "status", "--json");
        assertEquals(1, run.exit());
        assertEquals("unreachable", Json.read(run.out()).get("code"));
        assertEquals("xmpp: " + Json.read(run.out()).get("error") + "\n", run.err());
    }

    /** The file is larger than one chunk, and larger than the node accepts in one message. */
    @Test
    void clientWritesFilesAndReadsBigOnes() throws Exception {
        byte[] some = new byte[100_000];
        Arrays.fill(some, (byte) 7);
        try (ConsoleServer server = ConsoleServer.open(directory, 2, (invocation, terminal) -> {
            String name = invocation.arguments().get(0);
            try {
                AtomicFileOutputStream file =
                        terminal.create(name, invocation.arguments().contains("replace"));
                for (int i = 0; i < 200; i++) {
                    file.write(some);
                }
                if (invocation.arguments().contains("leave")) {
                    return 0;
                }
                terminal.out(file.finish() + "\n");
                try (InputStream in = terminal.open(name)) {
                    terminal.out(in.readAllBytes().length + "\n");
                }
            } catch (ConsoleException refused) {
                terminal.out(refused.getMessage() + "\n");
            }
            return 0;
        })) {
            Path big = directory.resolve("big");
            assertEquals(new Run(0, "", ""), type("", "xmpp", "--node=" + directory, "big", "leave"));
            assertFalse(
                    Files.exists(big) || Files.exists(directory.resolve("big.part")), "an incomplete file is deleted");

            assertEquals(
                    big + "\n20000000\n",
                    type("", "xmpp", "--node=" + directory, "big").out());
            assertEquals(PosixFilePermissions.fromString("rw-------"), Files.getPosixFilePermissions(big));
            assertEquals(
                    "big already exists; choose another name, or add --force to replace it\n",
                    type("", "xmpp", "--node=" + directory, "big").out());
            assertEquals(
                    big + "\n20000000\n",
                    type("", "xmpp", "--node=" + directory, "big", "replace").out());
        }
    }

    private static Console files() {
        return (invocation, terminal) -> {
            for (String name : invocation.arguments()) {
                try {
                    terminal.out(terminal.file(name).length + "\n");
                } catch (ConsoleException refused) {
                    terminal.out(refused.getMessage() + "\n");
                }
            }
            return 0;
        };
    }

    /** Without the launcher's locale, Java cannot decode the argument, which must not reach the node as another text. */
    @Test
    void refusesAnArgumentThatJavaCannotDecode() throws Exception {
        Run run = typeIn(Map.of("LC_ALL", "C"), "xmpp", "user", "add", "jürgen@example.com");
        assertEquals(1, run.exit());
        assertTrue(run.err().startsWith("xmpp: argument 3 after xmpp is not valid UTF-8;"), run.err());
    }

    @Test
    void unicodeArgumentsArriveInTheLaunchersLocale() throws Exception {
        String locale = "C.UTF-8";
        Files.writeString(directory.resolve("müller.csv"), "1234567");
        Files.createDirectory(directory.resolve("grün"));
        try (ConsoleServer server = ConsoleServer.open(directory.resolve("grün"), 2, (invocation, terminal) -> {
            List<String> words = invocation.arguments();
            try {
                terminal.out(words + " " + terminal.file("müller.csv").length);
            } catch (ConsoleException refused) {
                terminal.err(String.valueOf(refused.getMessage()));
            }
            return 0;
        })) {
            assertEquals(
                    new Run(0, "[jürgen@example.com, , größe] 7", ""),
                    typeIn(Map.of("LC_ALL", locale), "xmpp", "--node", "grün", "jürgen@example.com", "", "größe"));
            assertEquals(
                    new Run(0, "[Grüße, , größe] 7", ""),
                    typeIn(Map.of("LC_ALL", locale, "TRESTLE_NODE", "grün"), "xmpp", "Grüße", "", "größe"));
        }
    }

    @Test
    void reportsAMissingTerminalForAPrompt() throws Exception {
        try (ConsoleServer server = ConsoleServer.open(directory, 2, (invocation, terminal) -> {
            try {
                terminal.secret("Password: ");
            } catch (ConsoleException refused) {
                terminal.err(String.valueOf(refused.getMessage()));
            }
            return 1;
        })) {
            assertEquals(
                    "there is no terminal to prompt on",
                    type("x", "xmpp", "--node=" + directory).err());
        }
    }

    @Test
    void reportsThatNoNodeIsRunning() throws Exception {
        assertEquals(
                new Run(
                        1,
                        "",
                        "xmpp: no node is running in " + directory
                                + " (no admin.sock): start it with \"trestle run\", or select another node with --node DIR\n"),
                type(null, "xmpp", "status", "--node", directory.toString()));
        Run nowhere = type(null, "xmpp", "--node", directory + "/nowhere");
        assertTrue(nowhere.err().contains("there is no such directory"), nowhere.err());
        assertEquals(
                "xmpp: --node must be followed by the data directory of a node\n",
                type(null, "xmpp", "--node").err());
    }

    /** Simulates a stopped process: the kernel accepts connections, but the process never reads them. */
    @Test
    void reportsAnUnresponsiveNodeAndSendsItNoCommand() throws Exception {
        Files.writeString(directory.resolve("lock"), "4711");
        try (ServerSocketChannel frozen = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            frozen.bind(UnixDomainSocketAddress.of(directory.resolve("admin.sock")), 1);
            String silent = "xmpp: the node in " + directory + " runs, but does not answer: if its process was stopped,"
                    + " \"kill -CONT 4711\" continues it; otherwise restart it\n";
            long start = System.nanoTime();
            assertEquals(new Run(2, "", silent), type(null, "xmpp", "status", "--check", "--node=" + directory));
            assertTrue(
                    System.nanoTime() - start < TimeUnit.SECONDS.toNanos(30),
                    "the check times out instead of waiting forever");
            for (int asked = 0; asked < 2; asked++) { // more than the backlog holds
                assertFalse(ResponsivenessProbe.responds(directory));
            }
            try (SocketChannel typed = frozen.accept()) {
                assertEquals(-1, typed.read(ByteBuffer.allocate(1)), "no command is queued for the frozen node");
            }
        }
    }

    /** The timeout applies only to a node that never responds. */
    @Test
    void waitsForCommandsThatTakeLong() throws Exception {
        try (ConsoleServer server = ConsoleServer.open(directory, 1, (invocation, terminal) -> {
            try {
                return new CountDownLatch(1).await(5, TimeUnit.SECONDS) ? 1 : 0;
            } catch (InterruptedException stopped) {
                return 1;
            }
        })) {
            assertEquals(new Run(0, "", ""), type(null, "xmpp", "--node=" + directory));
        }
    }

    @Test
    void helpListsTheCommandsWithoutANode() throws Exception {
        String node = "--node=" + directory;
        classes = System.getProperty("java.class.path"); // help looks for the other jars next to its own
        Run all = type(null, "trestle", node);
        assertEquals(0, all.exit());
        assertTrue(all.out().startsWith("trestle run"), all.out());
        assertTrue(all.out().contains("\nxmpp user import <csv-file>"), all.out());
        assertTrue(all.out().contains("\nturn probe"), all.out());
        Run pki = type(null, "pki", "--help", node);
        assertEquals(0, pki.exit());
        assertTrue(pki.out().startsWith("pki "), pki.out());
        assertFalse(pki.out().contains("xmpp "), pki.out());
        Run one = type(null, "xmpp", "help", "user", "del", node);
        assertEquals(new Run(0, "xmpp user del <jid>  removes a user and ends the user's sessions\n", ""), one);
    }

    @Test
    void everyProgramPrintsItsVersion() throws Exception {
        Run version = type(null, "turn", "--version");
        assertEquals(0, version.exit());
        assertTrue(version.out().matches("Trestle \\S+, Java \\S+\n"), version.out());
        assertEquals(version, type(null, "trestle", "version"));
    }

    @Test
    void refusesCommandsBeyondTheConcurrencyLimit() throws Exception {
        CountDownLatch running = new CountDownLatch(1);
        CountDownLatch finish = new CountDownLatch(1);
        try (ConsoleServer server = ConsoleServer.open(directory, 1, (invocation, terminal) -> {
            running.countDown();
            try {
                finish.await(90, TimeUnit.SECONDS);
            } catch (InterruptedException stopped) {
                return 1;
            }
            return 0;
        })) {
            Process first = start(Map.of(), null, "xmpp", "--node=" + directory);
            assertTrue(running.await(90, TimeUnit.SECONDS));
            Run second = type(null, "xmpp", "--node=" + directory);
            finish.countDown();
            assertEquals(1, second.exit());
            assertTrue(second.err().startsWith("FAILURE: 1 console commands are already running"), second.err());
            assertTrue(first.waitFor(90, TimeUnit.SECONDS));
            assertEquals(0, first.exitValue());
        }
    }

    @Test
    void refusesADirectoryWhoseNameIsTooLong() {
        Path deep = directory.resolve("x".repeat(110));
        assertThrows(ConsoleException.class, () -> ConsoleServer.open(deep, 1, (invocation, terminal) -> 0));
    }

    private Run type(@org.jspecify.annotations.Nullable String input, String... words)
            throws IOException, InterruptedException {
        return run(start(Map.of(), input, words));
    }

    private Run typeIn(Map<String, String> environment, String... words) throws IOException, InterruptedException {
        return run(start(environment, null, words));
    }

    private static Run run(Process process) throws IOException, InterruptedException {
        String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        String err = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(process.waitFor(90, TimeUnit.SECONDS));
        return new Run(process.exitValue(), out, err);
    }

    private Process start(
            Map<String, String> environment, @org.jspecify.annotations.Nullable String input, String... words)
            throws IOException {
        List<String> line = new ArrayList<>(List.of(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classes,
                CommandLineClient.class.getName()));
        line.addAll(List.of(words));
        ProcessBuilder builder = new ProcessBuilder(line).directory(directory.toFile());
        builder.environment().putAll(environment);
        Process process = builder.start();
        try (var stdin = process.getOutputStream()) {
            stdin.write((input == null ? "" : input).getBytes(StandardCharsets.UTF_8));
        }
        return process;
    }
}
