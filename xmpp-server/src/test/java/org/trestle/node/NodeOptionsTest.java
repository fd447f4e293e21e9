package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigObject;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.dns.ZoneRecordFormat;
import org.trestle.auth.attempts.AnonymousLoginLimiter;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.cert.CertificateJidField;
import org.trestle.auth.ldap.LdapClient;
import org.trestle.auth.ldap.LdapFailure;
import org.trestle.auth.ldap.LdapOption;
import org.trestle.auth.ldap.LdapSettings;
import org.trestle.bridge.BridgeConfig;
import org.trestle.operations.certificates.acme.AcmeConfig;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig;
import org.trestle.operations.xmpp.XmppConfig;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.store.blob.S3Location;
import org.trestle.store.postgres.PostgresLocation;

final class NodeOptionsTest {
    @TempDir
    Path directory;

    @Test
    void everyListenerHasAnAdvertisedPort() throws Exception {
        NodeOptions config = NodeOptions.load(Files.writeString(directory.resolve("mapped.conf"), """
                trestle {
                  listen.shared = 4443
                  node { client-port = 1, component-port = 2, cluster-port = 3, server-port = 4, shared-port = 443 }
                  turn { public-port = 5, public-tls-port = 6 }
                }
                """), null);
        assertEquals(
                new NodeConfig.Listen("0.0.0.0", 1, 2, 3, 8443, 443, 0, 4),
                config.node().advertised());
        assertEquals(443, config.node().node().webPort());
        RelayAddressPlan relay =
                new RelayAddressPlan(List.of(), List.of(), 3478, 5349, 0, 0, null, null, null, config.turn());
        assertEquals(List.of(5, 6), List.of(relay.advertisedPort(), relay.advertisedTlsPort()));
        refuses("trestle.node.shared-port = 443", "expected trestle.listen.shared as well");
    }

    @Test
    void hasDefaultsForEverything() throws ConfigurationException {
        NodeOptions config = NodeOptions.load(null, null);
        assertEquals(Path.of("/var/lib/trestle"), config.node().data());
        assertEquals(
                new NodeConfig.Listen("0.0.0.0", 5222, 5223, 5290, 8443, 0, 0, 5269),
                config.node().listen());
        assertEquals(Duration.ofSeconds(2), config.cluster().lease());
        assertEquals(NodeConfig.LogLevel.INFO, config.node().log().level());
        assertNull(config.node().domain());
        assertEquals(
                new XmppConfig.Clients(
                        false,
                        AttemptLimits.DEFAULT,
                        AnonymousLoginLimiter.Limits.DEFAULT,
                        null,
                        List.of(CertificateJidField.XMPP_ADDR),
                        true),
                config.xmpp().clients());
    }

    @Test
    void readsTheValuesInTheFile() throws Exception {
        NodeOptions config = load("""
            trestle {
              data = node1
              domain = example.com
              listen { address = 127.0.0.2, client = 6222 }
              node { name = xmpp2, cluster-port = 7000 }
              limits.stanza = 64 KiB
              components.plain-networks = ["10.0.0.0/8"]
              log.level = Debug
            }
            """);
        assertEquals(directory.resolve("node1"), config.node().data());
        assertEquals("127.0.0.2:6222", config.node().node().client().toString());
        assertEquals("127.0.0.2:7000", config.node().node().cluster().toString());
        assertEquals(65536, config.xmpp().limits().stanza());
        assertEquals("[10.0.0.0/8]", config.xmpp().plainNetworks().toString());
        assertEquals(NodeConfig.LogLevel.DEBUG, config.node().log().level());
    }

    @Test
    void refusesATemplateInPlaceOfASecret() {
        for (String option :
                List.of("keys = [\"{{ the_key_of_the_relay }}\"]", "users = [\"phone:$PHONE_PASSWORD\"]")) {
            String message = assertThrows(ConfigurationException.class, () -> load("trestle.turn." + option))
                    .getMessage();
            assertTrue(message.contains("line 1") && message.contains("not expanded"), message);
        }
    }

