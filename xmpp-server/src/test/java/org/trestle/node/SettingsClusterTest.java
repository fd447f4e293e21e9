package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.pki.PemText;
import org.trestle.feature.ldap.TestLdapServer;
import org.trestle.feature.oidc.TestProvider;
import org.trestle.protocol.json.Json;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.Certificates;

/** Applies a file with every kind of setting to real nodes. */
@Tag("slow")
@Tag("selection")
final class SettingsClusterTest {
    private static final int PORTS_PER_NODE = 4;

    private final SettingsOperator operator = new SettingsOperator();
    private final List<Node> nodes = new ArrayList<>();
    private final List<Integer> clusterPorts = new ArrayList<>();
    private final TestLdapServer ldap = new TestLdapServer();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private TestProvider provider;
    private String everything;

    @TempDir
    Path place;

    @BeforeEach
    void writeFiles() throws Exception {
        provider = new TestProvider();
        ldap.addUser("dave");
        everything = Files.readString(Path.of("src/test/resources/settings/everything.conf"))
                .replace("LDAP_URL", ldap.url())
                .replace("OIDC_URL", provider.issuer())
                .replace(
                        "BACKUPS",
                        Files.createDirectory(place.resolve("backups")).toString());
        saveCertificate();
        operator.save(
                "rsa.key",
                "-----BEGIN PRIVATE KEY-----\n"
                        + Base64.getMimeEncoder()
                                .encodeToString(KeyPairGenerator.getInstance("RSA")
                                        .generateKeyPair()
                                        .getPrivate()
                                        .getEncoded())
                        + "\n-----END PRIVATE KEY-----\n");
        operator.files.put("logo.webp", Base64.getDecoder().decode("UklGRhoAAABXRUJQVlA4TA0AAAAvAAAAEAcQERGIiP4HAA=="));
        operator.save("ldap", TestLdapServer.SERVICE_PASSWORD);
        operator.save("oidc", TestProvider.SECRET);
        operator.save("webhook", provider.issuer() + "/" + SettingsOperator.SECRET);
    }

    private void saveCertificate() {
        Certificates.KeyAndCertificate tls = Certificates.selfSigned(
                CertificateSubject.of(List.of("example.org")), Instant.now(), new SecureRandom());
        operator.files.put("tls.key", PemText.write(tls.key()));
        operator.files.put("tls.crt", PemText.write(tls.certificate()));
    }

    @AfterEach
    void stop() {
        threads.shutdownNow();
        nodes.forEach(Node::close);
        provider.close();
        ldap.close();
    }

    private CommandDispatcher start() throws Exception {
        int base = clusterPorts.isEmpty()
                ? SshConsoleFixture.freePort()
                : clusterPorts.get(nodes.size() - 1) + PORTS_PER_NODE;
        String name = "n" + nodes.size();
        Node node = RunningNodeFixture.startNode(
                Files.createDirectory(place.resolve(name)), base, "node { name = " + name + ", address = 127.0.0.1 }");
        nodes.add(node);
        clusterPorts.add(base + 2);
        return node.commands();
    }

    private static String sourceOf(String reference) {
        if (reference.matches("(domains|published-names)\\..*")) {
            return reference.endsWith("key") ? "tls.key" : "tls.crt";
        }
        return switch (reference) {
            case "jitsi-files.meet.example.com.key" -> "rsa.key";
            case "ldap.staff.example.net.password" -> "ldap";
            case "oidc.secret" -> "oidc";
            case "space-branding.logo" -> "logo.webp";
            case "call-webhook.url" -> "webhook";
            default -> "secret";
        };
    }

