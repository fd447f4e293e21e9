package org.trestle.deploy.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jivesoftware.smack.XMPPException.XMPPErrorException;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.StanzaError;
import org.jivesoftware.smack.roster.RosterEntry;
import org.jivesoftware.smackx.muc.Affiliate;
import org.jivesoftware.smackx.muc.MultiUserChat;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.jivesoftware.smackx.vcardtemp.VCardManager;
import org.jivesoftware.smackx.vcardtemp.packet.VCard;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.keys.HmacKey;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;
import org.trestle.cluster.api.Cluster;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.client.AccountReader;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.TestComponent;
import org.trestle.deploy.support.client.WebApi;
import org.trestle.protocol.json.Json;
import tools.jackson.core.JsonParser;

/** Data directories and backups that a released version wrote open completely in this version. */
@Timeout(400)
@Tag("system")
final class ReleasedDataIT {
    /** The first port of the cluster that wrote the data. Its members look for each other there. */
    private static final int BASE = 21000;

    /** Shortly before the invitations in the data of feature levels 6 to 13 expire. */
    private static final Instant INVITATION_EXPIRY = Instant.parse("2027-01-27T00:00:00Z");

    private static final String LAST_RELEASE = "35189b70";
    private static final Path SURFACE =
            Path.of("../xmpp-server/src/test/resources/released/surface-" + LAST_RELEASE + ".txt");

    @TempDir
    Path directory;

    private final List<NodeProcess> nodes = new ArrayList<>();

    @AfterEach
    void stop() throws Exception {
        for (NodeProcess node : nodes) {
            node.kill();
        }
    }

    private void unpack(String archive) throws Exception {
        Path file =
                Path.of(ReleasedDataIT.class.getResource("/released/" + archive).toURI());
        Shell.run("tar", "-xzf", file.toString(), "-C", directory.toString());
    }

    private void open(String archive) throws Exception {
        unpackCluster(archive);
        start(nodes);
    }

    private void unpackCluster(String archive) throws Exception {
        unpack(archive);
        for (int i = 1; i <= 3; i++) {
            nodes.add(new NodeProcess(directory.resolve("node" + i), "node" + i, "127.0.0." + i, BASE, List.of())
                    .withCheapJava());
        }
    }

