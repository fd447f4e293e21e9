package org.trestle.deploy.accounts;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipInputStream;
import org.jivesoftware.smack.roster.RosterEntry;
import org.jivesoftware.smack.sasl.SASLErrorException;
import org.jivesoftware.smackx.vcardtemp.VCardManager;
import org.jivesoftware.smackx.vcardtemp.packet.VCard;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.client.TestClient;

/** Runs a node with the accounts of Debian's OpenLDAP server. */
@Tag("system")
final class LdapIT {
    private static final String DOMAIN = ProcessCluster.DOMAIN;
    private static final String PASSWORD = "Grüße, (*) \\ 1";
    private static final byte[] PHOTO = {-1, -40, -1, -32, 0, 16};

    @Test
    @Timeout(300)
    void usersComeFromOpenLdap(@TempDir Path directory) throws Exception {
        Programs.need("slapd", "ldapmodify", "openssl");
        try (ProcessCluster cluster = ProcessCluster.onLoopback().withCheapJava();
                Slapd slapd = new Slapd(directory)) {
            NodeProcess node = cluster.node(1);
            node.start();
            slapd.modify(user("alice", "Alice Liddell")
                    + user("bob", "Bob Müller")
                    + user("carol", "Carol Outsider")
                    + """
                    dn: cn=Staff,%1$s
                    objectClass: groupOfNames
                    cn: Staff
                    member: uid=alice,%1$s
                    member: uid=bob,%1$s
                    """.formatted(Slapd.BASE));
            node.awaitConsole();
            node.command("xmpp", "domain", DOMAIN);
            configure(node, slapd, directory);
            try (TestClient alice = TestClient.login(node, "alice", PASSWORD, "desk");
                    TestClient bob = TestClient.login(node, "bob", PASSWORD, "desk")) {
                assertThrows(SASLErrorException.class, () -> TestClient.login(node, "carol", PASSWORD, "desk"));
                checkRosterAndVCard(node, alice, bob);

                slapd.stop();
                assertContains(
                        xmpp(node, PASSWORD, "ldap", "test", "alice@" + DOMAIN, "--password-file", "-"),
                        "fails at the step connect");
                assertThrows(SASLErrorException.class, () -> TestClient.login(node, "alice", PASSWORD, "phone"));
                assertContains(xmpp(node, "", "alarms"), "LDAP directory of " + DOMAIN);
                alice.message(bob.jid(), "during the outage");
                bob.awaitBody("during the outage");
                checkSecrecy(node, directory);

                slapd.start();
                slapd.modify("dn: uid=bob," + Slapd.BASE
                        + "\nchangetype: modify\nadd: pwdAccountLockedTime\npwdAccountLockedTime: 000001010000Z\n");
                assertContains(bob.awaitEnd(Duration.ofMinutes(2)), "policy-violation");
                assertTrue(alice.open());
            }
            checkWrongName(node, slapd);
        }
    }

    private static void configure(NodeProcess node, Slapd slapd, Path directory) throws Exception {
        List<String> set = List.of(
                "ldap",
                "set",
                DOMAIN,
                "--base",
                Slapd.BASE,
                "--bind-dn",
                Slapd.SERVICE_DN,
                "--password-file",
                "-",
                "--required-group",
                "cn=Staff," + Slapd.BASE,
                "--roster-groups",
                "(objectClass=groupOfNames)",
                "--url");
        // An editor on Windows has saved the certificate.
        Path ca = Files.writeString(
                directory.resolve("ca.pem"),
                "\ufeff" + Files.readString(slapd.certificate()).replace("\n", "\r\n"));
        for (String url : List.of(slapd.url(), slapd.tlsUrl())) {
            assertContains(
                    xmpp(node, Slapd.SERVICE_PASSWORD, with(set, url, "--ca-file", "none")),
                    "the certificate is not trusted");
            assertContains(
                    xmpp(node, Slapd.SERVICE_PASSWORD, with(set, url, "--ca-file", ca.toString())),
                    "SUCCESS",
                    "users who may log in: 2");
        }
    }

