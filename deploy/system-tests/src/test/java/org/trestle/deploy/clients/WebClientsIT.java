package org.trestle.deploy.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.client.Browser;
import org.trestle.deploy.support.client.LocalPages;
import org.trestle.deploy.support.client.TestClient;

/**
 * Tests browser clients over WebSocket and BOSH; the steps are in {@code src/test/javascript/clients.mjs}. As in most
 * deployments, the pages have a different origin than the node.
 */
@Timeout(300)
@Tag("browser")
final class WebClientsIT {
    private static final Path SCRIPTS =
            Path.of("system-tests/src/test/javascript").toAbsolutePath();
    private static final String PASSWORD = "alice's password";

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private static ProcessCluster cluster;
    private static NodeProcess node;
    private static LocalPages pages;
    private static Browser browser;

    @BeforeAll
    static void start() throws Exception {
        Programs.need("chromium", "chromedriver");
        for (String client : new String[] {"@xmpp/client", "strophe.js", "converse.js"}) {
            assumeTrue(
                    Files.isDirectory(SCRIPTS.resolve("node_modules").resolve(client)),
                    "skipped: " + client + " is not installed (npm ci in deploy/system-tests/src/test/javascript)");
        }
        cluster = ProcessCluster.onLoopback().withCheapJava();
        node = cluster.node(1);
        node.start();
        pages = new LocalPages(SCRIPTS);
        browser = Browser.startOrSkip(node.directory());
        node.awaitConsole();
        node.command("xmpp", "domain", ProcessCluster.DOMAIN);
        for (String user : new String[] {"alice", "bob", "carol", "dave"}) {
            node.commandWithInput(
                    PASSWORD + "\n", "xmpp", "user", "add", user + "@" + ProcessCluster.DOMAIN, "--password-file", "-");
        }
    }

    @AfterAll
    static void stop() throws Exception {
        if (browser != null) {
            browser.close();
        }
        if (pages != null) {
            pages.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    private static String callPage(String method, String... arguments) throws IOException {
        return browser.call(
                "const args = [...arguments], done = args.pop(), method = args.shift();"
                        + "testClient[method](...args).then(done, (error) => done(`FAILED ${error}`));",
                join(method, arguments));
    }

    private static String[] join(String first, String... others) {
        String[] all = new String[others.length + 1];
        all[0] = first;
        System.arraycopy(others, 0, all, 1, others.length);
        return all;
    }

    /**
     * Leaves the page and waits until the node has noticed, which is when the metrics request is its only pending
     * request.
     */
    private static void leaveThePage() throws IOException {
        browser.open("about:blank");
        URI metrics = URI.create("http://" + node.address() + ":" + node.sharedPort() + "/metrics");
        HttpRequest request = HttpRequest.newBuilder(metrics).build();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the node has noticed that the page was closed",
                () -> HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofLines())
                        .join()
                        .body()
                        .anyMatch("web_unanswered 1.0"::equals));
    }

    /** The page is reloaded during the conversation, and messages sent meanwhile must not be lost. */
    @ParameterizedTest
    @CsvSource({
        "@xmpp/client, wss, xmpp-websocket",
        "strophe.js, wss, xmpp-websocket",
        "strophe.js, https, http-bind",
        "converse.js, wss, xmpp-websocket",
        "converse.js, https, http-bind"
    })
    void logInTalkAndResume(String client, String scheme, String path) throws Exception {
        String service = scheme + "://" + node.address() + ":" + node.sharedPort() + "/" + path;

        try (TestClient bob = TestClient.login(node, "bob", PASSWORD, "desk")) {
            browser.open(pages.address("clients.html"));
            String login = callPage("logIn", client, service, "alice", PASSWORD);
            // With Bind 2, the requested resource is only the prefix of the one that the server assigns.
            assertTrue(login.matches("new alice@" + ProcessCluster.DOMAIN + "/page(/[0-9a-f]+)?"), login);
            String alice = login.substring("new ".length());
            assertEquals("sent", callPage("send", bob.jid(), "<b>Grüße</b>"));
            bob.awaitBody("<b>Grüße</b>");
            bob.message(alice, "and to you");
            assertEquals("received", callPage("awaitMessage", "and to you"));

            leaveThePage();
            bob.message(alice, "while you were away");
            browser.open(pages.address("clients.html"));
            assertEquals("resumed " + alice, callPage("logIn", client, service, "alice", PASSWORD));
            assertEquals("received", callPage("awaitMessage", "while you were away"));
            assertEquals("sent", callPage("send", bob.jid(), "I am back"));
            bob.awaitBody("I am back");
            assertEquals("logged out", callPage("logOut"));
        }
    }

    /** Each origin has its own storage, so Converse is a different device on each. */
    private static void logInWithConverse(LocalPages device, String user) throws IOException {
        browser.open(device.address("clients.html"));
        String service = "wss://" + node.address() + ":" + node.sharedPort() + "/xmpp-websocket";
        assertTrue(callPage("logIn", "converse.js", service, user, PASSWORD).startsWith("new "));
        assertEquals("ready", callPage("awaitEncryption"));
    }

    @Test
    void converseUploadsEncryptsAndShowsTheHistoryOnASecondDevice() throws Exception {
        String carol = "carol@" + ProcessCluster.DOMAIN;
        String dave = "dave@" + ProcessCluster.DOMAIN;
        try (LocalPages davesLaptop = new LocalPages(SCRIPTS);
                LocalPages carolsLaptop = new LocalPages(SCRIPTS);
                LocalPages carolsPhone = new LocalPages(SCRIPTS);
                TestClient withoutKeys = TestClient.login(node, "dave", PASSWORD, "desk")) {
            logInWithConverse(davesLaptop, "dave");
            assertEquals("logged out", callPage("logOut"));

            logInWithConverse(carolsLaptop, "carol");
            assertEquals("sent", callPage("send", dave, "for the history"));
            String link = callPage("upload", dave, "Grüße.txt", "the content of the file");
            assertTrue(link.startsWith("https://"), link);
            withoutKeys.awaitBody(link);
            assertEquals("sent", callPage("sendEncrypted", dave, "a secret"));
            withoutKeys.awaitBody("This is an OMEMO encrypted message which your client doesn’t seem to support."
                    + " Find more information on https://conversations.im/omemo");
            assertEquals("logged out", callPage("logOut"));

            logInWithConverse(carolsPhone, "carol");
            assertEquals("archived plain", callPage("awaitInChat", dave, "for the history"));
            assertEquals("archived plain", callPage("awaitInChat", dave, link));
            assertEquals("the content of the file", callPage("download", link));
            assertEquals("logged out", callPage("logOut"));

            logInWithConverse(davesLaptop, "dave");
            assertEquals("archived encrypted", callPage("awaitInChat", carol, "a secret"));
            assertEquals("logged out", callPage("logOut"));
        }
    }
}