    @Test
    void warnsAboutAPredictableSecretThatMayBeInUse() throws Exception {
        List<String> warnings =
                load("trestle.turn { users = [\"phone:PHONE_PASSWORD=\"], keys = [\"x7=Kq9!vLm2Tz@4pWc8\"] }")
                        .source()
                        .secretWarnings();
        assertEquals(1, warnings.size());
        assertTrue(warnings.get(0).contains("line 1: trestle.turn.users has a secret that"), warnings::toString);
    }

    @Test
    void aHashedKeyOfCoturnDoesNotPreventTheStart() throws Exception {
        assertNotNull(load("trestle.turn.users = [\"a:0x" + "5f".repeat(16) + "\"]"));
    }

    @Test
    void acmeRequiresAgreementToTheTerms() throws Exception {
        AcmeConfig acme = load("trestle.acme { enabled = true, terms-agreed = true, challenge = tls-alpn-01,"
                        + " contacts = [\"a@example.com\"] }")
                .acme();
        assertEquals(AcmeConfig.ChallengeType.TLS_ALPN_01, acme.challengeType());
        assertEquals(List.of("mailto:a@example.com"), acme.contacts());
        assertEquals("acme-v02.api.letsencrypt.org", acme.directory().getHost());
        for (String wrong : List.of(
                "enabled = true",
                "names = [\"*.example.com\"]",
                "names = [\"192.0.2.1\"]",
                "contacts = [\"nobody\"]",
                "directory = \"ca.example.com\"",
                "challenge = dns-01")) {
            assertThrows(ConfigurationException.class, () -> load("trestle.acme { " + wrong + " }"), wrong);
        }
    }

    @Test
    void commandLineOverridesTheDataDirectory() throws ConfigurationException {
        assertEquals(directory, NodeOptions.load(null, directory).node().data());
    }

    @Test
    void errorsNameFileLineAndExpectedValue() {
        refuses(
                "trestle {\n  listen.client = 70000\n}",
                ", line 2: trestle.listen.client = 70000, expected a port, 1 to 65535");
        refuses(
                "trestle.log.level = loud",
                "line 1: trestle.log.level = \"loud\", expected error, warn, info, debug or trace");
        refuses("trestle.cluster.peers = [a, b, c]", "expected trestle.cluster.secret-file as well");
        refuses("trestle.cluster.secret-file = secret", "expected trestle.cluster.peers as well");
        for (String peers :
                List.of("a", "[\"a, b\"]", "[a, \"A:5290\"]", "[\"0.0.0.0\"]", "[\"https://a:1\"]", "[\"\"]")) {
            refuses(
                    "trestle.cluster { secret-file = secret, peers = " + peers + " }",
                    "different host names or addresses");
        }
        refuses(
                "trestle.cluster.lease = 2",
                "trestle.cluster.lease = 2, expected a time with its unit, 5 ms to 300000 ms, such as 500 ms or 2 s");
        refuses(
                "trestle.cluster.election = 40 ms",
                "trestle.cluster.election = \"40 ms\", expected at least three times trestle.cluster.heartbeat");
        refuses(
                "trestle.tls.key = k.pem",
                "expected trestle.tls.certificate as well: a key and a certificate must be set together");
        refuses(
                "trestle.components.plain-networks = [\"10.0.0.0/64\"]",
                "expected a list of networks, such as [\"127.0.0.0/8\", \"10.1.0.0/16\"]");
    }

    /** Clients use the canonical form of the domain. Any other form in the file would be a domain without users. */
    @Test
    void canonicalizesTheDomain() throws Exception {
        for (String written : List.of("Example.COM", "\"example.com \"", "example.com.", "\uff45xample.com")) {
            assertEquals(
                    "example.com", load("trestle.domain = " + written).node().domain());
        }
        assertEquals(
                "b\u00fccher.example",
                load("trestle.domain = xn--bcher-kva.example").node().domain());
        for (String written : List.of(
                "\"https://example.com\"",
                "\"https://example.com/chat\"",
                "\u201cexample.com\u201d",
                "\"<example.com>\"",
                "\"admin@example.com\"",
                "\"xmpp:example.com\"",
                "\"example.com:5222\"")) {
            refuses(
                    "trestle.domain = " + written,
                    ", expected a domain, such as example.com; did you mean example.com?");
        }
        refuses("trestle.domain = 192.0.2.1", "expected a domain, such as example.com: this is an IP address");
        refuses("trestle.domain = \"exa mple.com\"", "expected a domain, such as example.com: it has the character");
        refuses("trestle.domain = stra\u00dfe.example", "type the domain in ASCII, as its registrar shows it (xn--");
    }

