package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.auth.accounts.AccountImportExport;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.attempts.AnonymousLoginLimiter;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.cert.ClientCertificates;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.sasl.AccountSaslMechanisms;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.ScramKey;
import org.trestle.base.crypto.Hmac;
import org.trestle.feature.support.BoshWire;
import org.trestle.feature.support.WebWire;

/** Replays the logins of Conversations and Monal, with SASL2, Bind 2 and FAST, against two complete servers. */
@Tag("slow")
final class Sasl2Test extends WebServers {
    private static final String OPEN = "<stream:stream from='alice@trestle.test' to='trestle.test' version='1.0'"
            + " xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>";
    private static final String AGENT =
            "<user-agent id='d4565fa7-4d72-4749-b3d3-740edbf87770'><software>Conversations</software><device>Pixel</device></user-agent>";
    private static final String BIND =
            "<bind xmlns='urn:xmpp:bind:0'><tag>Conversations</tag><enable xmlns='urn:xmpp:carbons:2'/><enable xmlns='urn:xmpp:sm:3' resume='true'/></bind>";
    private static final String REQUEST_TOKEN = "<request-token xmlns='urn:xmpp:fast:0' mechanism='HT-SHA-256-NONE'/>";
    private static final String SUCCESS = "<success xmlns='urn:xmpp:sasl:2'>.*?</success>";
    private static final String FEATURES = "<stream:features.*?</stream:features>";

    private final KeyDerivation derivation = new ReusingKeyDerivation();
    private final List<Wire> wires = new ArrayList<>();

    @Override
    public SaslMechanisms mechanisms() {
        TestCluster.Node node = cluster.node(servers.size());
        ReplicatedAccountStore accounts = (ReplicatedAccountStore) node.accounts;
        return new AccountSaslMechanisms(
                new AccountSaslMechanisms.Keys(
                        accounts, derivation, new ClusterKey(node.tables, new SecureRandom()), accounts.tokens()),
                ClientCertificates.NONE,
                new LoginRateLimiter(AttemptLimits.DEFAULT, System::nanoTime),
                new SecureRandom(),
                new AccountSaslMechanisms.Anonymous(
                        domain -> false,
                        new AnonymousLoginLimiter(AnonymousLoginLimiter.Limits.DEFAULT, System::nanoTime)),
                true);
    }

    @BeforeEach
    void addAccounts() throws Exception {
        for (String name : List.of("alice", "bob")) {
            cluster.node(0)
                    .accounts
                    .add(name + "@trestle.test", "secret", false)
                    .toCompletableFuture()
                    .get(90, TimeUnit.SECONDS);
        }
    }

    @AfterEach
    void closeClients() throws IOException {
        for (Wire wire : wires) {
            wire.close();
        }
        derivation.close();
    }

    @Test
    void isOfferedWithItsInlineFeatures() throws Exception {
        try (Wire client = new Wire(clients(0))) {
            assertContains(
                    client.send(OPEN).until(FEATURES).group(),
                    "<authentication xmlns='urn:xmpp:sasl:2'><mechanism>SCRAM-SHA-512",
                    "<sm xmlns='urn:xmpp:sm:3'/>",
                    "var='urn:xmpp:carbons:2'",
                    "var='urn:xmpp:csi:0'",
                    "var='urn:xmpp:sm:3'",
                    "HT-SHA-256-NONE",
                    "<max-bytes>16384</max-bytes><idle-seconds>3600</idle-seconds>");
        }
    }

    @Test
    void conversationsLogsInAndResumesWithItsTokenOnAnotherNode() throws Exception {
        Wire phone = connect(0);
        String success = scram(phone, AGENT + BIND + REQUEST_TOKEN);
        String jid = find(success, "<authorization-identifier>(alice@trestle.test/Conversations/[0-9a-f]+)<");
        String features = phone.until(FEATURES).group();
        assertContains(features, "<csi ", "<max-bytes>262144</max-bytes>");
        assertFalse(features.contains("xmpp-bind") || features.contains("urn:xmpp:sm:3"), features);

        client(1, "alice").send(chat("bob@trestle.test/desk", "from the desk"));
        phone.until("<sent xmlns='urn:xmpp:carbons:2'.*from the desk");
        phone.abort();
        client(1, "bob").send(chat(jid, "while away"));

        String id = find(success, "<enabled [^>]*id='([^']+)'");
        Wire again = connect(1)
                .send(token(success, AGENT + "<resume xmlns='urn:xmpp:sm:3' h='1' previd='" + id + "'/>" + BIND));
        String resumed = again.until(SUCCESS).group();
        assertContains(resumed, "<resumed ", jid, "<additional-data>");
        assertFalse(resumed.contains("<bound"), resumed);
        String following = again.until("^.*while away").group();
        assertFalse(following.contains("stream:features") || following.contains("from the desk"), following);
        assertEquals(
                "Conversations on Pixel",
                cluster.node(0)
                        .accounts
                        .tokens()
                        .list("alice@trestle.test")
                        .get(0)
                        .description());
    }

