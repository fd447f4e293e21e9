package org.trestle.deploy.accounts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;

/** A node honors the account status and the password policies of Active Directory (Samba) and of OpenLDAP. */
@Timeout(300)
@Tag("system")
final class DirectoryPoliciesIT {
    private static final String DOMAIN = ProcessCluster.DOMAIN;
    private static final String PASSWORD = "Password-1";
    private static final String EVERYONE =
            "--member-dn=CN=S-1-5-11,CN=ForeignSecurityPrincipals," + SambaDomainController.BASE;

    /** The members of this group may read the status of all users. Hardened domains keep it empty. */
    private static final String READERS = "Pre-Windows 2000 Compatible Access";

    private final List<FastClient> clients = new ArrayList<>();
    private ProcessCluster cluster;
    private NodeProcess node;

    @BeforeEach
    void startNode() throws IOException {
        cluster = ProcessCluster.onLoopback().withCheapJava();
        node = cluster.node(1);
        node.configure("trestle.clients.plain-on-loopback = true");
        node.start();
    }

    @AfterEach
    void stop() throws IOException {
        for (FastClient client : clients) {
            client.close();
        }
        cluster.close();
    }

    @Test
    void activeDirectory(@TempDir Path directory) throws Exception {
        Programs.need("samba", "samba-tool", "openssl");
        try (SambaDomainController samba = new SambaDomainController(directory)) {
            samba.tool("user", "create", "alice", PASSWORD);
            samba.tool("user", "create", "bob", PASSWORD);
            samba.tool("user", "create", "erin", PASSWORD, "--must-change-at-next-login");
            connect(
                    SambaDomainController.SERVICE_PASSWORD,
                    "--type",
                    "ad",
                    "--url",
                    SambaDomainController.URL,
                    "--ca-file",
                    samba.certificate().toString(),
                    "--base",
                    SambaDomainController.BASE,
                    "--bind-dn",
                    SambaDomainController.SERVICE_DN);
            assertEquals("credentials-expired", logIn("erin").outcome());
            assertEquals(List.of(), problems());

            FastClient alice = logIn("alice");
            assertLifetime(Duration.ofHours(1), alice);
            samba.tool("user", "setpassword", "alice", "--newpassword=Password-2");
            assertLoggedOut(alice);
            FastClient withOldPassword = logIn("alice");
            assertEquals("success", withOldPassword.outcome(), "the directory still accepts the previous password");
            assertEquals(Duration.ZERO, withOldPassword.tokenLifetime());

            FastClient bob = logIn("bob");
            samba.tool("group", "removemembers", READERS, EVERYONE);
            assertLoggedOut(bob);
            assertAlarm("userAccountControl");
            FastClient unverified = logIn("bob");
            samba.tool("user", "disable", "bob");
            assertEquals("account-disabled", logIn("bob").outcome());
            samba.tool("group", "addmembers", READERS, EVERYONE);
            sync();
            unverified.awaitStreamError();
            assertEquals(List.of(), problems());
        }
    }