    @Test
    void everyListenerAcceptsThePortZero() throws Exception {
        NodeOptions config = load("""
                trestle {
                  listen { client = 0, component = 0, cluster = 0, server = 0, web = 0, ssh = 0, shared = 0, http = 0 }
                  turn { port = 0, tls-port = 0 }
                  edge { tunnel = 0, https = 0, client = 0, http = 0, server = 0 }
                  connector { component-port = 0, client-port = 0, monitoring.port = 0 }
                }
                """);
        Map<String, Integer> chosen = config.source().chosenPorts().byOption();
        assertEquals(
                18, chosen.values().stream().filter(port -> port > 0).distinct().count());
        assertEquals(chosen.get("trestle.listen.shared"), config.node().node().webPort());
        assertEquals(chosen.get("trestle.turn.tls-port"), config.turn().tlsPort());
        refuses(
                "trestle { listen.cluster = 0, cluster { peers = [a, b], secret-file = secret } }",
                "trestle.listen.cluster = 0, expected a fixed port");
    }

    @Test
    void sharedPortMustBeUnique() throws Exception {
        assertEquals(443, load("trestle.listen.shared = 443").node().listen().shared());
        assertEquals(0, load("trestle.turn.tls-port = null").node().listen().shared());
        refuses(
                "trestle { listen.shared = 443, turn.tls-port = 443 }",
                "trestle.listen.shared = 443, expected null, or a port that no other option in this file" + " uses");
        refuses(
                "trestle.listen.shared = 5222",
                "trestle.listen.shared = 5222, expected null, or a port that no other option");
        refuses("trestle.listen.shared = yes", "expected a port, 1 to 65535, or null");
    }

    @Test
    void readsTheRelay() throws Exception {
        TurnConfig turn = load("""
            trestle.turn {
              proxies = ["192.0.2.0/24"]
              listen = ["127.0.0.1"]
              tls-port = null
              icmp = off
              name = turn1.example.com
              relay-ports = "30000 - 30999"
              peers { allow = ["10.0.0.0/8"], loopback = true }
              quotas.bytes-per-user = 1 MiB
              users = ["bench:se:cret"]
              keys = ["the first long key", "the second long key"]
            }
            """).turn();
        assertEquals(3478, turn.port());
        assertEquals(0, turn.tlsPort());
        assertFalse(turn.icmp());
        assertEquals("turn1.example.com", turn.name());
        assertEquals(new TurnConfig.PortRange(30000, 30999), turn.relayPorts());
        assertEquals("[192.0.2.0/24]", turn.proxies().toString());
        assertEquals("10.0.0.0/8", turn.allow().get(0).network().toString());
        assertEquals(1 << 20, turn.quotas().bytesPerUser());
        assertEquals("se:cret", turn.users().get(0).password());
        assertEquals(2, turn.keys().get(1).epoch());
    }

