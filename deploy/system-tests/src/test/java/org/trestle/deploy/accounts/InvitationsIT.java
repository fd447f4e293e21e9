package org.trestle.deploy.accounts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.net.ssl.HttpsURLConnection;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.PageScript;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.WebApi;
import org.trestle.feature.groups.Group;

/** People join a new node through the operator's links. The steps in the browser are in {@code invitations.mjs}. */
@TestInstance(Lifecycle.PER_CLASS)
@Timeout(600)
@Tag("system")
final class InvitationsIT {
    private static final String DOMAIN = ProcessCluster.DOMAIN;
    private static final String PASSWORD = "a-long-password";

    private ProcessCluster cluster;
    private NodeProcess node;

    @BeforeAll
    void start() throws IOException {
        cluster = ProcessCluster.onLoopback().withCheapJava();
        node = cluster.node(1);
        node.configure("trestle.clients.plain-on-loopback = true");
        node.start();
        node.awaitConsole();
        node.command("xmpp", "domain", DOMAIN);
        Await.untilTrue(Await.TIMEOUT, () -> node + " listens", node::listens);
    }

    @AfterAll
    void stop() throws IOException {
        cluster.close();
    }

    /** The requests that Gajim and Dino make. The server treats the keys, the picture and the call's signaling as opaque. */
    @Test
    void twoInviteesShareAnEncryptedFileAndCallEachOther() throws Exception {
        assertEquals(200, accept(token(node.command("xmpp", "invite", "add", "ann", "--groups", "Friends")), PASSWORD));
        String token = token(node.command("xmpp", "invite", "add", "ben", "--groups", "Friends"));
        try (RawClient app = RawClient.tls(node, "127.0.0.1")) {
            app.openStream(DOMAIN);
            ask(app, "set", DOMAIN, "<preauth xmlns='urn:xmpp:pars:0' token='" + token + "'/>");
            ask(
                    app,
                    "set",
                    DOMAIN,
                    "<query xmlns='jabber:iq:register'><username>ben</username><password>" + PASSWORD
                            + "</password></query>");
        }
        assertEquals(404, accept(token, PASSWORD));

        try (RawClient ann = logIn("ann");
                RawClient ben = logIn("ben")) {
            ann.await("<presence [^>]*from='" + ben.jid());
            ben.await("<presence [^>]*from='" + ann.jid());
            String devices = "node='eu.siacs.conversations.axolotl.devicelist'";
            ask(
                    ben,
                    "set",
                    "ben@" + DOMAIN,
                    "<pubsub xmlns='http://jabber.org/protocol/pubsub'><publish " + devices
                            + "><item id='current'><list xmlns='eu.siacs.conversations.axolotl'><device id='42'/></list></item></publish></pubsub>");
            String list = ask(
                    ann,
                    "get",
                    "ben@" + DOMAIN,
                    "<pubsub xmlns='http://jabber.org/protocol/pubsub'><items " + devices + "/></pubsub>");
            assertTrue(list.contains("id='42'"), list);

            byte[] file = new byte[50_000];
            new Random(1).nextBytes(file);
            String slot = ask(
                    ann,
                    "get",
                    "upload." + DOMAIN,
                    "<request xmlns='urn:xmpp:http:upload:0' filename='a.png' size='" + file.length + "'/>");
            String path = URI.create(RawClient.attribute(slot, "url")).getRawPath();
            HttpsURLConnection put = open(path, "PUT");
            put.setRequestProperty("Authorization", slot.replaceAll("(?s).*<header[^>]*>([^<]*).*", "$1"));
            put.getOutputStream().write(file);
            assertEquals(201, put.getResponseCode());
            ann.write("<message type='chat' to='ben@" + DOMAIN
                    + "'><encrypted xmlns='eu.siacs.conversations.axolotl'><payload>" + path
                    + "</payload></encrypted></message>");
            assertArrayEquals(
                    file,
                    open(ben.await("(?<=<payload>)[^<]*(?=</payload>)"), "GET")
                            .getInputStream()
                            .readAllBytes());

            String relays = ask(ann, "get", DOMAIN, "<services xmlns='urn:xmpp:extdisco:2'/>");
            assertTrue(relays.contains("type='turn'") && relays.contains("password="), relays);
            ann.write("<message type='chat' to='ben@" + DOMAIN
                    + "'><propose xmlns='urn:xmpp:jingle-message:0' id='call'/></message>");
            ben.await("<propose ");
            ben.write("<message type='chat' to='" + ann.jid()
                    + "'><proceed xmlns='urn:xmpp:jingle-message:0' id='call'/></message>");
            ann.await("<proceed ");
            ann.write("<iq type='set' id='call' to='" + ben.jid()
                    + "'><jingle xmlns='urn:xmpp:jingle:1' action='session-initiate' sid='call'/></iq>");
            ben.await("session-initiate");
        }
    }

