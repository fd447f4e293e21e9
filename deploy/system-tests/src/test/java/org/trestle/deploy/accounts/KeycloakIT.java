package org.trestle.deploy.accounts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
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

    private static void assertContains(String text, String part) {
        assertTrue(text.contains(part), () -> part + " is missing from " + text);
    }
}