    @Test
    void anExportGivesTheSameExportOnAnEmptyCluster() throws Exception {
        CommandDispatcher first = start();
        operator.run(first, "xmpp domain example.com");
        String defaults = operator.run(first, "settings export");
        assertTrue(operator.apply(first, everything, ""));
        assertFalse(operator.apply(first, everything, " --prune"));
        String export = operator.run(first, "settings export");
        assertFalse(operator.apply(first, export, " --prune"), "the cluster's own export needs no secrets");
        assertFalse(export.contains("PRIVATE KEY")
                || export.contains(TestProvider.SECRET)
                || export.contains(TestLdapServer.SERVICE_PASSWORD));
        assertTrue(export.contains("call-id = \"007\"") && export.contains("motd = \"user list\""), export);
        assertEquals(
                List.of("domain = \"example.com\"", "postgres {}", "upload-s3 {}"),
                sections(export).stream().filter(sections(defaults)::contains).toList(),
                "add new sections to everything.conf; SettingsFileTest has the last two");

        CommandDispatcher second = start();
        String empty = operator.run(second, "settings export");
        assertEquals(1, operator.attempt(second, "settings apply s.conf").exit(), "the secrets are missing");
        assertEquals(empty, operator.run(second, "settings export"));
        operator.supplySecrets(export, SettingsClusterTest::sourceOf);
        assertTrue(operator.apply(second, export, ""));
        assertEquals(export, operator.run(second, "settings export"));

        operator.save("secret", "another-secret-for-everything");
        saveCertificate();
        assertTrue(operator.apply(second, everything, ""));
        assertFalse(operator.apply(second, everything, ""));

        operator.run(second, "user del ops");
        operator.run(second, "user del robot");
        assertTrue(operator.apply(second, defaults, " --prune"));
        assertEquals(
                List.of("room-services", "resource-conflict", "components", "accounts", "rooms"),
                sections(operator.run(second, "settings export")).stream()
                        .filter(section -> !sections(defaults).contains(section))
                        .map(section -> section.split(" ")[0])
                        .toList());
    }

    @Test
    void everyKindOfSettingCanBeDeletedFromTheFile() throws Exception {
        CommandDispatcher node = start();
        operator.run(node, "user add keeper admin --password-file secret");
        operator.apply(node, everything, "");
        assertFalse(operator.apply(node, everything, " --prune-managed"));
        assertTrue(operator.apply(node, "domain = example.com", " --prune-managed"));
        assertEquals(
                List.of(
                        "operators.keeper",
                        "accounts.\"alice@example.com\"",
                        "rooms.\"team@chat.example.com\".owners: alice@example.com"),
                Json.read(operator.run(node, "settings diff s.conf --prune-managed --json"))
                        .get("remainingAccess"));
        String export = operator.run(node, "settings export");
        for (String emptied : "jitsi call-bridges components ldap oidc turn-users federation-rules reach groups spaces"
                .split(" ", -1)) {
            assertTrue(sections(export).contains(emptied + " {}"), emptied + " in " + export);
        }
    }

    @Test
    void aRepeatedCommandReportsNoChange() throws Exception {
        CommandDispatcher node = start();
        operator.save("users.csv", "bob@example.com,top-secret\n");
        String lines = """
                xmpp domain example.com
                xmpp user import users.csv
                xmpp admin add bob
                xmpp user disable bob
                xmpp callbridge add-secret cb1 --secret-file secret
                xmpp room create a@conference.example.com
                xmpp room set a@conference.example.com --name A
                xmpp room affiliate a@conference.example.com spam.example outcast
                space add Twice
                space set Twice --guests off
                xmpp certs tls.key tls.crt --force
                xmpp listen 127.0.0.1
                dns add rr a.example.com. IN A 127.0.0.1
                turn name turn.example.com
                xmpp disable
                xmpp enable
                xmpp drain other.example.com
                xmpp drain off
                node drain --force
                node drain off
                """;
        for (String line : lines.lines().toList()) {
            assertTrue(operator.run(node, line + " --json").contains("\"changed\":true"), line);
            SettingsOperator.Result again = operator.attempt(node, line + " --json");
            assertTrue(
                    again.text().contains(again.exit() == 0 ? "\"changed\":false" : "\"code\":\"conflict\""),
                    line + again);
        }
    }

    private static List<String> sections(String export) {
        return List.of(export.strip().split("\n(?=[a-z])"));
    }

    @Test
    void threeNodesApplyTheSameFileAtOnce() throws Exception {
        CommandDispatcher first = start();
        operator.run(first, "xmpp cluster initialize");
        for (int i = 0; i < 2; i++) {
            operator.save(
                    "token",
                    Json.read(operator.run(first, "xmpp cluster invite --json")).get("token") + "\r\n");
            operator.run(start(), "xmpp cluster join 127.0.0.1:" + clusterPorts.get(0) + " --token-file token");
        }
        List<Boolean> changed = new ArrayList<>();
        for (Future<Boolean> run : threads.invokeAll(nodes.stream()
                .<Callable<Boolean>>map(node -> () -> operator.apply(node.commands(), everything, " --prune"))
                .toList())) {
            changed.add(run.get());
        }

        assertEquals(1, Collections.frequency(changed, true));
        for (Node node : nodes) {
            assertTrue(operator.run(node.commands(), "space list --json").contains("\"total\":3}"));
            assertEquals(operator.run(first, "settings export"), operator.run(node.commands(), "settings export"));
        }
    }
}