    @Test
    void aResetEndsTheSessionsAndTokensOfTheOldPassword() throws Exception {
        assertEquals(200, accept(token(node.command("xmpp", "invite", "add", "eve")), "old"));
        String replaced = token(node.command("xmpp", "user", "reset", "eve"));
        String token = token(node.command("xmpp", "user", "reset", "eve"));
        try (FastClient phone = FastClient.logIn(node, "eve", "old")) {
            assertEquals(404, accept(replaced, "new"));
            assertEquals(400, accept(token, ""));
            assertTrue(phone.tokenWorks());
            assertEquals(200, accept(token, "new"));
            phone.awaitStreamError();
            assertFalse(phone.tokenWorks());
        }
        assertEquals(404, accept(token, "newer"));
        for (Map.Entry<String, String> login :
                Map.of("old", "not-authorized", "new", "success").entrySet()) {
            try (FastClient client = FastClient.logIn(node, "eve", login.getKey())) {
                assertEquals(login.getValue(), client.outcome());
            }
        }

        String outdated = token(node.command("xmpp", "user", "reset", "eve"));
        node.commandWithInput("third\n", "xmpp", "user", "passwd", "eve@" + DOMAIN, "--password-file", "-");
        assertEquals(404, accept(outdated, "fourth"));
    }

    @Test
    void openLinksCountTowardTheSizeOfTheirGroup() {
        for (int i = 0; i < Group.MAX_MEMBERS; i++) {
            node.command("xmpp", "invite", "add", "pupil" + i, "--groups", "School");
        }
        String refusal = node.tryCommand("xmpp", "invite", "add", "late", "--groups", "School")
                .text();
        assertTrue(refusal.contains("has 0 members and 5000 open invitations"), refusal);
        node.command("xmpp", "invite", "add", "pupil0", "--groups", "School"); // Replaces the earlier link.
        node.command("xmpp", "invite", "revoke", "pupil1");
        node.command("xmpp", "invite", "add", "late", "--groups", "School");
    }

    @Test
    void expiredAndRevokedLinksDoNotWork() throws Exception {
        String expired = token(node.command("xmpp", "invite", "add", "fay", "--valid", "1s"));
        String revoked = token(node.command("xmpp", "invite", "add", "gus"));
        node.command("xmpp", "invite", "revoke", "gus");
        assertEquals(404, accept(revoked, PASSWORD));
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the link has expired",
                () -> !node.command("xmpp", "invite", "list").contains("fay@"));
        assertEquals(404, accept(expired, PASSWORD));
    }

    @Test
    @Tag("browser")
    void peopleChooseTheirPasswordsInTheBrowser() throws Exception {
        PageScript.need();
        node.commandWithInput(PASSWORD + "\n", "user", "add", "admin", "admin", "--password-file", "-");
        String link = node.command("xmpp", "invite", "add", "alice", "--groups", "Family")
                .replaceAll("(?s).*(https://\\S+).*", "$1");
        List<String> steps = PageScript.run(
                "invitations.mjs",
                Map.of("PASSWORD", PASSWORD, "LINK", link),
                Map.of(),
                "https://" + node.address() + ":" + node.sharedPort() + "/");
        assertEquals(List.of("accepted once", "invited in the console", "managed a group", "reset"), steps);
        try (TestClient alice = TestClient.login(node, "alice", PASSWORD, "desk");
                TestClient carol = TestClient.login(node, "carol", "new " + PASSWORD, "desk")) {
            alice.awaitSubscribedBothWays(carol.bare());
        }
    }

    private RawClient logIn(String user) throws IOException {
        RawClient client = RawClient.tls(node, "127.0.0.1");
        client.login(DOMAIN, user, PASSWORD);
        client.write("<presence/>");
        return client;
    }

    private static String ask(RawClient client, String type, String to, String payload) throws IOException {
        client.write("<iq type='" + type + "' id='ask' to='" + to + "'>" + payload + "</iq>");
        String answer = client.await("(?s)<iq [^>]*id='ask'[^>]*?(/>|>.*?</iq>)");
        assertEquals("result", RawClient.attribute(answer, "type"), answer);
        return answer;
    }

    private static String token(String output) {
        return output.replaceAll("(?s).*/invite#(\\w+).*", "$1");
    }

    /** Does what the landing page does, and returns the HTTP status. */
    private int accept(String token, String password) throws IOException {
        HttpsURLConnection request = open("/api/invite/accept", "POST");
        request.getOutputStream().write(("password=" + password + "&token=" + token).getBytes(UTF_8));
        return request.getResponseCode();
    }

    private HttpsURLConnection open(String path, String method) throws IOException {
        HttpsURLConnection connection =
                (HttpsURLConnection) URI.create("https://" + node.address() + ":" + node.sharedPort() + path)
                        .toURL()
                        .openConnection();
        connection.setSSLSocketFactory(WebApi.TLS);
        connection.setHostnameVerifier((host, session) -> true);
        connection.setReadTimeout((int) Await.TIMEOUT.toMillis());
        connection.setRequestMethod(method);
        connection.setDoOutput(!method.equals("GET"));
        return connection;
    }
}
