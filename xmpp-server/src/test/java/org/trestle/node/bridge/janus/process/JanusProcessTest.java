package org.trestle.node.bridge.janus.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.node.bridge.janus.api.JanusSession;

/** Finding, configuring and starting Janus, with a script in its place. LargeCallIT runs the real program. */
final class JanusProcessTest {
    private static final String PLUGIN = "lib/x86_64-linux-gnu/janus/plugins/libjanus_videoroom.so";

    @TempDir
    Path prefix;

    private Path file(String name, String content) throws IOException {
        Path file = prefix.resolve(name);
        Files.createDirectories(file.resolveSibling(".").normalize());
        Files.setPosixFilePermissions(Files.writeString(file, content), PosixFilePermissions.fromString("rwx------"));
        return file;
    }

    private JanusConfigWriter install() throws IOException {
        file(PLUGIN, "");
        file("lib/x86_64-linux-gnu/janus/transports/libjanus_websockets.so", "");
        JanusInstallation installation = JanusInstallation.locate(file("bin/janus", "#!/bin/sh\nexit 1\n"));
        return new JanusConfigWriter(installation, prefix.resolve("a \"b\""), "http://127.0.0.1:1/");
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
    void configurationIsPrivateAndReplacesAnEarlierOne() throws IOException {
        JanusConfigWriter writer = install();
        writer.write(new InetSocketAddress("127.0.0.1", 4000), "old");
        writer.write(new InetSocketAddress("127.0.0.1", 4001), "new");
        Path directory = prefix.resolve("a \"b\"");
        assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)));
        String core = Files.readString(directory.resolve("janus.jcfg"));
        assertTrue(core.contains("api_secret = \"new\"") && core.contains("a \\\"b\\\"/plugins\""), core);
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
        try (JanusSupervisor supervisor = new JanusSupervisor(install(), group.next(), listener)) {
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
