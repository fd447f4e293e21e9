package org.trestle.deploy.accounts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jivesoftware.smack.sasl.SASLErrorException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.client.TestClient;

/** Follows the manual's recipe for Keycloak, whose certificate the node trusts through {@code trestle.outbound.bundle}. */
@Timeout(900)
@Tag("system")
final class KeycloakIT {
    private static final List<String> PEOPLE = List.of("alice", "bob", "carol");
    private static final String PASSWORD_FIELD = "type=\"password\"";

    @Test
    void peopleSignInSurviveAFaultOfTheProviderAndLoseAccessWhenTheyLeave(@TempDir Path directory) throws Exception {
        Programs.need("openssl", "curl", "tar");
        try (Keycloak keycloak = new Keycloak(directory);
                ProcessCluster cluster = ProcessCluster.onLoopback().withCheapJava()) {
            NodeProcess node = cluster.node(1);
            String origin = "https://" + node.address() + ":" + node.sharedPort();
            keycloak.createRealm(origin + "/sso/callback", PEOPLE);
            keycloak.setRole("alice", "chat-admins", true);
            node.configure("trestle.outbound.bundle = \"" + keycloak.certificate() + "\"");
            node.start();
            node.awaitConsole();
            node.command("xmpp", "domain", ProcessCluster.DOMAIN);
            Await.untilTrue(Await.TIMEOUT, () -> "the node serves", node::listens);
            node.commandWithInput("the local password\n", "user", "add", "admin", "admin", "--password-file", "-");
            node.commandWithInput(
                    Keycloak.SECRET + "\n",
                    "xmpp",
                    "oidc",
                    "set",
                    "--issuer",
                    keycloak.issuer(),
                    "--client-id",
                    Keycloak.CLIENT,
                    "--secret-file",
                    "-",
                    "--user-role",
                    "chat",
                    "--admin-role",
                    "chat-admins");

            assertContains(keycloak.signIn("alice", origin + "/sso/start"), "problem=role");
            node.awaitLogged(
                    "realm_access.roles.* would find it; claims that arrived.*preferred_username", Await.TIMEOUT);
            node.command("xmpp", "oidc", "set", "--roles-claim", "realm_access.roles");
            Matcher trial = Pattern.compile("/sso/start\\?\\S+").matcher(node.command("xmpp", "oidc", "test"));
            assertTrue(trial.find());
            assertContains(
                    keycloak.signIn("alice", origin + trial.group()),
                    "Account: alice@" + ProcessCluster.DOMAIN + " (would be created)\nRole: admin\nRefresh token: yes");

            Map<String, String> passwords = new HashMap<>();
            for (String name : PEOPLE) {
                assertTrue(keycloak.signIn(name, origin + "/sso/start").endsWith(origin + "/devices"), name);
                passwords.put(
                        name,
                        Keycloak.field(
                                keycloak.curl(
                                        name,
                                        origin + "/api/sso/passwords",
                                        "-H",
                                        "X-Trestle: 1",
                                        "--json",
                                        "{\"name\":\"Phone\"}"),
                                "password"));
            }
            assertEquals("admin", Keycloak.field(keycloak.curl("alice", origin + "/api/login"), "role"));

            aLogoutRequiresANewLogin(keycloak, origin, directory.resolve("alice.cookies"));

            keycloak.setHmacKeyEnabled(false);
            assertContains(
                    assertThrows(AssertionError.class, () -> node.command("xmpp", "oidc", "sync"))
                            .getMessage(),
                    "not suspended: 3");
            TestClient.login(node, "bob", passwords.get("bob"), "during").close();
            keycloak.setHmacKeyEnabled(true);
            assertContains(node.command("xmpp", "oidc", "sync"), "confirmed: 3");

            keycloak.setEnabled("bob", false);
            assertContains(node.command("xmpp", "oidc", "sync"), "confirmed: 2, suspended: 1");
            keycloak.setRole("carol", "chat", false);
            assertContains(node.command("xmpp", "oidc", "sync"), "confirmed: 1, suspended: 2");
            for (String name : List.of("bob", "carol")) {
                assertThrows(
                        SASLErrorException.class, () -> TestClient.login(node, name, passwords.get(name), "after"));
            }
        }
    }

    private static void aLogoutRequiresANewLogin(Keycloak keycloak, String origin, Path cookies) throws Exception {
        String start = origin + "/sso/start";
        String devices = origin + "/devices";
        keycloak.startSession("alice");
        assertTrue(open(keycloak, start).endsWith(devices), "without a logout, the provider's session suffices");
        // Tokens state their times in whole seconds, so the first login must be recognizably older than the logout.
        Instant distinct = Instant.now().plusSeconds(3);
        Await.untilTrue(
                Await.TIMEOUT, () -> "the clock advances", () -> Instant.now().isAfter(distinct));
        keycloak.curl("alice", origin + "/api/logout", "-H", "X-Trestle: 1", "-X", "POST");
        assertContains(open(keycloak, start), PASSWORD_FIELD);

        String request = keycloak.curl("alice", start, "-w", "%{redirect_url}");
        assertContains(open(keycloak, request.replace("prompt=login", "x=y")), "problem=login");

        // Another host name of the cluster does not get the cookie that marks the logout.
        Files.write(
                cookies,
                Files.readAllLines(cookies).stream()
                        .filter(line -> !line.contains("trestle"))
                        .toList());
        String form = open(keycloak, start);
        assertContains(form, PASSWORD_FIELD);
        assertFalse(keycloak.curl("alice", origin + "/api/sso/session").contains("alice"));

        assertTrue(keycloak.submitLogin("alice", form).endsWith(devices));
        assertEquals("admin", Keycloak.field(keycloak.curl("alice", origin + "/api/login"), "role"));
        assertTrue(open(keycloak, start).endsWith(devices), "one new login is enough");
    }

    /** Returns the page at which Alice's browser arrives, followed by its URL. */
    private static String open(Keycloak keycloak, String url) throws Exception {
        return keycloak.curl("alice", url, "-L", "-w", "%{url_effective}");
    }

    private static void assertContains(String text, String part) {
        assertTrue(text.contains(part), () -> part + " is missing from " + text);
    }
}