    private static void checkRosterAndVCard(NodeProcess node, TestClient alice, TestClient bob) throws Exception {
        node.command("xmpp", "ldap", "sync", DOMAIN);
        alice.awaitSubscribedBothWays(bob.bare());
        RosterEntry entry = alice.roster().getEntry(bob.bare());
        assertEquals("Bob Müller", entry.getName());
        assertEquals("Staff", entry.getGroups().get(0).getName());
        VCard vcard = VCardManager.getInstanceFor(alice.connection())
                .loadVCard(bob.bare().asEntityBareJidOrThrow());
        assertEquals("Müller", vcard.getLastName());
        assertArrayEquals(PHOTO, vcard.getAvatar());
    }

    private static void checkSecrecy(NodeProcess node, Path directory) throws Exception {
        Path bundle = directory.resolve("bundle.zip");
        StringBuilder shown = new StringBuilder(run(node, "", "trestle", "support", "bundle", bundle.toString())
                + xmpp(node, "", "ldap", "status", "--json")
                + node.logged("."));
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(bundle))) {
            while (zip.getNextEntry() != null) {
                shown.append(new String(zip.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        assertContains(shown.toString(), "--password-file (stored)");
        assertFalse(shown.toString().contains(Slapd.SERVICE_PASSWORD)
                || shown.toString().contains("Grüße"));
    }

    private static void checkWrongName(NodeProcess node, Slapd slapd) throws Exception {
        slapd.stop();
        slapd.run(
                "",
                "openssl",
                "req",
                "-x509",
                "-key",
                "server.key",
                "-days",
                "2",
                "-subj",
                "/CN=other.test",
                "-addext",
                "subjectAltName=DNS:other.test",
                "-out",
                "server.crt");
        slapd.start();
        for (String url : List.of(slapd.url(), slapd.tlsUrl())) {
            assertContains(
                    xmpp(
                            node,
                            Slapd.SERVICE_PASSWORD,
                            "ldap",
                            "set",
                            DOMAIN,
                            "--url",
                            url,
                            "--password-file",
                            "-",
                            "--ca-file",
                            slapd.certificate().toString()),
                    "FAILURE",
                    "not issued for this host name");
        }
    }

    private static String user(String name, String fullName) {
        return "dn: uid=" + name + "," + Slapd.BASE + "\nobjectClass: inetOrgPerson\nuid: " + name + "\ncn:: "
                + base64(fullName) + "\nsn:: " + base64(fullName.substring(fullName.indexOf(' ') + 1))
                + "\nuserPassword:: " + base64(PASSWORD) + "\njpegPhoto:: "
                + Base64.getEncoder().encodeToString(PHOTO) + "\n\n";
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String[] with(List<String> first, String... more) {
        return Stream.concat(first.stream(), Stream.of(more)).toArray(String[]::new);
    }

    private static String xmpp(NodeProcess node, String input, String... arguments) throws Exception {
        return run(node, input, "xmpp", arguments);
    }

    /** Runs a program of the distribution, which can read and write files, and returns its output whether or not it fails. */
    private static String run(NodeProcess node, String input, String program, String... arguments) throws Exception {
        Process process = new ProcessBuilder(with(
                        List.of(
                                Path.of(System.getProperty("trestle.distribution", "target/trestle"), "bin", program)
                                        .toString(),
                                "--node",
                                node.directory().toString()),
                        arguments))
                .redirectErrorStream(true)
                .start();
        try (OutputStream in = process.getOutputStream()) {
            in.write((input + "\n").getBytes(StandardCharsets.UTF_8));
        }
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private static void assertContains(String text, String... parts) {
        for (String part : parts) {
            assertTrue(text.contains(part), () -> part + " is missing from " + text);
        }
    }
}
