package org.trestle.feature.ldap;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.trestle.admin.alarm.Alarm;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.ldap.LdapClient;
import org.trestle.auth.ldap.LdapLoginStep;
import org.trestle.auth.ldap.LdapSession;
import org.trestle.cluster.api.Change;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.server.Wire;

/** Tests logins against an LDAP directory, and the command that explains them. */
final class LdapLoginTest extends LdapFixture {
    @Test
    void theDirectoryChecksPasswordsAndLocalAccountsKeepTheirs() throws Exception {
        accounts()
                .add("admin@trestle.test", "local password", true)
                .toCompletableFuture()
                .get(90, TimeUnit.SECONDS);
        ldap.addUser("alice");
        ldap.addUser("admin");
        configure("");
        assertFalse(connect()
                .send(OPEN)
                .until("<mechanisms.*</stream:features>")
                .group()
                .contains("SCRAM"));
        connect().send(OPEN.replace(" to=", " from='admin@trestle.test' to=")).until("SCRAM-SHA-512");
        for (String name : List.of("*", "al*", "alice)(uid=*", "\\61lice", "nobody")) {
            assertEquals("not-authorized", logIn(name, "secret"), name);
        }
        assertEquals("not-authorized", logIn("alice", "wrong"));
        assertEquals("malformed-request", logIn("alice", ""));
        assertFalse(accounts().exists("alice@trestle.test"));
        assertEquals("success", logIn("Alice", "secret"));
        assertContains(
                assertThrows(
                                ExecutionException.class,
                                () -> accounts()
                                        .passwd("alice@trestle.test", "x")
                                        .toCompletableFuture()
                                        .get(90, TimeUnit.SECONDS))
                        .toString(),
                "change it there");

        assertEquals("not-authorized", logIn("admin", "secret"));
        assertEquals("success", logIn("admin", "local password"));
        assertContains(sync(""), "WARNING: these users have local accounts", "admin");
        sync("--adopt");
        assertEquals("not-authorized", logIn("admin", "local password"));
        assertEquals("success", logIn("admin", "secret"));
        assertTrue(accounts().isAdmin("admin@trestle.test"));

        String token = token("alice");
        command("", "del trestle.test");
        assertEquals("not-authorized", logIn("alice", "secret"));
        assertEquals("not-authorized", logInWithToken("alice", token));
        accounts().passwd("alice@trestle.test", "own").toCompletableFuture().get(90, TimeUnit.SECONDS);
        assertEquals("success", logIn("alice", "own"));
    }

    @Test
    void nobodyCanRegisterANameInADomainWithADirectory() throws Exception {
        cluster.node(0)
                .tables
                .commit(Change.of()
                        .put("settings", "registration", new byte[] {1})
                        .build())
                .toCompletableFuture()
                .get(90, TimeUnit.SECONDS);
        ldap.addUser("alice");
        configure("");
        String response = connect()
                .send(
                        OPEN
                                + "<iq type='set' id='r'><query xmlns='jabber:iq:register'><username>ceo</username><password>pw</password></query></iq>")
                .until("<iq [^>]*>")
                .group();
        assertContains(response, "type='error'");
        assertFalse(accounts().exists("ceo@trestle.test"));
    }

    @Test
    void anEmptyPasswordIsNeverSentToTheDirectory() throws Exception {
        ldap.addUser("alice");
        LdapSession.Login login = new LdapClient(ldap.settings("trestle.test"), Instant::now)
                .call(LdapLoginStep.Trace.NONE, session -> session.logIn("alice", "", LdapLoginStep.Trace.NONE));
        assertEquals(LoginRefusal.WRONG_PASSWORD, login.refusal());
    }

    @Test
    void usesTheAttributesOfActiveDirectory() throws Exception {
        String staff = "nestedMemberOf: " + TestLdapServer.dn("staff");
        ldap.add("staff", "objectClass: group");
        addAdUser("Alice", 1, staff, "userAccountControl: 66048", "accountExpires: 9223372036854775807");
        addAdUser("disabled", 2, staff, "userAccountControl: 514");
        addAdUser("expired", 3, staff, "userAccountControl: 512", "accountExpires: 116444736000000000");
        addAdUser("outsider", 4, "userAccountControl: 512", "accountExpires: 0");
        addAdUser("printer", 5, staff, "objectClass: computer");
        configure("--type ad --required-group " + TestLdapServer.dn("staff"));
        assertContains(sync(""), "users who may log in: 1;");
        for (String name : List.of("disabled", "expired", "outsider")) {
            assertEquals("account-disabled", logIn(name, "secret"), name);
            assertEquals("not-authorized", logIn(name, "wrong"), name);
        }
        assertEquals("not-authorized", logIn("printer", "secret"));
        assertContains(
                command("secret", "test disabled@trestle.test"), "userAccountControl", "fails at the step enabled");
        assertContains(command("secret", "test outsider@trestle.test"), "not a member of", "fails at the step group");

        String token = token("alice");
        ldap.set("Alice", "displayName", "Alice A.");
        configure("--login-attribute userPrincipalName");
        sync("");
        assertEquals("success", logInWithToken("alice", token));
        ldap.set("Alice", "pwdLastSet", "2");
        sync("");
        assertEquals("not-authorized", logInWithToken("alice", token));
        assertEquals("success", logIn("alice", "secret"));
    }

