package org.trestle.deploy.accounts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipInputStream;
import org.jivesoftware.smack.sasl.SASLErrorException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.client.PageScript;
import org.trestle.deploy.support.client.TestClient;

/** Runs two nodes with Debian's Glewlwyd as the OpenID provider. The browser's steps are in {@code src/test/javascript/sso.mjs}. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(600)
@Tag("system")
final class SingleSignOnIT {
    private static final String BOB = "bob@" + ProcessCluster.DOMAIN;
    private static final String LOCAL_PASSWORD = "the local administrator's password";

    private Path directory;
    private ProcessCluster cluster;
    private Glewlwyd provider;
    private NodeProcess first;
    private NodeProcess second;

    @BeforeAll
    void start(@TempDir Path files) throws Exception {
        Programs.need("glewlwyd", "sqlite3", "openssl", "curl");
        directory = files;
        cluster = ProcessCluster.onLoopback().withCheapJava();
        first = cluster.node(1);
        second = cluster.node(2);
        first.start();
        second.configure("trestle.clients.plain-on-loopback = true"); // FastClient has no TLS.
        second.start();
        provider = new Glewlwyd(directory);
        provider.register(origin(first) + "/sso/callback");
        provider.addUser("alice", "admins");
        provider.addUser("bob", "staff");
        provider.addUser("carol", "staff");
        first.awaitConsole();
        second.awaitConsole();
        first.command("xmpp", "domain", ProcessCluster.DOMAIN);
        first.command("xmpp", "cluster", "initialize");
        cluster.join(second, first);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "both nodes serve",
                () -> cluster.status(first).contains("2 of 2 up") && second.listens());

        assertContains(set(Glewlwyd.SECRET, provider.certificate().toString()), "needs a local administrator");
        first.commandWithInput(LOCAL_PASSWORD + "\n", "user", "add", "local", "admin", "--password-file", "-");
        assertContains(set(Glewlwyd.SECRET, "none"), "--ca-file names its CA");
        assertContains(set("wrong", provider.certificate().toString()), "the client secret is not verified");
        String stored = set(Glewlwyd.SECRET, provider.certificate().toString());
        assertContains(stored, "SUCCESS", origin(first) + "/sso/callback");
        assertFalse(stored.contains("not verified"), stored);
    }

    @AfterAll
    void stop() throws IOException {
        if (provider != null) {
            provider.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    @Order(1)
    void devicePasswordsWorkOnAllNodesUntilTheyOrThePersonAreRevoked() throws Exception {
        assertEquals(origin(first) + "/devices", signIn("bob"));
        String phone = api("bob", "sso/passwords", "{\"name\":\"Phone\"}");
        String laptop = field(api("bob", "sso/passwords", "{\"name\":\"Laptop\"}"), "password");
        String password = field(phone, "password");
        assertContains(provider.curl("bob", origin(first) + "/api/login"), "log in as an administrator");
        assertContains(
                provider.curl("bob", origin(first) + "/api/login", "-u", BOB + ":" + password),
                "valid only for XMPP clients");

        try (TestClient byScram = TestClient.login(second, "bob", password, "scram", "SCRAM-SHA-1");
                FastClient byFast = FastClient.logIn(second, "bob", password);
                TestClient other = TestClient.login(first, "bob", laptop, "laptop", "PLAIN")) {
            assertTrue(byFast.tokenWorks());
            assertContains(
                    api("bob", "sso/passwords/revoke", "{\"id\":\"" + field(phone, "id") + "\"}"), "\"success\":true");
            assertContains(byScram.awaitEnd(Await.TIMEOUT), "policy-violation");
            byFast.awaitStreamError();
            assertFalse(byFast.tokenWorks());
            assertThrows(SASLErrorException.class, () -> TestClient.login(second, "bob", password, "again"));

            assertContains(first.command("xmpp", "oidc", "sync"), "confirmed: 1");
            other.message(other.jid(), "still here");
            other.awaitBody("still here");
            provider.setGroup("bob", "alumni");
            assertContains(second.command("xmpp", "oidc", "sync"), "suspended: 1");
            assertContains(other.awaitEnd(Await.TIMEOUT), "policy-violation");
        }
        provider.setGroup("bob", "staff");
        assertContains(first.command("xmpp", "oidc", "sync", BOB), "confirmed: 1");
        try (TestClient restored = TestClient.login(second, "bob", laptop, "laptop")) {
            provider.deleteUser("bob");
            assertContains(first.command("xmpp", "oidc", "sync"), "suspended: 1");
            assertContains(restored.awaitEnd(Await.TIMEOUT), "policy-violation");
        }
        provider.addUser("bob", "staff");
        assertContains(signIn("bob"), "problem=taken");
    }

    @Test
    @Order(2)
    void anExistingAccountIsLinkedOnlyByTheOperator() throws Exception {
        String carol = "carol@" + ProcessCluster.DOMAIN;
        first.commandWithInput("former password\n", "xmpp", "user", "add", carol, "--password-file", "-");
        assertContains(signIn("carol"), "problem=taken");
        Matcher subject = Pattern.compile("the subject \\W*(\\w+)")
                .matcher(second.awaitLogged("existing account carol", Await.TIMEOUT));
        assertTrue(subject.find());
        first.command("xmpp", "oidc", "link", carol, subject.group(1));
        assertEquals(origin(first) + "/devices", signIn("carol"));
        assertEquals(carol, field(provider.curl("carol", origin(first) + "/api/sso/session"), "user"));
    }

    @Test
    @Order(3)
    @Tag("browser")
    void aPersonUsesAllPagesInABrowser() throws Exception {
        PageScript.need();
        assertEquals(
                List.of("join page", "issued", "revoked", "spaces", "console", "signed out", "failure"),
                PageScript.run("sso.mjs", Map.of("PASSWORD", Glewlwyd.PASSWORD), Map.of(), origin(first)));
    }

    @Test
    @Order(4)
    void anOutageLeavesDevicesAndTheLocalAdministratorWorking() throws Exception {
        signIn("alice");
        String password = field(api("alice", "sso/passwords", "{\"name\":\"Desk\"}"), "password");
        assertEquals("admin", field(provider.curl("alice", origin(first) + "/api/login"), "role"));
        assertContains(first.command("xmpp", "oidc", "status", "--json"), "\"available\":true", "\"problems\":[]");

        provider.stop();
        assertContains(run("", "xmpp", "doctor"), "single sign-on fails", "does not accept connections");
        assertContains(run("", "xmpp", "alarms"), "the OpenID provider cannot be used");
        assertContains(provider.follow("nobody", origin(first) + "/sso/start"), "problem=provider");
        TestClient.login(second, "alice", password, "desk").close();
        assertEquals(
                "admin",
                field(api("local", "login", "{\"user\":\"local\",\"password\":\"" + LOCAL_PASSWORD + "\"}"), "role"));

        Path bundle = directory.resolve("bundle.zip");
        StringBuilder shown = new StringBuilder(run("", "trestle", "support", "bundle", bundle.toString())
                + first.command("xmpp", "oidc", "status")
                + first.logged(".")
                + second.logged("."));
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(bundle))) {
            while (zip.getNextEntry() != null) {
                shown.append(new String(zip.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        assertContains(shown.toString(), "--secret-file (stored)");
        assertFalse(
                shown.toString().contains(Glewlwyd.SECRET) || shown.toString().contains(password));
    }

    /** Starts on the first node, and returns to the second under the same name, as behind a load balancer. Returns the last URL. */
    private String signIn(String name) throws Exception {
        String next = visitProvider(name, provider.follow(name, origin(first) + "/sso/start"));
        if (next.startsWith(provider.issuer())) { // The person has logged out in another browser.
            provider.logIn(name);
            return visitProvider(name, next);
        }
        return next;
    }

    private String visitProvider(String name, String request) throws Exception {
        String callback = provider.follow(name, request + "&g_continue");
        assertContains(callback, origin(first) + "/sso/callback?");
        return provider.follow(name, callback, "--connect-to", "::" + second.address() + ":" + second.sharedPort());
    }

    private String api(String name, String path, String json) throws Exception {
        return provider.curl(name, origin(first) + "/api/" + path, "-H", "X-Trestle: 1", "--json", json);
    }

    private String set(String secret, String authority) throws Exception {
        return run(
                secret,
                "xmpp",
                "oidc",
                "set",
                "--issuer",
                provider.issuer(),
                "--client-id",
                Glewlwyd.CLIENT,
                "--secret-file",
                "-",
                "--ca-file",
                authority,
                "--user-role",
                "staff",
                "--admin-role",
                "admins");
    }

    /** Runs a program of the distribution, which can read and write files, and returns its output whether or not it fails. */
    private String run(String input, String program, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("trestle.distribution", "target/trestle"), "bin", program)
                        .toString(),
                "--node",
                first.directory().toString()));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (OutputStream in = process.getOutputStream()) {
            in.write((input + "\n").getBytes(StandardCharsets.UTF_8));
        }
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private static String origin(NodeProcess node) {
        return "https://" + node.address() + ":" + node.sharedPort();
    }

    private static String field(String json, String name) {
        Matcher value = Pattern.compile("\"" + name + "\":\"([^\"]*)\"").matcher(json);
        assertTrue(value.find(), json);
        return value.group(1);
    }

    private static void assertContains(String text, String... parts) {
        for (String part : parts) {
            assertTrue(text.contains(part), () -> part + " is missing from " + text);
        }
    }
}