    /** Monal sends its first stanzas without waiting for the result, and starts in the background as an inactive client. */
    @Test
    void monalBindsAfterAFailedResumptionAndReplacesItsEarlierSession() throws Exception {
        Wire earlier = connect(0);
        String jid = find(scram(earlier, AGENT + BIND), "identifier>([^<]+)<");
        Wire phone = connect(1)
                .send(plain(AGENT + "<resume xmlns='urn:xmpp:sm:3' h='0' previd='gone'/>"
                                + BIND.replace("</bind>", "<inactive xmlns='urn:xmpp:csi:0'/></bind>"))
                        + "<iq type='get' id='early'><ping xmlns='urn:xmpp:ping'/></iq><r xmlns='urn:xmpp:sm:3'/>");
        assertContains(
                phone.until(SUCCESS).group(),
                "<failed xmlns='urn:xmpp:sm:3'><item-not-found",
                "<bound ",
                "<enabled ",
                jid);
        phone.until("<a xmlns='urn:xmpp:sm:3' h='1'/>");
        earlier.until("<conflict");
        client(0, "bob")
                .send("<message type='chat' to='" + jid
                        + "'><composing xmlns='http://jabber.org/protocol/chatstates'/></message>" + chat(jid, "text"));
        assertFalse(phone.until("^.*<body>text").group().contains("composing"));
    }

    @Test
    void bindingReportsTheEndOfTheArchiveInsteadOfSendingOfflineMessages() throws Exception {
        Wire bob = client(0, "bob");
        bob.send("<enable xmlns='urn:xmpp:sm:3'/>" + chat("alice@trestle.test", "offline")
                        + "<r xmlns='urn:xmpp:sm:3'/>")
                .until("<a [^>]*h='1'");
        cluster.settle();
        Wire phone = connect(1);
        assertContains(scram(phone, AGENT + BIND), "<metadata xmlns='urn:xmpp:mam:2'>", "<end id=");
        phone.send("<presence/>").until("<presence");
        cluster.settle();
        bob.send(chat("alice@trestle.test", "online"));
        assertFalse(phone.until("^.*<body>online").group().contains("offline"));
    }

    @Test
    void stanzasThatArriveDuringTheBindingAreCounted() throws Exception {
        Wire bob = client(0, "bob");
        String jid = find(scram(connect(0), AGENT + BIND), "identifier>([^<]+)<");
        Wire phone = connect(0).send(token(scram(connect(0), AGENT + REQUEST_TOKEN), AGENT + BIND));
        for (int i = 0; i < 300; i++) {
            bob.send("<message type='headline' to='" + jid + "'><body>" + i + "</body></message>");
        }
        phone.until(SUCCESS);
        bob.send(chat(jid, "last"));
        int received = phone.until("^.*<body>last").group().split("<message", -1).length - 1;
        phone.send("<a xmlns='urn:xmpp:sm:3' h='" + received + "'/><r xmlns='urn:xmpp:sm:3'/>")
                .until("<a xmlns='urn:xmpp:sm:3' h='0'/>");
    }

    @Test
    void aRevokedTokenFailsAndThePasswordWorksOnTheSameStream() throws Exception {
        String success = scram(connect(0), AGENT + REQUEST_TOKEN);
        cluster.node(0)
                .accounts
                .passwd("alice@trestle.test", "secret")
                .toCompletableFuture()
                .get(90, TimeUnit.SECONDS);
        Wire phone = connect(1);
        phone.send(token(success, AGENT + BIND))
                .until(
                        "<failure xmlns='urn:xmpp:sasl:2'><not-authorized xmlns='urn:ietf:params:xml:ns:xmpp-sasl'/><text");
        assertEquals(List.of(), cluster.node(1).directory.bindings("alice@trestle.test"));
        assertContains(scram(phone, AGENT), "<authorization-identifier>alice@trestle.test<");
        phone.until("xmpp-bind.*</stream:features>");
        phone.send(
                        "<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>own</resource></bind></iq>")
                .until("alice@trestle.test/own");
    }

