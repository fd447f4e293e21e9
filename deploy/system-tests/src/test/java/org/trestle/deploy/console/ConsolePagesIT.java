package org.trestle.deploy.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jivesoftware.smack.packet.StanzaBuilder;
import org.jivesoftware.smack.sasl.SASLErrorException;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.client.PageScript;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.TestComponent;

/**
 * The management pages in Chromium. The steps are in {@code src/test/javascript/console.mjs}, and XMPP clients verify their
 * effects.
 */
@Timeout(900)
@Tag("browser")
final class ConsolePagesIT {
    private static final String PASSWORD = "operator's password";
    private static final String MARKUP = "<img src=x onerror=alert(1)>";
    /** This is one more than a page shows. */
    private static final int SESSIONS = 26;

    @TempDir
    Path files;

    @Test
    void anOperatorManagesANode() throws Exception {
        PageScript.need();
        Programs.need("openssl");
        createCertificate("users", "example.net", "chat.example.net");
        createCertificate("sales", "example.org", "chat.example.org");
        List<TestClient> alice = new ArrayList<>();
        try (ProcessCluster cluster = ProcessCluster.onLoopback().withCheapJava()) {
            NodeProcess node = start(cluster);
            String secret =
                    node.command("xmpp", "callbridge", "add", "cb1").replaceFirst("(?s).*Secret +: (\\S+).*", "$1");
            for (int i = 0; i < SESSIONS; i++) {
                alice.add(TestClient.login(node, "alice", PASSWORD, i == 0 ? MARKUP : "device" + (i - 1)));
            }
            for (String room : List.of("team", "sales", "support")) {
                MultiUserChatManager.getInstanceFor(alice.get(0).connection())
                        .getMultiUserChat(JidCreate.entityBareFrom(room + "@conference.trestle.test"))
                        .create(Resourcepart.from("Alice"))
                        .makeInstant();
            }
            try (TestClient bob = TestClient.login(node, "bob", PASSWORD, "desk");
                    BridgeProcess host = new BridgeProcess(node, "host", "trestle.bridge.media = mesh", List.of());
                    TestComponent bridge = TestComponent.connect(cluster.components(1), "cb1.trestle.test", secret)) {
                List<String> steps = PageScript.run(
                        "console.mjs",
                        Map.of("PASSWORD", PASSWORD, "FILES", files.toString()),
                        checks(node, host, bob, alice.get(SESSIONS - 1)),
                        "https://" + node.address() + ":" + node.sharedPort() + "/");
                assertEquals(
                        "importUsers searchUsers addUserByKeyboard changeUser sessions rooms spam bridges gateways federation relays spaces log "
                                + "lostConnection certificates liveCall callHistory endAccess readOnlyAccount languagesOnAPhone accessibility charts edgesAndAcme",
                        String.join(" ", steps),
                        bridge::toString);
            }
        } finally {
            alice.forEach(TestClient::cut);
        }
    }

    private static NodeProcess start(ProcessCluster cluster) throws Exception {
        NodeProcess node = cluster.node(1);
        node.start();
        node.awaitConsole();
        node.command("xmpp", "domain", ProcessCluster.DOMAIN);
        // The connection test of a call bridge looks up SRV records, and these queries must stay on this host.
        node.command("dns", "add", "forwardzone", ".", "127.0.0.1");
        node.command("xmpp", "multi_domain", "add", "example.net");
        for (String command : List.of(
                "user add admin admin",
                "user add auditor audit",
                "xmpp user add alice@trestle.test",
                "xmpp user add bob@trestle.test")) {
            node.commandWithInput(PASSWORD + "\n", (command + " --password-file -").split(" "));
        }
        return node;
    }

    private static Map<String, PageScript.Action> checks(
            NodeProcess node, BridgeProcess host, TestClient bob, TestClient lastDevice) {
        return Map.of(
                "START THE BRIDGE",
                host::start,
                "EXPECT THE BRIDGE",
                host::awaitReady,
                "EXPECT 2 USERS",
                () -> assertEquals(2, users(node)),
                "EXPECT 62 USERS",
                () -> assertEquals(62, users(node)),
                "EXPECT CAROL LOGS IN",
                () -> TestClient.login(node, "carol", "carol's #1 password", "desk")
                        .close(),
                "EXPECT BOB IS LOCKED OUT",
                () -> {
                    assertEnded(bob);
                    assertThrows(SASLErrorException.class, () -> TestClient.login(node, "bob", PASSWORD, "desk"));
                },
                "EXPECT BOB LOGS IN",
                () -> TestClient.login(node, "bob", "bob's new password", "desk")
                        .close(),
                "EXPECT DEVICE24 IS DISCONNECTED",
                () -> assertEnded(lastDevice),
                "REPORT SPAM",
                () -> reportSpam(node),
                "SEND TO A PARTNER",
                () -> sendToPartner(node));
    }

    private static void reportSpam(NodeProcess node) throws IOException {
        String report = "<report xmlns='urn:xmpp:reporting:1' reason='urn:xmpp:reporting:spam'><text>"
                + MARKUP.replace("<", "&lt;") + "</text></report></item>";
        try (RawClient alice = RawClient.tls(node, "127.0.0.1")) {
            alice.login(ProcessCluster.DOMAIN, "alice", PASSWORD);
            alice.write("<iq type='set' id='report'><block xmlns='urn:xmpp:blocking'><item jid='pills@spam.test'>"
                    + report + "<item jid='bob@trestle.test'>" + report + "</block></iq>");
            assertEquals("result", RawClient.attribute(alice.await("<iq [^>]*id='report'[^>]*>"), "type"));
        }
    }

    /** The route leads to a port on which the node does not listen, so that the link stays down. */
    private static void sendToPartner(NodeProcess node) throws Exception {
        node.command("xmpp", "federation", "mode", "allow-list");
        node.command("xmpp", "federation", "allow", "partner.test", "--route", node.address() + ":1");
        try (TestClient bob = TestClient.login(node, "bob", "bob's new password", "desk")) {
            bob.connection()
                    .sendStanza(StanzaBuilder.buildMessage()
                            .to("erin@partner.test")
                            .setBody("Hello")
                            .build());
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the link is down",
                    () -> node.command("xmpp", "federation", "links").contains("down"));
        }
    }

    private static long users(NodeProcess node) {
        return node.command("xmpp", "user", "list").lines().count();
    }

    private static void assertEnded(TestClient client) throws Exception {
        String reason = client.awaitEnd(Await.TIMEOUT);
        assertTrue(reason.contains("stream:error"), reason);
    }

    private void createCertificate(String name, String domain, String host) throws Exception {
        String command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -keyout " + name
                + ".key -out " + name + ".crt -subj /CN=" + domain + " -addext subjectAltName=DNS:" + domain + ",DNS:"
                + host;
        Process openssl =
                new ProcessBuilder(command.split(" ")).directory(files.toFile()).start();
        assertEquals(0, openssl.waitFor(), command);
    }
}