    private void addAdUser(String name, int guid, String... attributes) {
        ldap.add(
                name,
                Stream.concat(
                                Stream.of(
                                        "objectClass: user",
                                        "sAMAccountName: " + name,
                                        "userPrincipalName: " + name + "@trestle.test",
                                        "userPassword: secret",
                                        "pwdLastSet: 1",
                                        "objectGUID:: "
                                                + Base64.getEncoder().encodeToString(new byte[] {-1, 0, (byte) guid})),
                                Stream.of(attributes))
                        .toArray(String[]::new));
    }

    @Test
    void anOutageEndsNoSessionsAndRaisesAnAlarm() throws Exception {
        ldap.addUser("alice");
        configure("");
        Wire alice = session("alice");
        String token = token("alice");
        ldap.unavailable = true;
        assertEquals("temporary-auth-failure", logIn("alice", "secret"));
        assertContains(sync(""), "FAILURE", "unavailable");
        assertContains(command("secret", "test alice@trestle.test"), "fails at the step service-bind");
        assertEquals(
                List.of(LdapService.LDAP_UNAVAILABLE),
                service().now().stream().map(Alarm::type).toList());
        assertEquals(
                Set.of(HealthCheckCategory.LOGINS),
                capability().findings().get(0).stops());
        assertConnected(alice);
        assertEquals("success", logInWithToken("alice", token));
        ldap.unavailable = false;
        sync("");
        assertEquals(List.of(), service().now());
    }

    @Test
    void failsOverToTheNextServer() throws Exception {
        try (TestLdapServer failed = new TestLdapServer()) {
            failed.unavailable = true;
            ldap.addUser("alice");
            configure("");
            assertContains(
                    command(
                            TestLdapServer.SERVICE_PASSWORD,
                            "set trestle.test --url " + failed.url() + "," + ldap.url()),
                    "SUCCESS");
            assertContains(command("secret", "test alice@trestle.test"), "FAILED  " + failed.url(), "SUCCESS");
            assertEquals("success", logIn("alice", "secret"));
            assertContains(command("", "status"), "Problems", failed.url() + ": ");
        }
    }

    @Test
    void invalidSettingsAreRefusedWithTheirCause() throws Exception {
        ldap.addUser("alice");
        configure("");
        Map.of(
                        "--url ldap://user:" + TestLdapServer.SERVICE_PASSWORD + "@localhost",
                        "without a user",
                        "--url ldap://ldap.invalid --force",
                        "only for ldap:// on a loopback",
                        "--base example.com",
                        "--base is not a distinguished name",
                        "--base ou=gone," + TestLdapServer.BASE,
                        "no such object",
                        "--user-filter (uid=a",
                        "--user-filter is not an LDAP filter",
                        "--type ad",
                        "no user who may log in",
                        "--required-group " + TestLdapServer.dn("gone"),
                        "does not exist",
                        "--bind-dn " + TestLdapServer.dn("alice"),
                        "invalid credentials",
                        "--ca-file ca.pem",
                        "ca.pem",
                        "--tls on",
                        "StartTLS failed")
                .forEach((options, cause) -> assertContains(
                        assertDoesNotThrow(() -> command("other", "set trestle.test " + options)), "FAILURE", cause));
        assertEquals("success", logIn("alice", "secret"));
    }

    @Test
    void theAlarmEndsWhenTheSettingsAreCorrected() throws Exception {
        ldap.addUser("alice");
        configure("");
        ldap.unavailable = true;
        assertEquals("temporary-auth-failure", logIn("alice", "secret"));
        assertEquals(1, service().now().size());
        ldap.unavailable = false;
        configure("--user-filter (uid=*)");
        assertEquals(List.of(), service().now());
    }
}