    @Test
    void monalAddsTheKeysThatAnImportedAccountLacks() throws Exception {
        Accounts accounts = cluster.node(0).accounts;
        AccountImportExport transfer = accounts.transfer();
        List<ScramKey> sha1 = transfer.keys("alice@trestle.test").subList(0, 1);
        accounts.del("alice@trestle.test")
                .thenCompose(done ->
                        transfer.create(List.of(new AccountImportExport.Entry("alice@trestle.test", null, sha1))))
                .toCompletableFuture()
                .get(90, TimeUnit.SECONDS);
        String upgrade = "<upgrade xmlns='urn:xmpp:sasl:upgrade:0'>UPGR-SCRAM-SHA-256</upgrade>";
        String next = "<next xmlns='urn:xmpp:sasl:2' task='UPGR-SCRAM-SHA-256'/>";
        String hash = "<task-data xmlns='urn:xmpp:sasl:2'><hash xmlns='urn:xmpp:scram-upgrade:0'>%s</hash></task-data>";
        String earlier = scram(connect(0), AGENT + REQUEST_TOKEN);
        connect(0).send(token(earlier, AGENT + upgrade)).until(SUCCESS);

        Wire phone = connect(0);
        assertContains(scram(phone, upgrade), "<additional-data>", "<task>UPGR-SCRAM-SHA-256</task>");
        phone.send(next + hash.formatted("c2hvcnQ=")).until("<malformed-request");
        scram(phone, upgrade + AGENT + BIND);
        byte[] salt = Base64.getDecoder()
                .decode(phone.send(next)
                        .until("iterations='4096'>([^<]+)</salt>")
                        .group(1));
        byte[] salted = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                .generateSecret(new PBEKeySpec("secret".toCharArray(), salt, 4096, 256))
                .getEncoded();
        assertContains(
                phone.send(hash.formatted(Base64.getEncoder().encodeToString(salted)))
                        .until(SUCCESS)
                        .group(),
                "<bound ");
        assertTrue(KeyDerivation.matchesNow(transfer.keys("alice@trestle.test").get(1), "secret"));
        connect(1).send(token(earlier, AGENT)).until(SUCCESS);
    }

    @Test
    void invalidRequestsAreRefused() throws Exception {
        Wire wire = connect(0);
        wire.send(authenticate("HT-SHA-256-NONE", "x", "")).until("<invalid-mechanism.*user-agent");
        wire.send(plain("").replace("<initial-response>", "<initial-response>!"))
                .until("<incorrect-encoding");
        wire.send("<authenticate xmlns='urn:xmpp:sasl:2' mechanism='PLAIN'/>")
                .until("<challenge xmlns='urn:xmpp:sasl:2'></challenge>");
        wire.send("<abort xmlns='urn:xmpp:sasl:2'/>").until("<aborted");
        wire.send(authenticate("SCRAM-SHA-1", "n,,n=alice,r=nonce", "") + Wire.auth("bob"))
                .until("<stream:error><policy-violation");
        String unusableTag = connect(0)
                .send(plain(AGENT + BIND.replace("Conversations", "x".repeat(2_000))))
                .until(SUCCESS)
                .group();
        find(unusableTag, "identifier>(alice@trestle.test/[0-9a-f]+)<");
    }

    @Test
    void worksOverWebSocketAndBosh() throws Exception {
        String success;
        try (WebWire web = new WebWire(port(0))) {
            web.send(WebWire.OPEN).until("<stream:features.*urn:xmpp:sasl:2.*");
            success =
                    web.send(plain(AGENT + BIND + REQUEST_TOKEN)).until(SUCCESS).group();
            web.until("<stream:features xmlns='jabber:client' xmlns:stream=.*");
        }
        BoshWire bosh = new BoshWire(port(1));
        bosh.until(bosh.open("wait='60' hold='1'"), "urn:xmpp:sasl:2");
        String id = find(success, "<enabled [^>]*id='([^']+)'");
        assertContains(
                bosh.until(
                        bosh.send(token(success, AGENT + "<resume xmlns='urn:xmpp:sm:3' h='0' previd='" + id + "'/>")),
                        "</success>"),
                "<resumed ");
        bosh.until(
                bosh.send("<iq xmlns='jabber:client' type='get' id='p1'><ping xmlns='urn:xmpp:ping'/></iq>"),
                "id='p1'");
        BoshWire fresh = new BoshWire(port(0));
        fresh.open("wait='60' hold='1'");
        assertContains(fresh.until(fresh.send(token(success, AGENT + BIND)), "</stream:features>"), "<bound ");
    }

