package org.trestle.deploy.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RawClient;

/**
 * A running node needs no file of its Java or its libraries. The test deletes them all, which is the worst that an update does,
 * and then uses the functions whose code is loaded late. Extend it for a library that reads its own files.
 */
@Timeout(300)
@Tag("system")
final class ReplacedFilesIT {
    private static final String DOMAIN = "example.com";
    private static final String PASSWORD = "the-correct-password";

    private final TestResources closing = new TestResources();

    @TempDir
    Path folder;

    @AfterEach
    void cleanUp() {
        closing.close();
    }

    @Test
    void aNodeKeepsWorkingAndAsksForARestart() throws Exception {
        Path java = folder.resolve("java");
        Path home = folder.resolve("trestle");
        // A distribution's Java has dangling links to optional packages.
        Shell.tryRun("cp", "-RL", System.getProperty("java.home"), java.toString());
        Shell.run("cp", "-R", NodeProcess.DISTRIBUTION.toString(), home.toString());
        ServerSocket mailServer = closing.add(new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1")));
        NodeProcess node = new NodeProcess(
                        folder.resolve("data"),
                        "node1",
                        "127.0.0.1",
                        Ports.free(NodeProcess.PORTS, List.of("127.0.0.1")),
                        List.of("env", "JAVA_HOME=" + java))
                .withCheapJava();
        node.useDistribution(home);
        node.configure("""
                trestle { domain = %s, listen.web = null }
                trestle.alarms.mail { server = 127.0.0.1, port = %d, security = none, from = "a@example.com", to = ["b@example.com"] }
                """.formatted(DOMAIN, mailServer.getLocalPort()));
        node.listen(System.out::println);
        node.start();
        closing.add(node::kill);
        node.awaitConsole();
        node.awaitLogged("READY", Await.TIMEOUT);
        assertFalse(
                Files.readString(Path.of("/proc/" + node.pid() + "/maps")).contains("sqlitejdbc"),
                "SQLite is loaded late");

        Shell.run("sh", "-c", "rm -r \"$0\" \"$1\"/lib/*.jar", java.toString(), home.toString());

        node.commandWithInput(PASSWORD + "\n", "xmpp", "user", "add", "zoë@" + DOMAIN, "--password-file", "-");
        try (RawClient client = RawClient.tls(node, "127.0.0.1")) {
            client.login(DOMAIN, "zoë", PASSWORD);
            client.write("<iq type='set' id='card'><vCard xmlns='vcard-temp'><FN>Stored</FN></vCard></iq>");
            client.write("<iq type='get' id='read'><vCard xmlns='vcard-temp'/></iq>");
            client.await("<FN>Stored</FN>");
        }
        assertTrue(Files.readString(Path.of("/proc/" + node.pid() + "/maps")).contains("sqlitejdbc"));

        CompletableFuture<String> mail = CompletableFuture.supplyAsync(() -> receiveMail(mailServer));
        node.command("xmpp", "alarms", "test");
        assertContains("Subject: ", mail.get());

        // The launcher's message shows that the node can still start a program.
        assertContains("there is no bin/java", String.valueOf(node.tryCommand("node", "restart-slot", "take")));
        assertContains("a restart of this node is pending: Java", String.valueOf(node.tryCommand("xmpp", "doctor")));
        node.awaitLogged("restart pending: Java .* has been removed", Await.TIMEOUT);
    }

    private static String receiveMail(ServerSocket server) {
        try (Socket client = server.accept()) {
            BufferedReader in = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
            StringBuilder dialogue = new StringBuilder();
            client.getOutputStream().write("220 ready\r\n".getBytes(UTF_8));
            boolean isInMessage = false;
            for (String line = in.readLine(); line != null && !line.equals("QUIT"); line = in.readLine()) {
                dialogue.append(line).append('\n');
                if (!isInMessage || line.equals(".")) {
                    isInMessage = line.equals("DATA");
                    client.getOutputStream().write((isInMessage ? "354 send\r\n" : "250 ok\r\n").getBytes(UTF_8));
                }
            }
            return dialogue.toString();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static void assertContains(String part, String text) {
        assertTrue(text.contains(part), text);
    }
}