    @Test
    void openLdap(@TempDir Path directory) throws Exception {
        Programs.need("slapd", "ldapmodify", "openssl");
        try (Slapd slapd = new Slapd(directory)) {
            slapd.modify("dn: " + Slapd.DEFAULT_POLICY_DN
                    + "\nobjectClass: organizationalRole\nobjectClass: pwdPolicy\ncn: default\n"
                    + "pwdAttribute: userPassword\npwdMustChange: TRUE\npwdMaxAge: 8640000\n\n"
                    + "dn: cn=service," + Slapd.BASE
                    + "\nobjectClass: organizationalRole\nobjectClass: pwdPolicy\ncn: service\npwdAttribute: userPassword\n\n"
                    + replace(Slapd.SERVICE_DN, "pwdPolicySubentry", "cn=service," + Slapd.BASE)
                    + user("alice") + user("bob") + user("carol") + user(Slapd.HIDDEN_STATUS_USER));
            connect(
                    Slapd.SERVICE_PASSWORD,
                    "--url",
                    slapd.url(),
                    "--ca-file",
                    slapd.certificate().toString(),
                    "--base",
                    Slapd.BASE,
                    "--bind-dn",
                    Slapd.SERVICE_DN);
            assertAlarm("pwdAccountLockedTime");
            assertEquals(1, problems().size());
            assertLifetime(Duration.ofMinutes(15), logIn(Slapd.HIDDEN_STATUS_USER));

            FastClient alice = logIn("alice");
            FastClient bob = logIn("bob");
            FastClient carol = logIn("carol");
            assertLifetime(Duration.ofDays(7), alice);
            slapd.modify(replace(dn("alice"), "pwdReset", "TRUE")
                    + replace(dn("bob"), "pwdEndTime", "20200101000000Z")
                    + replace(dn("carol"), "sn", "Married"));
            assertLoggedOut(alice);
            assertEquals("credentials-expired", logIn("alice").outcome());
            assertLoggedOut(bob);
            assertTrue(carol.tokenWorks());

            slapd.modify(replace(Slapd.DEFAULT_POLICY_DN, "pwdMaxAge", "1")
                    + replace(Slapd.DEFAULT_POLICY_DN, "pwdGraceAuthNLimit", "1"));
            assertLoggedOut(carol);
            FastClient grace = logIn("carol");
            assertEquals("success", grace.outcome());
            assertEquals(Duration.ZERO, grace.tokenLifetime());
            assertEquals("credentials-expired", logIn("carol").outcome());
        }
    }

    private void connect(String password, String... options) {
        node.awaitConsole();
        node.command("xmpp", "domain", DOMAIN);
        List<String> words = new ArrayList<>(List.of("xmpp", "ldap", "set", DOMAIN, "--password-file", "-"));
        words.addAll(List.of(options));
        node.commandWithInput(password + "\n", words.toArray(String[]::new));
        sync();
    }

    /** The command fails while the directory has a problem, so its result is not checked. */
    private void sync() {
        assertNotNull(node.tryCommand("xmpp", "ldap", "sync", DOMAIN));
    }

    private List<String> problems() {
        return Objects.requireNonNull(node.tryCommand("xmpp", "ldap", "status"))
                .text()
                .lines()
                .filter(line -> line.contains("cannot read"))
                .toList();
    }

    private FastClient logIn(String user) throws IOException {
        FastClient client = FastClient.logIn(node, user, PASSWORD);
        clients.add(client);
        return client;
    }

    private void assertLoggedOut(FastClient client) throws Exception {
        sync();
        client.awaitStreamError();
        assertFalse(client.tokenWorks());
    }

    private void assertAlarm(String attribute) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "an alarm names " + attribute,
                () -> Objects.requireNonNull(node.tryCommand("xmpp", "alarms"))
                        .text()
                        .contains("cannot read " + attribute));
    }

    private static void assertLifetime(Duration limit, FastClient client) throws Exception {
        Duration lifetime = client.tokenLifetime();
        assertTrue(
                lifetime.compareTo(limit) <= 0 && lifetime.compareTo(limit.minusMinutes(5)) > 0,
                lifetime + " " + client.outcome());
        assertTrue(client.tokenWorks());
    }

    private static String dn(String name) {
        return "uid=" + name + "," + Slapd.BASE;
    }

    private static String user(String name) {
        return "dn: " + dn(name) + "\nobjectClass: inetOrgPerson\nuid: " + name + "\ncn: " + name + "\nsn: " + name
                + "\nuserPassword: " + PASSWORD + "\n\n";
    }

    private static String replace(String dn, String attribute, String value) {
        return "dn: " + dn + "\nchangetype: modify\nreplace: " + attribute + "\n" + attribute + ": " + value + "\n\n";
    }
}