    @Test
    void anAdministratorsTokenCannotSetAPasswordThatOpensTheConsole() throws Exception {
        StoredAdministrators.grantRole(cluster.node(0).tables, "alice@trestle.test")
                .toCompletableFuture()
                .get(90, TimeUnit.SECONDS);
        Wire byToken = connect(0).send(token(scram(connect(0), AGENT + REQUEST_TOKEN), AGENT + BIND));
        byToken.until(SUCCESS);
        String change =
                "<iq type='set' id='q'><query xmlns='jabber:iq:register'><username>alice</username><password>a new password</password></query></iq>";
        String edit =
                "<iq type='set' id='q' to='trestle.test'><command xmlns='http://jabber.org/protocol/commands' node='http://jabber.org/protocol/admin#edit-admin'/></iq>";
        String answer = "<iq[^>]* id='q'[^>]*?(/>|>.*?</iq>)";
        for (String request : List.of(
                change, edit, "<iq type='set' id='q'><query xmlns='jabber:iq:register'><remove/></query></iq>")) {
            assertContains(byToken.send(request).until(answer).group(), "<forbidden");
        }
        Wire byPassword = client(0, "alice");
        assertContains(byPassword.send(edit).until(answer).group(), "type='result'");
        assertContains(byPassword.send(change).until(answer).group(), "type='result'");
    }

    private Wire connect(int server) throws IOException {
        Wire wire = new Wire(clients(server));
        wires.add(wire);
        wire.send(OPEN).until(FEATURES);
        return wire;
    }

    private Wire client(int server, String account) throws IOException {
        Wire wire = Wire.client(clients(server), account, "desk");
        wires.add(wire);
        return wire;
    }

    /** Logs in as Alice with SCRAM-SHA-1, and returns the success or continue element. */
    private static String scram(Wire wire, String inline) throws Exception {
        String first = "n=alice,r=nonce";
        String encoded = wire.send(authenticate("SCRAM-SHA-1", "n,," + first, inline))
                .until("<challenge [^>]*>([^<]+)</challenge>")
                .group(1);
        String challenge = new String(Base64.getDecoder().decode(encoded), StandardCharsets.UTF_8);
        byte[] salted = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA1")
                .generateSecret(new PBEKeySpec(
                        "secret".toCharArray(),
                        Base64.getDecoder().decode(find(challenge, ",s=([^,]+)")),
                        Integer.parseInt(find(challenge, ",i=(\\d+)")),
                        160))
                .getEncoded();
        String last = "c=biws,r=" + find(challenge, "^r=([^,]+)");
        byte[] clientKey = Hmac.of("HmacSHA1", salted, bytes("Client Key"));
        byte[] proof = Hmac.of(
                "HmacSHA1",
                MessageDigest.getInstance("SHA-1").digest(clientKey),
                bytes(first + "," + challenge + "," + last));
        for (int i = 0; i < proof.length; i++) {
            proof[i] ^= clientKey[i];
        }
        return wire.send("<response xmlns='urn:xmpp:sasl:2'>"
                        + base64(last + ",p=" + Base64.getEncoder().encodeToString(proof)) + "</response>")
                .until("<(success|continue) .*?</\\1>")
                .group();
    }

    private static String plain(String inline) {
        return authenticate("PLAIN", "\0alice\0secret", inline);
    }

    /** Returns a request that authenticates with the token in an earlier success element. */
    private static String token(String success, String inline) {
        byte[] proof = Hmac.of("HmacSHA256", bytes(find(success, " token='([^']+)'")), bytes("Initiator"));
        return authenticate(
                "HT-SHA-256-NONE",
                "alice\0" + new String(proof, StandardCharsets.ISO_8859_1),
                inline + "<fast xmlns='urn:xmpp:fast:0'/>");
    }

    private static String authenticate(String mechanism, String initial, String inline) {
        return "<authenticate xmlns='urn:xmpp:sasl:2' mechanism='" + mechanism + "'><initial-response>"
                + base64(initial) + "</initial-response>" + inline + "</authenticate>";
    }

    private static String chat(String to, String body) {
        return "<message type='chat' to='" + to + "'><body>" + body + "</body></message>";
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(bytes(text));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static String find(String text, String pattern) {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        assertTrue(matcher.find(), () -> pattern + " is missing from " + text);
        return matcher.group(1);
    }

    private static void assertContains(String text, String... parts) {
        for (String part : parts) {
            assertTrue(text.contains(part), () -> part + " is missing from " + text);
        }
    }
}
