package org.trestle.deploy.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.crypto.Digests;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;

/** Runs {@code trestle dev} with the fixture and the extension of the page "Test your bridge". */
@Timeout(300)
@Tag("system")
@Tag("selection")
final class DevNodeIT {
    private static final Path BIN = NodeProcess.DISTRIBUTION.resolve("bin");
    private static final String TRESTLE = BIN.resolve("trestle").toString();
    private static final Path PYTHON_TESTS = Path.of("system-tests/src/test/python/bridge_fixture");

    @RegisterExtension
    static final TrestleNode NODE = new TrestleNode(TRESTLE);

    @TempDir
    private Path scratch;

    @Test
    void thePageShowsTheCodeThatRunsHere() throws IOException {
        String page = Files.readString(Path.of("../docs/how-to/test-your-bridge.md"));
        for (String file : List.of("conftest.py", "test_bridge.py")) {
            assertTrue(page.contains("```python\n" + Files.readString(PYTHON_TESTS.resolve(file)) + "```"), file);
        }
        String extension = Files.readString(
                        Path.of("system-tests/src/test/java/org/trestle/deploy/manual/TrestleNode.java"))
                .replaceAll("(?m)^(package .*\n|@SuppressWarnings.*)\n", "");
        assertTrue(page.contains("```java\n" + extension + "```"));
    }

    @Test
    void aDrainRedirectsTheBridgeToTheSameNode() throws Exception {
        try (Socket bridge = logIn()) {
            NODE.drain();
            assertEquals("127.0.0.1:" + NODE.get("componentPort"), read(bridge, "<see-other-host[^>]*>([^<]*)<"));
        }
        logIn().close();
    }

    @Test
    void theBridgeIsOfferedTheRelayAtItsChosenPort() throws Exception {
        String status = Shell.run(TRESTLE, "--node", NODE.get("data"), "status");
        assertTrue(status.contains("listen.component " + NODE.get("componentPort")), status);
        try (Socket bridge = logIn()) {
            send(
                    bridge,
                    "<iq type='get' id='1' from='cb1.example.test' to='example.test'><services xmlns='urn:xmpp:extdisco:2'/></iq>");
            assertTrue(status.contains("turn.port " + read(bridge, " port=.(\\d+)\\D")), status);
        }
    }

    @Test
    void itListensOnlyOnLoopback() throws Exception {
        Programs.needInCi("ss");
        String owner = "pid=" + Files.readString(Path.of(NODE.get("data"), "lock")) + ",";
        List<String> addresses = Shell.run("ss", "-Hlntup")
                .lines()
                .filter(line -> line.contains(owner))
                .map(line -> line.split("\\s+", -1)[4])
                .toList();
        assertTrue(
                addresses.size() >= 5 && addresses.stream().allMatch(each -> each.contains("127.0.0.1")),
                addresses::toString);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "xmpp cluster invite",
                "cluster initialize",
                "xmpp cluster join 127.0.0.1:PORT token",
                "xmpp cluster form 127.0.0.1:PORT",
                "xmpp listen 127.0.0.2",
                "turn listen 127.0.0.2",
                "dns add forwardzone . 127.0.0.1:PORT",
                "node restart-slot take"
            })
    void itStaysAlone(String command) throws Exception {
        List<String> line = new ArrayList<>(List.of(TRESTLE, "--node", NODE.get("data")));
        line.addAll(List.of(command.replace("PORT", NODE.get("clientPort")).split(" ")));
        Shell.Result result = Shell.tryRun(line.toArray(String[]::new));
        assertEquals(1, result.exit());
        assertTrue(result.text().contains("this is a throw-away node for tests"), result.text());
    }

    @Test
    void thePytestFixtureWorksInADeepDirectoryAndLeavesNothing() throws Exception {
        Programs.needPythonModule("pytest");
        Programs.needPythonModule("slixmpp");
        Path deep = Files.createDirectory(scratch.resolve("workspace-".repeat(12)));
        String output = Shell.run(
                "env",
                "PATH=" + BIN + ":" + System.getenv("PATH"),
                "TMPDIR=" + deep,
                Programs.PYTHON,
                "-B",
                "-m",
                "pytest",
                "-p",
                "no:cacheprovider",
                PYTHON_TESTS.toString());
        assertTrue(output.contains("1 passed"), output);
        assertTrue(isEmpty(deep));
    }

    /** The shell stands for a test. It leads a process group, which a negative ID kills as a whole. */
    @ParameterizedTest
    @ValueSource(strings = {"", "-"})
    void nothingRemainsWhenTheTestIsKilled(String sign) throws Exception {
        Process test = new ProcessBuilder(
                        "env", "TMPDIR=" + scratch, "setsid", "sh", "-c", "\"$0\" dev & wait", TRESTLE)
                .redirectErrorStream(true)
                .start();
        try {
            assertTrue(test.inputReader().lines().anyMatch(line -> line.startsWith("Commands")));
            assertFalse(isEmpty(scratch));
            List<ProcessHandle> started = test.descendants().toList();
            assertEquals(2, started.size(), "the node and its cleanup process");
            Shell.run("sh", "-c", "kill -s KILL -- " + sign + test.pid());
            // In a container, nothing may collect an orphan's exit status. Such a process has no command.
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the end of " + started + ", and an empty " + scratch,
                    () -> started.stream()
                                    .allMatch(each -> each.info().command().isEmpty())
                            && isEmpty(scratch));
        } finally {
            test.destroyForcibly();
        }
    }

    private static boolean isEmpty(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.findAny().isEmpty();
        } catch (IOException failure) {
            throw new AssertionError(failure);
        }
    }

    private static Socket logIn() throws IOException {
        Socket socket = new Socket(NODE.get("host"), Integer.parseInt(NODE.get("componentPort")));
        socket.setSoTimeout((int) Await.TIMEOUT.toMillis());
        send(
                socket,
                "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams' to='"
                        + NODE.get("bridge") + "'>");
        String id = read(socket, " id=['\"]([^'\"]+)['\"]");
        send(socket, "<handshake>" + Digests.sha1Hex(id + NODE.get("secret")) + "</handshake>");
        read(socket, "<(handshake)");
        return socket;
    }

    private static void send(Socket socket, String xml) throws IOException {
        socket.getOutputStream().write(xml.getBytes(UTF_8));
    }

    /** Reads until the pattern matches, and returns its group. */
    private static String read(Socket socket, String regex) throws IOException {
        StringBuilder received = new StringBuilder();
        Matcher match = Pattern.compile(regex).matcher(received);
        while (!match.reset(received).find()) {
            int next = socket.getInputStream().read();
            assertTrue(next >= 0, received::toString);
            received.append((char) next);
        }
        return match.group(1);
    }
}
