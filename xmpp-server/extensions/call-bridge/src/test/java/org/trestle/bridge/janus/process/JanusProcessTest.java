package org.trestle.bridge.janus.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.bridge.janus.api.JanusSession;

/** Finding, configuring and starting Janus, with a script in its place. LargeCallIT runs the real program. */
final class JanusProcessTest {
    private static final String PLUGIN = "lib/x86_64-linux-gnu/janus/plugins/libjanus_videoroom.so";

    @TempDir
    Path prefix;

    private Path file(String name, String content) throws IOException {
        Path file = prefix.resolve(name);
        Files.createDirectories(file.resolveSibling(".").normalize());
        Files.setPosixFilePermissions(Files.writeString(file, content), PosixFilePermissions.fromString("rwxr-xr-x"));
        return file;
    }

    /** Installs a shell script as Janus, where the user nobody can run it. */
    private JanusInstallation install(String script) throws IOException {
        file("it's/" + PLUGIN, "");
        file("it's/lib/x86_64-linux-gnu/janus/transports/libjanus_websockets.so", "");
        Path program = file("it's/bin/janus", "#!/bin/sh\n" + script + "\n");
        for (Path folder : List.of(prefix, prefix.resolve("it's"), prefix.resolve("it's/bin"))) {
            Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        return JanusInstallation.locate(program);
    }

    private JanusConfigWriter writer(String script) throws IOException {
        return new JanusConfigWriter(install(script), "http://127.0.0.1:1/");
    }

    @Test
    void incompleteInstallationNamesWhatIsMissing() throws IOException {
        assertMissing("apt install janus");
        file("bin/janus", "");
        assertMissing("libjanus_videoroom.so");
        file(PLUGIN, "");
        assertMissing("libjanus_websockets.so");
    }

    private void assertMissing(String text) {
        IOException missing =
                assertThrows(IOException.class, () -> JanusInstallation.locate(prefix.resolve("bin/janus")));
        assertTrue(String.valueOf(missing.getMessage()).contains(text), missing::toString);
    }

    @Test
    void versionsBeforeTheFirstMultistreamReleaseAreRefused() throws IOException {
        JanusInstallation old = install("printf 'Janus commit: not-a-git-repo\\n\\njanus 0.11.8\\n'");
        String reason = String.valueOf(
                assertThrows(IOException.class, old::checkVersion).getMessage());
        assertTrue(reason.startsWith("Janus 0.11.8 cannot"), reason);
    }

    @ParameterizedTest
    @CsvSource({"1102 (1.1.2), true", "1400 (1.4.0), true", "1401 (1.4.1), false", "2000 (1.10.0), false"})
    void versionsWithoutTheSimulcastFixGetAWarning(String version, boolean warns) throws IOException {
        String warning =
                install("echo 'Janus version: " + version + "'; exit 1").checkVersion();
        assertEquals(warns, warning != null && warning.contains("VP8 simulcast"), warning);
        assertEquals(warns, warning != null, warning);
    }

    @Test
    void anUnknownVersionIsTriedWithAWarning() throws IOException {
        assertTrue(String.valueOf(install("exit 1").checkVersion()).contains("does not report its version"));
    }

    @Test
    void janusIsIsolatedAndGetsAPrivateConfigurationThatReplacesAnEarlierOne() throws Exception {
        JanusConfigWriter writer =
                writer("echo \"core=$(ulimit -H -c) environment=$(wc -c </proc/$$/environ) user=$(id -u).\"\n"
                        + "cat janus.jcfg; ls plugins");
        JanusLauncher launcher = new ChildJanusLauncher(prefix.resolve("data"));
        String output = "";
        for (String secret : List.of("old", "new")) {
            JanusLauncher.Running janus =
                    launcher.start(writer.script(new InetSocketAddress("127.0.0.1", 4000), secret));
            output = new String(janus.output().readAllBytes(), StandardCharsets.UTF_8);
            assertEquals("exit status 0", janus.awaitExit(), output);
        }
        assertTrue(output.startsWith("core=0 environment=0 user="), output);
        Object user = launcher.warning() == null ? 65534 : Files.getAttribute(prefix, "unix:uid");
        assertTrue(output.contains("user=" + user + "."), output);
        assertTrue(output.contains("api_secret = \"new\"") && output.endsWith("libjanus_videoroom.so\n"), output);
        assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(prefix.resolve("data"))));
    }

    @Test
    void programThatFailsIsReportedAndStartedAgain() throws Exception {
        CountDownLatch failures = new CountDownLatch(2);
        JanusSupervisor.Listener listener = new JanusSupervisor.Listener() {
            @Override
            public void started(JanusSession session) {}

            @Override
            public void failedToStart() {
                failures.countDown();
            }
        };
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try (JanusSupervisor supervisor = new JanusSupervisor(
                writer("exit 1"), new ChildJanusLauncher(prefix.resolve("data")), group.next(), listener)) {
            supervisor.start();
            assertTrue(failures.await(1, TimeUnit.MINUTES));
        } finally {
            group.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }

    @Test
    void warnsOnlyAboutAListenerOnAllAddresses() throws IOException {
        file("tcp", """
                  sl  local_address rem_address   st tx_queue rx_queue
                   0: 0100007F:1FFC 00000000:0000 0A 00000000:00000000
                   1: 0200000A:9C40 0300000A:1FFC 01 00000000:00000000
                """);
        assertNull(SystemJanusCheck.warning(prefix));
        file("tcp6", "   0: " + "0".repeat(32) + ":1FFC " + "0".repeat(32) + ":0000 0A 00000000:00000000\n");
        assertTrue(String.valueOf(SystemJanusCheck.warning(prefix)).contains("systemctl disable --now janus"));
    }
}