    private static void start(List<NodeProcess> started) throws Exception {
        for (NodeProcess node : started) {
            node.start();
        }
        for (NodeProcess node : started) {
            node.awaitConsole();
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> node + " serves: " + node.tail(),
                    () -> node.state().matches("LEADER|FOLLOWER"));
        }
    }

    private static void servesMetricsTo(WebApi storedLogin) throws IOException {
        assertContains(storedLogin.get("/metrics"), "cluster_feature_level");
    }

    private static void assertOutputContains(NodeProcess node, String command, String... words) {
        String output = node.list(command.split(" "));
        for (String word : words) {
            assertTrue(output.contains(word), () -> node + "$ " + command + " lacks " + word + ":\n" + output);
        }
    }

    @Test
    @Tag("selection")
    void formatOne() throws Exception {
        open("data-b93d099.tar.gz");
        for (NodeProcess node : nodes) {
            assertOutputContains(node, "xmpp multi_domain list", "second.test");
            assertOutputContains(
                    node,
                    "xmpp user list",
                    "alice@trestle.test",
                    "bob@",
                    "admin@",
                    "carol@",
                    "dave@",
                    "erin@second.test");
            assertOutputContains(node, "xmpp admin list", "admin@trestle.test");
            assertOutputContains(
                    node, "xmpp callbridge list --show-secrets", "cb1", "cb2", "cb3", "cms1", "kvgP1SRzWVabhiPVAb1");
            assertOutputContains(node, "xmpp contact list", "abuse");
            assertOutputContains(node, "xmpp", "trestle.test", "Max sessions per user : 7");
            assertOutputContains(
                    node, "turn credentials list", "expressway", "epoch 1", "epoch 2", "dave@trestle.test");
        }
        try (TestClient dave = TestClient.login(nodes.get(1), "dave", "dave-pw", "r")) {
            dave.awaitBody("wait for me — ünïcode");
            dave.awaitBody("welcome back");
            try (TestClient renamed = TestClient.login(nodes.get(0), "dave", "dave-pw", "r")) {
                assertNotEquals(dave.jid(), renamed.jid(), "a resource that is in use is renamed");
            }
        }
        try (TestClient carol = TestClient.login(nodes.get(2), "carol", "pässwörd carol", "r")) {
            assertEquals(
                    List.of("alice@trestle.test", "dave@trestle.test"),
                    carol.roster().getEntries().stream()
                            .map(RosterEntry::getJid)
                            .map(Object::toString)
                            .sorted()
                            .toList());
        }
    }

    @Test
    void featureLevelFour() throws Exception {
        open("data-f69d8dc0.tar.gz");
        assertOutputContains(nodes.get(0), "dns", "pinned.example. 300 IN A 192.0.2.7");
        for (NodeProcess node : nodes) {
            hasTheSettingsOfLevelFour(node);
        }
        hasTheUserDataOfLevelFour(nodes.get(1));
        servesMetricsTo(new WebApi(nodes.get(2), "watcher", "watcher-password"));
    }

    @Test
    void anOlderClusterServesWithoutAMemberThatDoesNotReturn() throws Exception {
        unpackCluster("data-f69d8dc0.tar.gz");
        start(nodes.subList(0, 2));
        assertOutputContains(nodes.get(0), "xmpp cluster status", "Feature level: " + Cluster.OLDEST_LEVEL + ";");
        hasTheUserDataOfLevelFour(nodes.get(1));

        start(nodes.subList(2, 3));
        assertOutputContains(nodes.get(2), "xmpp cluster status", "Feature level: " + Cluster.CURRENT_LEVEL + "\n");
        hasTheSettingsOfLevelFour(nodes.get(2));
    }

    /** The third member has never run 1.7.0, so the others stay at level 12. */
    @Test
    @Tag("release")
    void aRunningClusterAtFeatureLevelTwelveIsRefusedAndAStoppedOneIsUpgraded() throws Exception {
        unpackCluster("data-3ddceef5.tar.gz");
        List<NodeProcess> running = List.copyOf(nodes.subList(0, 2));
        NodeProcess first = running.get(0);
        Path earlier = ReleasedBuild.V1_7_0.distribution();
        running.forEach(node -> node.useDistribution(earlier));
        start(running);

        NodeProcess newcomer =
                new NodeProcess(directory.resolve("node4"), "node4", "127.0.0.4", BASE, List.of()).withCheapJava();
        nodes.add(newcomer);
        newcomer.start();
        newcomer.awaitConsole();
        String join =
                first.command("xmpp", "cluster", "invite").replaceAll("(?s).*?(xmpp cluster join \\S+ \\S+).*", "$1");
        String refusal = assertThrows(AssertionError.class, () -> newcomer.command(join.split(" ")))
                .getMessage();
        assertContains(refusal, "needs feature level 13");
        assertContains(refusal, "this node runs stand-alone as before");
        assertOutputContains(first, "xmpp cluster status", "2 of 3 up");
        newcomer.kill();

        first.stop();
        String files = checksums(first);
        first.useDistribution(NodeProcess.DISTRIBUTION);
        first.start();
        first.awaitLogged(
                "needs feature level 13, but an earlier release runs below that level on node2", Await.TIMEOUT);
        first.kill();
        assertEquals(files, checksums(first));

        running.get(1).stop();
        running.get(1).useDistribution(NodeProcess.DISTRIBUTION);
        start(running);
        assertOutputContains(first, "xmpp cluster status", "Feature level: " + Cluster.OLDEST_LEVEL + ";");
        hasTheSettingsOfLevelTwelve(first);
    }

    private static String checksums(NodeProcess node) throws Exception {
        String script = "find \"$0\" -type f ! -name lock -exec sha256sum {} + | sort";
        return Shell.run("sh", "-c", script, node.directory().toString());
    }

    @Test
    void theBackupOfFeatureLevelFourIsRestored() throws Exception {
        NodeProcess node = restore("data-f69d8dc0.tar.gz");
        hasTheSettingsOfLevelFour(node);
        hasTheUserDataOfLevelFour(node);
    }

    @Test
    void featureLevelFive() throws Exception {
        open("data-69846306.tar.gz");
        ReleasedStoreContent content = new ReleasedStoreContent(directory, nodes.get(0));
        for (NodeProcess node : nodes) {
            content.assertCompleteOn(node, secret("bob@"));
        }
        servesMetricsTo(new WebApi(nodes.get(0), "admin@trestle.test", secret("admin@")));

        // The backup has no account identities. A rollback must tell a new account from a new password nevertheless.
        nodes.get(1).command("xmpp", "user", "del", "ivan@trestle.test");
        nodes.get(1).commandWithInput("another\n", "xmpp", "user", "add", "ivan@trestle.test", "--password-file", "-");
        assertContains(
                backup(nodes.get(2), "rollback released.bak --restore-access all --force"),
                "users: 1 replaced by another account of the same name (ivan@trestle.test), 2 changed back");
        new ReleasedStoreContent(directory, nodes.get(0)).assertCompleteOn(nodes.get(1), secret("bob@"));
    }

    @Test
    void theBackupOfFeatureLevelFiveIsRestored() throws Exception {
        NodeProcess node = restore("data-69846306.tar.gz");
        new ReleasedStoreContent(directory, node).assertCompleteOn(node, secret("bob@"));
    }

    @Test
    void featureLevelSix() throws Exception {
        open("data-6b32529a.tar.gz");
        ReleasedStoreContent content = new ReleasedStoreContent(directory, nodes.get(0));
        for (NodeProcess node : nodes) {
            content.assertCompleteOn(node, secret("bob@"));
            hasTheSettingsOfLevelSix(node);
        }
        // Only the data directories have the invitation, because backups omit open links.
        if (Instant.now().isBefore(INVITATION_EXPIRY)) {
            assertOutputContains(nodes.get(0), "xmpp invite list", "122d758d8056", "newcomer@trestle.test");
        }
        servesMetricsTo(new WebApi(nodes.get(0), "admin@trestle.test", secret("admin@")));
    }

    @Test
    void theBackupOfFeatureLevelSixIsRestored() throws Exception {
        NodeProcess node = restore("data-6b32529a.tar.gz");
        new ReleasedStoreContent(directory, node).assertCompleteOn(node, secret("bob@"));
        hasTheSettingsOfLevelSix(node);
    }

    @Test
    void theSitesSignOnAndBackupScheduleOfFeatureLevelSix() throws Exception {
        unpack("settings-6b32529a.tar.gz");
        NodeProcess node =
                new NodeProcess(directory.resolve("node1"), "node1", "127.0.0.1", BASE, List.of()).withCheapJava();
        nodes.add(node);
        node.configure("trestle.site = berlin");
        node.start();
        node.awaitConsole();
        assertOutputContains(node, "site status", "Preferred site of the leader: berlin", "Redundancy: required");
        assertOutputContains(node, "backup schedule", "/var/tmp/trestle-backups", "02:30");
        assertOutputContains(
                node,
                "xmpp oidc status",
                "--issuer https://127.0.0.1:9/realms/company",
                "--client-id trestle",
                "--secret-file (stored)",
                "--scopes openid profile groups",
                "--username-claim preferred_username",
                "--roles-claim groups",
                "--user-role staff",
                "--admin-role operators",
                "--max-days 14");
    }

    @Test
    void featureLevelSeven() throws Exception {
        open("data-a3c45704.tar.gz");
        ReleasedStoreContent content = new ReleasedStoreContent(directory, nodes.get(0));
        for (NodeProcess node : nodes) {
            content.assertCompleteOn(node, secret("bob@"));
            hasTheSettingsOfLevelSeven(node);
        }
        if (Instant.now().isBefore(INVITATION_EXPIRY)) {
            assertOutputContains(nodes.get(0), "xmpp invite list", "a5e6b76bf0ed", "newcomer@trestle.test");
        }
        servesMetricsTo(new WebApi(nodes.get(0), "admin@trestle.test", secret("admin@")));
        theReleasedConnectorConfigurationWorks();
    }

    private void theReleasedConnectorConfigurationWorks() throws Exception {
        try (ConnectorProcess connector = new ConnectorProcess(directory)) {
            connector.start();
            TestComponent.connect(
                            new InetSocketAddress("127.0.0.1", connector.componentPort()),
                            "cb2.trestle.test",
                            secret("cb2."))
                    .close();
        }
    }

    @Test
    void theBackupOfFeatureLevelSevenIsRestored() throws Exception {
        NodeProcess node = restore("data-a3c45704.tar.gz");
        new ReleasedStoreContent(directory, node).assertCompleteOn(node, secret("bob@"));
        hasTheSettingsOfLevelSeven(node);
    }

    @Test
    void theCallRecordsOfFeatureLevelSeven() throws Exception {
        unpack("calls-a3c45704.tar.gz");
        NodeProcess node =
                new NodeProcess(directory.resolve("node1"), "node1", "127.0.0.1", BASE, List.of()).withCheapJava();
        nodes.add(node);
        node.start();
        node.awaitConsole();
        String call = "18f19d6d-7b4d-3eca-ab85-44cdc6dad014";
        assertOutputContains(
                node,
                "call history list --json",
                call,
                "Planung Süd",
                "\"started\":\"2026-12-30T02:09:36Z\"",
                "\"durationSeconds\":5",
                "\"peakParticipants\":2");
        assertOutputContains(
                node,
                "call history participants " + call + " --json",
                "Zoë & Co",
                "guest633676084969@trestle.example",
                "\"left\":\"2026-12-30T02:09:40Z\"",
                "Inès",
                "ines@trestle.example",
                "\"reason\":\"left\"");
    }

    @Test
    void featureLevelEight() throws Exception {
        open("data-ccea2428.tar.gz");
        ReleasedStoreContent content = new ReleasedStoreContent(directory, nodes.get(0));
        for (NodeProcess node : nodes) {
            content.assertCompleteOn(node, secret("bob@"));
            hasTheSettingsOfLevelEight(node);
        }
        if (Instant.now().isBefore(INVITATION_EXPIRY)) {
            assertOutputContains(nodes.get(0), "xmpp invite list", "a92e024e9b7b", "newcomer@trestle.test");
        }
        servesMetricsTo(new WebApi(nodes.get(0), "admin@trestle.test", secret("admin@")));
        assertChangesNothing("settings-1.2.conf");
        assertChangesNothing("export-1.2.conf");
        theReleasedConnectorConfigurationWorks();
    }

    @Test
    void theBackupOfFeatureLevelEightIsRestored() throws Exception {
        NodeProcess node = restore("data-ccea2428.tar.gz");
        new ReleasedStoreContent(directory, node).assertCompleteOn(node, secret("bob@"));
        hasTheSettingsOfLevelEight(node);
    }

    @Test
    void featureLevelNine() throws Exception {
        open("data-ecafed2a.tar.gz");
        ReleasedStoreContent content = new ReleasedStoreContent(directory, nodes.get(0));
        for (NodeProcess node : nodes) {
            content.assertCompleteOn(node, secret("bob@"));
            hasTheSettingsOfLevelNine(node);
        }
        if (Instant.now().isBefore(INVITATION_EXPIRY)) {
            assertOutputContains(nodes.get(0), "xmpp invite list", "cee41d7b2d18", "newcomer@trestle.test");
        }
        servesMetricsTo(new WebApi(nodes.get(0), "admin@trestle.test", secret("admin@")));
        assertChangesNothing("settings-1.2.conf");
        // An apply would replace the released record, so these files are only compared.
        assertContains(settings("diff", "export-1.2.conf", "--json"), "\"differs\":false");
        assertContains(
                settings("diff", "settings-1.3.conf", "--name", "office", "--prune-managed", "--json"),
                "\"differs\":false");
        prunesWhatTheReleasedRecordManages();
        theReleasedConnectorConfigurationWorks();
    }

    @Test
    void theBackupOfFeatureLevelNineIsRestored() throws Exception {
        NodeProcess node = restore("data-ecafed2a.tar.gz");
        new ReleasedStoreContent(directory, node).assertCompleteOn(node, secret("bob@"));
        hasTheSettingsOfLevelNine(node);
        prunesWhatTheReleasedRecordManages();
    }

    @Test
    void featureLevelTen() throws Exception {
        open("data-1cc43c48.tar.gz");
        ReleasedStoreContent content = new ReleasedStoreContent(directory, nodes.get(0));
        for (NodeProcess node : nodes) {
            content.assertCompleteOn(node, secret("bob@"));
            hasTheSettingsOfLevelTen(node);
        }
        if (Instant.now().isBefore(INVITATION_EXPIRY)) {
            assertOutputContains(nodes.get(0), "xmpp invite list", "d5732a447e1f", "newcomer@trestle.test");
        }
        servesMetricsTo(new WebApi(nodes.get(0), "admin@trestle.test", secret("admin@")));
        for (String file : List.of("settings-1.2.conf", "export-1.2.conf", "settings-1.4.conf")) {
            assertContains(settings("diff", file, "--json"), "\"differs\":false");
        }
        // Only cb3 was drained.
        assertOutputContains(nodes.get(1), "xmpp callbridge undrain cb1 --json", "\"changed\":false");
        assertOutputContains(nodes.get(1), "xmpp callbridge undrain cb3 --json", "\"changed\":true");
        prunesWhatTheReleasedRecordManages();
        theReleasedConnectorConfigurationWorks();
    }

    @Test
    void theBackupOfFeatureLevelTenIsRestored() throws Exception {
        NodeProcess node = restore("data-1cc43c48.tar.gz");
        new ReleasedStoreContent(directory, node).assertCompleteOn(node, secret("bob@"));
        hasTheSettingsOfLevelTen(node);
        prunesWhatTheReleasedRecordManages();
    }

    @Test
    void featureLevelEleven() throws Exception {
        opensTheDataWithPools("97ecffbd", "83ca6ef56d6e", this::hasTheSettingsOfLevelEleven);
    }

    @Test
    void featureLevelTwelve() throws Exception {
        opensTheDataWithPools("3ddceef5", "3f65c32b6882", this::hasTheSettingsOfLevelTwelve);
    }

    @Test
    @Tag("selection")
    void featureLevelThirteen() throws Exception {
        opensTheDataWithPools("35189b70", "224037015bbd", this::hasTheSettingsOfLevelThirteen);
    }

    private interface SettingsCheck {
        void run(NodeProcess node) throws Exception;
    }

    private void opensTheDataWithPools(String release, String invitation, SettingsCheck hasTheSettings)
            throws Exception {
        open("data-" + release + ".tar.gz");
        ReleasedStoreContent content = new ReleasedStoreContent(directory, nodes.get(0));
        for (NodeProcess node : nodes) {
            content.assertCompleteOn(node, secret("bob@"));
            hasTheSettings.run(node);
        }
        if (Instant.now().isBefore(INVITATION_EXPIRY)) {
            assertOutputContains(nodes.get(0), "xmpp invite list", invitation, "newcomer@trestle.test");
        }
        WebApi api = new WebApi(nodes.get(0), "admin@trestle.test", secret("admin@"));
        servesMetricsTo(api);
        if (release.equals(LAST_RELEASE)) {
            hasTheReleasedRoutesAndMetrics(api);
        }
        for (String file : List.of("settings-1.2.conf", "export-1.2.conf", "settings-1.4.conf", "settings-1.5.conf")) {
            assertContains(settings("diff", file, "--json"), "\"differs\":false");
        }
        // Only cb3 was drained.
        assertOutputContains(nodes.get(1), "xmpp callbridge undrain cb1 --json", "\"changed\":false");
        assertOutputContains(nodes.get(1), "xmpp callbridge undrain cb3 --json", "\"changed\":true");
        prunesWhatTheReleasedRecordManages();
        theReleasedConnectorConfigurationWorks();
        anotherInstanceGetsTheSettingsOfTheRecordedRoomBeforeItsFirstUser();
    }

    @Test
    void theBackupOfFeatureLevelElevenIsRestored() throws Exception {
        NodeProcess node = restore("data-97ecffbd.tar.gz");
        new ReleasedStoreContent(directory, node).assertCompleteOn(node, secret("bob@"));
        hasTheSettingsOfLevelEleven(node);
        prunesWhatTheReleasedRecordManages();
    }

    /** This is the first release whose backups have the rooms of pools. */
    @Test
    void theBackupOfFeatureLevelTwelveIsRestored() throws Exception {
        NodeProcess node = restore("data-3ddceef5.tar.gz", "released-1.6.bak");
        new ReleasedStoreContent(directory, node).assertCompleteOn(node, secret("bob@"));
        hasTheSettingsOfLevelTwelve(node);
        prunesWhatTheReleasedRecordManages();
        theRecordedRoomWaitsForItsHome(node);
    }

    /** This is the first release whose backups are compressed. */
    @Test
    @Tag("selection")
    void theBackupOfFeatureLevelThirteenIsRestored() throws Exception {
        NodeProcess node = restore("data-35189b70.tar.gz", "released-1.7.bak");
        new ReleasedStoreContent(directory, node).assertCompleteOn(node, secret("bob@"));
        hasTheSettingsOfLevelThirteen(node);
        prunesWhatTheReleasedRecordManages();
        theRecordedRoomWaitsForItsHome(node);
    }

    /** A backup may lack a room's later changes, so its record must not create the room on another instance. */
    private void theRecordedRoomWaitsForItsHome(NodeProcess node) throws Exception {
        String room = "board@cb6.trestle.test";
        try (ConnectorProcess connector = new ConnectorProcess(node, "second", "cb6");
                RawClient alice = RawClient.tls(node, "127.0.0.1")) {
            connector.start();
            try (RawClient program = connectProgram(connector, "cb6")) {
                alice.login("trestle.test", "alice", secret("alice@"));
                alice.write("<presence to='" + room + "/alice'><x xmlns='http://jabber.org/protocol/muc'/></presence>");

                acceptRequestsUntil(program, stanza -> stanza.contains("type='unavailable'"));

                assertContains(alice.await("(?s)<error.*?</error>"), "this room is protected");
            }
        }
    }

    /** The room's home does not run. The test plays a program that does not have the room, and accepts every request. */
    private void anotherInstanceGetsTheSettingsOfTheRecordedRoomBeforeItsFirstUser() throws Exception {
        String room = "board@cb6.trestle.test";
        try (ConnectorProcess connector = new ConnectorProcess(nodes.get(0), "second", "cb6");
                RawClient alice = RawClient.tls(nodes.get(1), "127.0.0.1")) {
            connector.start();
            try (RawClient program = connectProgram(connector, "cb6")) {
                alice.login("trestle.test", "alice", secret("alice@"));
                alice.write("<presence to='" + room + "/alice'><x xmlns='http://jabber.org/protocol/muc'/></presence>");

                String before = acceptRequestsUntil(program, stanza -> stanza.contains("to='" + room + "/alice'"));

                assertContains(before, "<value>sesame</value>");
                assertTrue(before.matches("(?s).*<item(?=[^>]*'outcast')[^>]*'bob@trestle.test'.*"), before);
            }
        }
    }

    private RawClient connectProgram(ConnectorProcess connector, String bridge) throws IOException {
        RawClient program =
                new RawClient(new Socket(), "127.0.0.1", new InetSocketAddress("127.0.0.1", connector.componentPort()));
        program.write("<stream:stream xmlns='jabber:component:accept'"
                + " xmlns:stream='http://etherx.jabber.org/streams' to='" + bridge + ".trestle.test'>");
        String id = RawClient.attribute(program.await("<stream:stream[^>]*>"), "id");
        String secret = Files.readString(directory.resolve(bridge + ".secret")).strip();
        program.write("<handshake>" + TestComponent.digest(id + secret) + "</handshake>");
        program.await("<handshake");
        return program;
    }

    /** Answers as a room service, and returns the stanzas that it has received before the first one that matches. */
    private static String acceptRequestsUntil(RawClient program, Predicate<String> isLast) throws IOException {
        StringBuilder received = new StringBuilder();
        while (true) {
            String stanza = program.await("(?s)<(iq|presence)[^>]*?(/>|>.*?</\\1>)");
            String to = RawClient.attribute(stanza, "to");
            if (isLast.test(stanza)) {
                return received.toString();
            }
            received.append(stanza);
            String addresses = " from='" + to + "' to='" + RawClient.attribute(stanza, "from") + "'";
            if (stanza.startsWith("<iq")) {
                program.write("<iq type='result' id='" + RawClient.attribute(stanza, "id") + "'" + addresses + "/>");
            } else {
                boolean leaves = stanza.contains("type='unavailable'");
                program.write("<presence" + addresses + (leaves ? " type='unavailable'" : "")
                        + "><x xmlns='http://jabber.org/protocol/muc#user'><item affiliation='owner' role='"
                        + (leaves ? "none'/>" : "moderator'/><status code='201'/>")
                        + "<status code='110'/></x></presence>");
            }
        }
    }

    /** This version never applies the complete file, so only the record that the release has written names the space. */
    private void prunesWhatTheReleasedRecordManages() throws Exception {
        Path file = directory.resolve("settings-1.3.conf");
        Files.writeString(file, Files.readString(file).replaceAll("(?m)^spaces .*", ""));
        settings("apply", "settings-1.3.conf", "--name", "office", "--prune-managed");
        String spaces = nodes.get(0).list("space", "list");
        assertFalse(spaces.contains("Stand-up"), spaces);
        assertContains(spaces, "Rückblick");
        assertOutputContains(nodes.get(0), "xmpp callbridge list", "cb8", "cb9");
    }

    private void assertChangesNothing(String file) throws Exception {
        assertContains(settings("apply", file, "--json"), "\"changed\":false");
    }

    /** Runs a command of {@code trestle settings}, which must succeed, with a file of the archive. */
    private String settings(String verb, String file, String... options) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString(),
                "settings",
                verb,
                directory.resolve(file).toString(),
                "--node",
                nodes.get(0).directory().toString()));
        command.addAll(List.of(options));
        return Shell.run(command.toArray(String[]::new));
    }

    private void hasTheSettingsOfLevelSix(NodeProcess node) throws Exception {
        hasTheGroupsAndPolicies(node, "-Eso3q7O05If8lJ2ZMz0cw", "1deXZXwxI6VAiKj5Ab1");
    }

    private void hasTheSettingsOfLevelSeven(NodeProcess node) throws Exception {
        hasTheGroupsAndPolicies(node, "lkrxOvAuPhvSWiyq8b0Hzw", "WxHF7zDrtjbC9jSoAb1");
        hasTheGuestAndCallSettings(node, "bkscxK_NYo6ZZ9RLCbM7MQ");
    }

    private void hasTheSettingsOfLevelEight(NodeProcess node) throws Exception {
        hasTheGroupsAndPolicies(node, "eC0IGZmna3HC_n_QIgE0wA", "PdDqO86PtnQVtSJxAb1");
        hasTheGuestAndCallSettings(node, "xXleHuyqlf-ZQPoaNcINVw");
        hasTheEntriesOfTheSettingsFile(node);
    }

    private void hasTheSettingsOfLevelNine(NodeProcess node) throws Exception {
        hasTheGroupsAndPolicies(node, "Bf0-hR9f1vDY5wwSSbbmSg", "fs3VXOcOwjkuZsioAb1");
        hasTheGuestAndCallSettings(node, "aLkTHm-cKJlCOrBpioVozw");
        hasTheEntriesOfTheSettingsFile(node);
        hasTheEntriesOfTheManagedFile(node);
    }

    private void hasTheSettingsOfLevelTen(NodeProcess node) throws Exception {
        hasTheGroupsAndPolicies(node, "NwwiOi1bSKiyaQJu6D5Ukg", "zu1kyCpBwFhVeA7gAb1");
        hasTheGuestAndCallSettings(node, "JGvFc3YZPBy30y-77eZEDQ");
        hasTheEntriesOfTheSettingsFile(node);
        hasTheEntriesOfTheManagedFile(node);
        assertOutputContains(node, "xmpp component list", "irc.test", "90-FF", "rooms.sms.trestle.test", "3A-81");
        hasThePool(node, "cb7", "handover = true[^}]*");
    }

    private void hasTheSettingsOfLevelEleven(NodeProcess node) throws Exception {
        hasTheGroupsAndPolicies(node, "fC0KfNk9utjIU-uRNkFr1w", "eUzkHvv7H0Fr9paiAb1");
        hasTheGuestAndCallSettings(node, "WW0TYv-TzZ6ebtiGTGKzWg");
        hasTheEntriesOfTheSettingsFile(node);
        hasTheEntriesOfTheManagedFile(node);
        assertOutputContains(node, "xmpp component list", "irc.test", "45-B3", "rooms.sms.trestle.test", "2B-6D");
        hasThePool(node, "cb7", "handover = true[^}]*");
        hasThePool(node, "cb6", "");
    }

    private void hasTheSettingsOfLevelTwelve(NodeProcess node) throws Exception {
        hasTheGroupsAndPolicies(node, "WeZuFfQI40fMECKz3mQHKw", "jcNSCqzlfrYyuAmGAb1");
        hasTheGuestAndCallSettings(node, "teSSU3ncC6F6s1Fax8I2Qw");
        hasTheEntriesOfTheSettingsFile(node);
        hasTheEntriesOfTheManagedFile(node);
        assertOutputContains(node, "xmpp component list", "irc.test", "4A-B7", "rooms.sms.trestle.test", "2A-B7");
        hasThePool(node, "cb7", "handover = true[^}]*");
        hasThePool(node, "cb6", "");
    }

    private void hasTheSettingsOfLevelThirteen(NodeProcess node) throws Exception {
        hasTheGroupsAndPolicies(node, "RsfnrSFZ6BU2h1BJNOL8OA", "R2fp11jmJtZU7vBgAb1", "member");
        hasTheGuestAndCallSettings(node, "SwzKe42l4WtKx_mFwT4HWg");
        hasTheEntriesOfTheSettingsFile(node);
        hasTheEntriesOfTheManagedFile(node);
        assertOutputContains(node, "xmpp component list", "irc.test", "5F-96", "rooms.sms.trestle.test", "B4-BF");
        hasThePool(node, "cb7", "handover = true[^}]*");
        hasThePool(node, "cb6", "");
        for (String age : List.of("old", "new")) {
            InetSocketAddress port = new InetSocketAddress(node.address(), node.componentPort());
            TestComponent.connect(port, "cb4.trestle.test", age + "-secret-of-the-fourth-bridge")
                    .close();
        }
    }

    /** @param otherOptions a pattern for the options that precede {@code pool} in an export */
    private void hasThePool(NodeProcess node, String name, String otherOptions) throws IOException {
        assertOutputContains(
                node,
                "xmpp callbridge list --show-secrets",
                Files.readString(directory.resolve(name + ".secret")).strip());
        String export = node.list("settings", "export");
        assertTrue(export.matches("(?s).*\\b" + name + " \\{[^}]*}[^}]*" + otherOptions + "pool = true.*"), export);
    }

    private void hasTheEntriesOfTheManagedFile(NodeProcess node) throws IOException {
        assertOutputContains(node, "space show 4005", "Stand-up");
        assertOutputContains(
                node,
                "xmpp callbridge list --show-secrets",
                Files.readString(directory.resolve("cb8.secret")).strip());
        String export = node.list("settings", "export");
        assertTrue(export.matches("(?s).*\\bcb8 \\{[^}]*}[^}]*handover = true.*"), export);
    }

    private void hasTheEntriesOfTheSettingsFile(NodeProcess node) throws IOException {
        assertOutputContains(node, "space show 4004", "Rückblick", "bob@trestle.test");
        assertOutputContains(node, "turn credentials list", "gateway");
        assertOutputContains(
                node,
                "xmpp callbridge list --show-secrets",
                Files.readString(directory.resolve("cb9.secret")).strip());
    }

    private static void hasTheGuestAndCallSettings(NodeProcess node, String spaceSecret) {
        assertOutputContains(node, "xmpp group show Everybody", "admin@", "alice@", "bob@", "carol@");
        assertOutputContains(node, "xmpp room show helpdesk@conference.trestle.test", "Hilfe-Süd", "persistent");
        assertOutputContains(node, "xmpp reach list", "guests may reach helpdesk@conference.trestle.test");
        assertOutputContains(node, "call history status", ": 77", "127.0.0.1");
        assertOutputContains(node, "api status", "cisco");
        assertOutputContains(
                node,
                "space show 9009",
                "bob@trestle.test",
                "Users skip waiting : true",
                "/join/9009?secret=" + spaceSecret);
    }

    private void hasTheGroupsAndPolicies(NodeProcess node, String spaceSecret, String componentSecret)
            throws Exception {
        hasTheGroupsAndPolicies(node, spaceSecret, componentSecret, "owner");
    }

    /** @param affiliation that of the group's members in its room */
    private void hasTheGroupsAndPolicies(
            NodeProcess node, String spaceSecret, String componentSecret, String affiliation) throws Exception {
        assertOutputContains(
                node,
                "xmpp group show Sales",
                "Vertrieb-Süd",
                "alice@trestle.test",
                "carol@trestle.test",
                "sales@conference.trestle.test (" + affiliation + ")");
        assertOutputContains(node, "xmpp component list", "sms.trestle.test", "roster upload");
        assertOutputContains(node, "xmpp invite policy --json", "\"policy\":\"users\"");
        assertOutputContains(node, "xmpp spam strangers --json", "\"allowed\":\"local\"");
        assertOutputContains(node, "xmpp room creators --json", "\"allowed\":\"accounts\"");
        assertOutputContains(node, "xmpp room defaults", ": 17");
        assertOutputContains(node, "space show 8008", "Sales", "/join/8008?secret=" + spaceSecret);
        TestComponent.connect(
                        new InetSocketAddress(node.address(), node.componentPort()),
                        "sms.trestle.test",
                        componentSecret)
                .close();
        try (AccountReader alice = new AccountReader(node, "alice", secret("alice@"))) {
            assertContains(alice.ask("get", "", "<query xmlns='jabber:iq:roster'/>"), "<group>Sales</group>");
            assertContains(
                    alice.ask(
                            "get",
                            "sales@conference.trestle.test",
                            "<query xmlns='http://jabber.org/protocol/muc#admin'><item affiliation='" + affiliation
                                    + "'/></query>"),
                    "carol@trestle.test");
        }
    }

    private NodeProcess restore(String archive) throws Exception {
        return restore(archive, "released.bak");
    }

    private NodeProcess restore(String archive, String file) throws Exception {
        unpack(archive);
        NodeProcess node =
                new NodeProcess(directory.resolve("restored"), "node1", "127.0.0.1", BASE, List.of()).withCheapJava();
        nodes.add(node);
        node.start();
        node.awaitConsole();
        backup(node, "restore " + file);
        return node;
    }

    /** Runs a command with a released backup, in the directory where a rollback saves the previous state. */
    private String backup(NodeProcess node, String command) throws Exception {
        Files.writeString(directory.resolve("passphrase"), "a long passphrase here\n");
        return Shell.run(
                "sh",
                "-c",
                "cd \"$1\" && \"$2\" " + command + " --password-file passphrase --node \"$3\"",
                "sh",
                directory.toString(),
                NodeProcess.DISTRIBUTION.resolve("bin/backup").toString(),
                node.directory().toString());
    }

    private void hasTheSettingsOfLevelFour(NodeProcess node) throws Exception {
        assertOutputContains(
                node,
                "xmpp user list",
                "admin@trestle.test (admin)",
                "alice@",
                "bob@",
                "carol@",
                "dave@",
                "focus@auth.meet.test");
        assertOutputContains(node, "user list", "script (api)", "watcher (audit)");
        assertOutputContains(
                node, "xmpp callbridge list --show-secrets", secret("cb1."), secret("cb2."), secret("cb3."));
        assertOutputContains(node, "xmpp anonymous list", "open.test", "meet.test");
        assertOutputContains(node, "xmpp muc list", "rooms.trestle.test", "conference.trestle.test: 1 room");
        assertOutputContains(node, "xmpp jitsi status", "conference.meet.test", "my_app", "HS256");
        assertOutputContains(node, "turn credentials list", "expressway", "epoch 1");
        assertContains(new WebApi(node, "script", "script-password").get("/api/v1/turnServers"), "192.0.2.9");
    }

    private void hasTheUserDataOfLevelFour(NodeProcess node) throws Exception {
        try (TestClient dave = TestClient.login(node, "dave", "dävé pw", "r");
                TestClient alice = TestClient.login(node, "alice", secret("alice@"), "r");
                TestClient bob = TestClient.login(node, "bob", secret("bob@"), "r")) {
            dave.awaitBody("wait for me");
            assertTrue(alice.roster().getGroup("Board").contains(dave.bare()));

            MultiUserChat board = board(alice);
            board.join(Resourcepart.from("alice"), "plum");
            for (int line = 0; line < 3; line++) {
                alice.awaitBody("line " + line);
            }
            alice.await("the subject", Message.class, message -> "Budget ü".equals(message.getSubject()));
            assertEquals(
                    "Vorstand Süd",
                    MultiUserChatManager.getInstanceFor(alice.connection())
                            .getRoomInfo(board.getRoom())
                            .getName());
            assertEquals(List.of("alice@trestle.test"), addresses(board.getOwners()));
            assertEquals(List.of("bob@trestle.test"), addresses(board.getMembers()));
            assertEquals(List.of("carol@trestle.test"), addresses(board.getOutcasts()));
            VCard card = VCardManager.getInstanceFor(alice.connection()).loadVCard(board.getRoom());
            assertNotEquals(
                    new VCard().getChildElementXML().toString(),
                    card.getChildElementXML().toString());

            assertRefused(StanzaError.Condition.registration_required, dave, "plum");
            assertRefused(StanzaError.Condition.not_authorized, bob, "pear");
            board(bob).join(Resourcepart.from("bob"), "plum");
        }
        try (RawClient focus = RawClient.tls(node, "127.0.0.1")) {
            focus.login("auth.meet.test", "focus", "focus-password");
        }
        assertContains(loginWithToken(node, "a-secret-of-at-least-thirty-two-characters"), "<success");
        assertContains(loginWithToken(node, "another-secret-of-thirty-two-characters"), "<failure");
    }

    private static void hasTheReleasedRoutesAndMetrics(WebApi api) throws IOException {
        Set<String> present = new TreeSet<>();
        api.get("/metrics")
                .lines()
                .filter(line -> line.startsWith("# TYPE "))
                .forEach(line -> present.add("metric " + line.split(" ")[2]));
        try (JsonParser json = Json.parser(api.get("/api/openapi.json"))) {
            while (json.nextToken() != null) {
                String[] place =
                        json.streamReadContext().pathAsPointer().toString().split("/");
                if (place.length == 4 && place[1].equals("paths")) {
                    present.add("route " + place[3].toUpperCase(Locale.ROOT) + " " + place[2].replace("~1", "/"));
                }
            }
        }
        List<String> released = Files.readAllLines(SURFACE).stream()
                .filter(line -> line.startsWith("metric ") || line.startsWith("route "))
                .toList();
        assertTrue(released.size() > 150, "the list of released routes and metrics is complete");
        assertEquals(
                List.of(),
                released.stream().filter(line -> !present.contains(line)).toList());
    }

    /** Logs in to the Jitsi domain over BOSH with a token that is signed with the secret, and returns the response. */
    private static String loginWithToken(NodeProcess node, String secret) throws Exception {
        JsonWebSignature token = new JsonWebSignature();
        token.setPayload("{\"iss\":\"my_app\",\"aud\":\"jitsi\",\"sub\":\"*\",\"room\":\"*\",\"exp\":"
                + Instant.now().plusSeconds(600).getEpochSecond() + "}");
        token.setAlgorithmHeaderValue(AlgorithmIdentifiers.HMAC_SHA256);
        token.setKey(new HmacKey(secret.getBytes(StandardCharsets.UTF_8)));
        WebApi api = new WebApi(node, "watcher", "watcher-password");
        String path = "/http-bind?token=" + token.getCompactSerialization();
        String body = "<body xmlns='http://jabber.org/protocol/httpbind' xmlns:xmpp='urn:xmpp:xbosh' ";
        String created = api.post(
                path, "text/xml", body + "rid='1' to='meet.test' wait='30' hold='1' ver='1.6' xmpp:version='1.0'/>");
        return api.post(
                path,
                "text/xml",
                body + "rid='2' sid='" + RawClient.attribute(created, "sid")
                        + "'><auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='ANONYMOUS'>=</auth></body>");
    }

    private static MultiUserChat board(TestClient client) throws IOException {
        return MultiUserChatManager.getInstanceFor(client.connection())
                .getMultiUserChat(JidCreate.entityBareFrom("board@conference.trestle.test"));
    }

    private static void assertRefused(StanzaError.Condition condition, TestClient client, String password) {
        XMPPErrorException refusal = assertThrows(
                XMPPErrorException.class, () -> board(client).join(Resourcepart.from("visitor"), password));
        assertEquals(condition, refusal.getStanzaError().getCondition());
    }

    private static List<String> addresses(List<Affiliate> affiliates) {
        return affiliates.stream()
                .map(affiliate -> affiliate.getJid().toString())
                .toList();
    }

    private static void assertContains(String text, String part) {
        assertTrue(text.contains(part), () -> part + " is missing from " + text);
    }

    /** Returns the password or secret from the archive's credentials file, for the name that starts with the prefix. */
    private String secret(String prefix) throws IOException {
        return Files.readAllLines(directory.resolve("credentials")).stream()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.split(" ")[1])
                .findFirst()
                .orElseThrow();
    }
}