    @Test
    void relayErrorsOmitSecrets() {
        refuses(
                "trestle.turn.relay-ports = \"29999-24000\"",
                "trestle.turn.relay-ports = \"29999-24000\", expected a range of ports from 1024 to 65535, the lower"
                        + " one first");
        refuses("trestle.turn.relay-ports = all", "expected a range of ports");
        refuses(
                "trestle.turn.public-address = \"203.0.113.256\"",
                "trestle.turn.public-address = \"203.0.113.256\", expected the address of a single host");
        refuses("trestle.turn.public-address = 0.0.0.0", "expected the address of a single host");
        refuses("trestle.turn.public-address = \"224.0.0.1\"", "expected the address of a single host");
        refuses(
                "trestle.turn.name = \"*.example.com\"",
                "expected the name of this host, such as turn1.example.com, or null; this is a wildcard");
        refuses(
                "trestle.turn.name = 192.0.2.7",
                "or null; this is an IP address, and certificates are issued for names");
        assertEquals(
                directory + ": this is a directory; name a file in it",
                assertThrows(ConfigurationException.class, () -> NodeOptions.load(directory, null))
                        .getMessage());
        refuses("trestle.turn.port = 3478.5", "trestle.turn.port = 3478.5, expected a port, 1 to 65535");
        refuses("trestle.turn.public-port = 0", "trestle.turn.public-port = 0, expected a port, 1 to 65535, or null");
        refuses("trestle.turn.realm = conference.example.com", "expected 1 to 12 printable octets");
        refuses("trestle.turn.realm = \"ñññññññ\"", "expected 1 to 12 printable octets");
        refuses("trestle.turn.realm = \"a\\u001bb\"", "expected 1 to 12 printable octets");
        refuses("trestle.turn.users = [\"a:secret\", \"a:other\"]", "trestle.turn.users (not shown), expected a list");
        refuses("trestle.turn.users = [\"" + "a".repeat(509) + ":secret\"]", "names of at most 508 octets");
        String key = "a key of a program";
        refuses("trestle.turn.keys = [\"" + key + "\", \"" + key + "\"]", "each once");
        String nine = String.join(
                ",", IntStream.range(0, 9).mapToObj(i -> "\"" + key + i + "\"").toList());
        refuses("trestle.turn.keys = [" + nine + "]", "expected a list of at most 8 keys");
        refuses("trestle.turn.keys = [short]", "line 1: trestle.turn.keys (not shown), expected a list of at most 8");
        refuses("trestle.turn.users = [secret]", "line 1: trestle.turn.users (not shown), expected a list of users");
    }

    @Test
    void suggestsSimilarOptions() {
        refuses(
                "trestle {\n\n  listen.clients = 1\n}",
                ", line 3: there is no option trestle.listen.clients; did you mean client?");
        refuses("trestel.data = x", "there is no option trestel; did you mean trestle?");
        refuses(
                "trestle.log.colour = red",
                "there is no option trestle.log.colour; the options in this section are: format, level");
        refuses("trestle.listen = 5222", "trestle.listen = 5222, expected a section: trestle.listen { … }");
    }

    /** An option that no code reads would accept any value. */
    @Test
    @Tag("slow")
    @Tag("selection")
    void everyOptionOfTheReferenceIsRead() throws Exception {
        Config reference = ConfigFactory.parseResources(NodeOptions.class.getClassLoader(), "reference.conf");
        List<String> options = new ArrayList<>();
        leaves(reference.getObject("trestle"), "trestle", options);
        assertTrue(options.size() > 70, options.toString());
        for (String option : options) {
            refuses(option + " = [[no, value]]", option);
        }
    }

    private static void leaves(ConfigObject section, String path, List<String> found) {
        section.forEach((name, value) -> {
            if (value instanceof ConfigObject inner) {
                leaves(inner, path + "." + name, found);
            } else {
                found.add(path + "." + name);
            }
        });
    }

    @Test
    void reportsLocationOfSyntaxErrors() {
        refuses("trestle {\n data = \n}}", "node.conf, line 3: ");
        ConfigurationException missing = assertThrows(
                ConfigurationException.class, () -> NodeOptions.load(directory.resolve("missing.conf"), null));
        assertEquals(directory.resolve("missing.conf") + ": there is no such file", missing.getMessage());
    }

    @Test
    void durationsRequireAUnit() {
        String expected = ", expected a time with its unit";
        refuses("trestle.turn.drain = \"300\"", "line 1: trestle.turn.drain = \"300\"" + expected);
        refuses("trestle.turn.drain = \" 5 \"", expected);
    }

    @Test
    void reportsEncodingProblems() throws Exception {
        Path file = directory.resolve("node.conf");
        Charset windows = Charset.forName("windows-1252");
        Files.write(file, "# für Müller\ntrestle.log.level = debug\r\n".getBytes(windows));
        assertEquals(
                NodeConfig.LogLevel.DEBUG,
                NodeOptions.load(file, null).node().log().level());
        Files.write(file, "\ntrestle.turn.users = [\"anna:Grüße\"]\n".getBytes(windows));
        refuses(file, file + ", line 2: trestle.turn.users contains a character in another encoding, expected UTF-8: ");
        Files.write(file, "\uFEFFtrestle.log.level = debug\r\n".getBytes(StandardCharsets.UTF_8));
        assertEquals(
                NodeConfig.LogLevel.DEBUG,
                NodeOptions.load(file, null).node().log().level());
        refuses(
                "trestle.node.name = \u201cxmpp1\u201d",
                "line 1: trestle.node.name is enclosed in typographic quotation marks (\u201c), expected \"");
        refuses("trestle { listen.client = 19200\n", "line 2: this line or an earlier one cannot be read");
        refuses("trestle.turn.users = [\"anna:x\" = secret]", "line 1: ");
    }

