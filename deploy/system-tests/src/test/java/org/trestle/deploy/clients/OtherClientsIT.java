package org.trestle.deploy.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jivesoftware.smack.SmackException.NotConnectedException;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.StanzaBuilder;
import org.jivesoftware.smack.roster.Roster;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.jxmpp.jid.Jid;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.stringprep.XmppStringprepException;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.client.TestClient;

/** Tests real clients other than Smack: a terminal client, a JavaScript library and a Python library. */
@TestInstance(Lifecycle.PER_CLASS)
@ExtendWith(SharedCluster.class)
@Tag("system")
class OtherClientsIT {
    private static final Path SCRIPTS =
            Path.of("system-tests/src/test/javascript").toAbsolutePath();
    private static final Path PYTHON_SCRIPTS =
            Path.of("system-tests/src/test/python").toAbsolutePath();

    private ProcessCluster cluster;

    @BeforeAll
    @Timeout(400)
    void addAccounts(ProcessCluster shared) {
        cluster = shared;
        cluster.addUser("tina", "tina's password");
        cluster.addUser("rob", "rob's password");
        cluster.addUser("jane", "jane's password");
        // Profanity quits without acknowledging its last messages, so the next login of Tina may receive them again.
        cluster.addUser("dave", "dave's password");
    }

    /** Makes Rob echo messages, and send messages to others on request. */
    private static void answer(TestClient rob) {
        Roster.getInstanceFor(rob.connection()).setSubscriptionMode(Roster.SubscriptionMode.accept_all);
        rob.connection()
                .addSyncStanzaListener(
                        stanza -> {
                            if (!(stanza instanceof Message message) || message.getBody() == null) {
                                return;
                            }
                            String output = message.getBody();
                            if (output.startsWith("tell ")) {
                                say(rob, jid(output.substring("tell ".length())), "a secret");
                                say(rob, message.getFrom(), "you said: told");
                            } else {
                                say(rob, message.getFrom(), "you said: " + output);
                            }
                        },
                        stanza -> stanza instanceof Message);
    }

    private static Jid jid(String text) {
        try {
            return JidCreate.from(text);
        } catch (XmppStringprepException notOne) {
            throw new IllegalArgumentException(notOne);
        }
    }

    private static void say(TestClient from, Jid to, String body) {
        try {
            from.connection()
                    .sendStanza(StanzaBuilder.buildMessage()
                            .to(to)
                            .ofType(Message.Type.chat)
                            .setBody(body)
                            .build());
        } catch (NotConnectedException | InterruptedException ended) {
            throw new IllegalStateException(ended);
        }
    }

    @Test
    @Timeout(240)
    void inJavaScript() throws Exception {
        assumeTrue(
                Files.isDirectory(SCRIPTS.resolve("node_modules/@xmpp/client")),
                "skipped: @xmpp/client is not installed (npm ci in deploy/system-tests/src/test/javascript)");
        try (TestClient rob = TestClient.login(cluster.node(2), "rob", "rob's password", "desk")) {
            answer(rob);
            NodeProcess node = cluster.node(1);
            ProcessBuilder builder = new ProcessBuilder(
                            "node",
                            "conversation.mjs",
                            node.address(),
                            Integer.toString(node.clientPort()),
                            ProcessCluster.DOMAIN,
                            "jane",
                            "rob@" + ProcessCluster.DOMAIN)
                    .directory(SCRIPTS.toFile());
            List<String> output = run(builder, "jane's password");
            assertEquals(
                    List.of("login", "roster", "subscription", "message", "carbon", "resumption", "token", "end"),
                    steps(output),
                    output.toString());
        }
    }

    /** Runs a client script and returns its output lines. */
    private static List<String> run(ProcessBuilder client, String password) throws Exception {
        client.environment().put("PASSWORD", password);
        Process process = client.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor(10, TimeUnit.SECONDS);
        return output.lines().toList();
    }

    private static List<String> steps(List<String> output) {
        return output.stream()
                .filter(line -> line.startsWith("OK "))
                .map(line -> line.split(" ")[1])
                .toList();
    }

    /**
     * slixmpp first tries, with each hash, a channel binding type that TLS 1.3 lacks, and then falls back to a
     * mechanism that works.
     */
    @Test
    @Timeout(240)
    void inPython() throws Exception {
        Programs.needPythonModule("slixmpp");
        try (TestClient rob = TestClient.login(cluster.node(2), "rob", "rob's password", "desk")) {
            answer(rob);
            NodeProcess node = cluster.node(1);
            List<String> output = run(
                    new ProcessBuilder(
                            Programs.PYTHON,
                            PYTHON_SCRIPTS.resolve("conversation.py").toString(),
                            node.address(),
                            Integer.toString(node.clientPort()),
                            "dave@" + ProcessCluster.DOMAIN,
                            "rob@" + ProcessCluster.DOMAIN,
                            node.directory().resolve("tls/self.crt").toString()),
                    "dave's password");
            assertEquals(List.of("login", "roster", "message", "end"), steps(output), output.toString());
            assertTrue(output.contains("OK message you said: from Python"), output.toString());
        }
    }

    /** Two slixmpp clients on different nodes use PEP, vCards, bookmarks, archives and HTTP upload. */
    @Test
    @Timeout(240)
    void storedDataInPython() throws Exception {
        Programs.needPythonModule("slixmpp");
        Programs.needPythonModule("aiohttp");
        List<String> command = new ArrayList<>(List.of(
                Programs.PYTHON, PYTHON_SCRIPTS.resolve("stored_data.py").toString()));
        for (NodeProcess node : List.of(cluster.node(1), cluster.node(3))) {
            cluster.addUser("user-of-" + node.name(), "a shared password");
            command.add("user-of-" + node.name() + "@" + ProcessCluster.DOMAIN);
            command.add(node.address() + ":" + node.clientPort());
            command.add(node.directory().resolve("tls/self.crt").toString());
        }
        ProcessBuilder client = new ProcessBuilder(command);
        // The upload link leads to the first node.
        client.environment()
                .put(
                        "SSL_CERT_FILE",
                        cluster.node(1).directory().resolve("tls/self.crt").toString());
        List<String> output = run(client, "a shared password");
        assertEquals(
                List.of("pep", "vcard", "avatar", "bookmarks", "archive", "upload"),
                steps(output),
                String.join("\n", output));
    }

    @Test
    @Timeout(400)
    void inATerminal() throws Exception {
        assumeTrue(Profanity.installed(), "skipped: profanity or script is not installed");
        Path home = Files.createTempDirectory("trestle-terminal-");
        try (TestClient rob = TestClient.login(cluster.node(2), "rob", "rob's password", "desk");
                TestClient phone = TestClient.login(cluster.node(3), "tina", "tina's password", "phone");
                Profanity terminal = Profanity.start(home, cluster.node(1), "tina", "tina's password")) {
            answer(rob);
            terminal.awaitReceived("jabber:iq:roster");
            terminal.type("/carbons on");
            terminal.awaitSent("urn:xmpp:carbons:2");
            terminal.type("/roster add rob@" + ProcessCluster.DOMAIN + " Robert");
            terminal.awaitReceived("name=['\"]Robert['\"]");
            terminal.type("/sub request rob@" + ProcessCluster.DOMAIN);
            terminal.awaitReceived("subscription=['\"](to|both)['\"]");
            terminal.awaitReceived("<presence [^>]*from=['\"]rob@" + ProcessCluster.DOMAIN + "/desk");
            terminal.type("/msg rob@" + ProcessCluster.DOMAIN + " typed in a terminal");
            rob.awaitBody("typed in a terminal");
            terminal.awaitReceived("you said: typed in a terminal");
            phone.message("rob@" + ProcessCluster.DOMAIN, "from the phone");
            terminal.awaitReceived("<sent xmlns=['\"]urn:xmpp:carbons:2['\"].*from the phone");
            terminal.type("/quit");
            terminal.awaitEnd();
        } finally {
            ProcessCluster.delete(home);
        }
    }
}