    @Test
    void syntaxErrorsOmitSecrets() throws Exception {
        for (String text :
                List.of("[\"a:b\" \"secret\" = 1]", "[a:\"secret\"]", "[a:se`secret]", "{secret secret}", "\"secret")) {
            Files.writeString(directory.resolve("node.conf"), "trestle.turn.users = " + text);
            String message = String.valueOf(assertThrows(
                            ConfigurationException.class, () -> NodeOptions.load(directory.resolve("node.conf"), null))
                    .getMessage());
            assertFalse(message.contains("secret"), message);
        }
    }

    @Test
    void credentialsOfAWebhookAreNeverShown() throws Exception {
        String option = "trestle.alarms.webhook.url";
        assertEquals(
                "\"https://…@chat.example.com/…\"",
                load(option + " = \"https://pager:plum@chat.example.com?token=tree\"")
                        .source()
                        .given()
                        .get(option));
        refuses(
                option + " = \"https://pager:pl#um@chat.example.com\"",
                option + " = \"https://…@chat.example.com\", expected");
    }

    private void refuses(Path file, String expected) {
        String message = String.valueOf(assertThrows(ConfigurationException.class, () -> NodeOptions.load(file, null))
                .getMessage());
        assertTrue(message.startsWith(expected), message);
    }

    private void refuses(String text, String expected) {
        String message = String.valueOf(
                assertThrows(ConfigurationException.class, () -> load(text)).getMessage());
        if (!message.contains(expected)) {
            assertEquals(expected, message);
        }
    }

    @Test
    void internationalizedHostNamesAreConvertedWhereverTheyAreEntered() throws Exception {
        String ascii = "xn--bcher-kva.test";
        NodeOptions config = load("""
            trestle {
              node { address = "bücher.test", public-name = "Bücher.test" }
              turn.name = "bücher.test"
              acme { directory = "https://bücher.test/dir", contacts = ["ops@bücher.test"], names = ["bücher.test"] }
              alarms.mail { server = "bücher.test", from = "a@bücher.test", to = ["b@bücher.test"] }
              alarms.webhook.url = "https://user:word@bücher.test/hook"
              bridge { domain = "cb1.bücher.test", nodes = ["bücher.test"] }
            }""");
        NotificationConfig alarms = NotificationConfig.read(config.source());
        for (Object part : List.of(
                config.node().node(),
                config.turn(),
                config.acme(),
                alarms.mail(),
                alarms.webhook(),
                BridgeConfig.read(config.source()).nodes(),
                S3Location.of("https://bücher.test/bucket", null, false, "").url(),
                PostgresLocation.of("postgresql://bücher.test:5432,bücher.test/db", "user", "")
                        .url(),
                CertificateSubject.parse(List.of("CN:bücher.test", "subjectAltName:*.bücher.test")),
                ZoneRecordFormat.of("_xmpp-client._tcp.bücher.test. IN SRV 0 0 5222 bücher.test."))) {
            assertTrue(part.toString().contains(ascii) && !part.toString().contains("ücher"), part::toString);
        }
        assertTrue(assertThrows(
                        IllegalArgumentException.class, () -> S3Location.of("https://faß.test/bucket", null, false, ""))
                .getMessage()
                .contains("xn--"));
        LdapSettings ldap = new LdapSettings("example.com", Map.of(LdapOption.URL, "ldaps://faß.test"));
        assertTrue(assertThrows(LdapFailure.class, () -> new LdapClient(ldap, Instant::now))
                .getMessage()
                .contains("xn--"));
        assertThrows(PkiException.class, () -> CertificateSubject.parse(List.of("CN:faß.test")));
    }

    private NodeOptions load(String text) throws ConfigurationException, IOException {
        Path file = directory.resolve("node.conf");
        Files.writeString(file, text);
        return NodeOptions.load(file, null);
    }
}
