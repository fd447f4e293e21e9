package org.trestle.deploy.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jivesoftware.smackx.muc.MultiUserChat;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.jivesoftware.smackx.xdata.form.FillableForm;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;
import org.trestle.cluster.api.Cluster;
import org.trestle.deploy.bridge.NumberedStanzaFlow;
import org.trestle.deploy.bridge.UserTrafficGenerator;
import org.trestle.deploy.hostile.BystanderFeatures;
import org.trestle.deploy.storage.StoreFaults;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.EdgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.RestartTraffic;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.TestComponent;

/**
 * Upgrades three nodes from the last release as the manual describes, with the real older programs. During a rolling upgrade, users and call bridges exchange messages.
 */
@Timeout(600)
@Tag("release")
final class UpgradeIT {
    private static final Pattern READ_ONLY =
            Pattern.compile("\\{\"words\":\"([^\"]+)\",\"summary\":\"[^\"]*\",\"right\":\"look\","
                    + "\"arguments\":\\[(\\{[^}]*\"required\":false[^}]*},?)*]");
    private static final String CALL_ID = "7007";
    private static final String BRIDGE = "cb1." + ProcessCluster.DOMAIN;
    private static final long SEND_INTERVAL_MILLIS = 100;

    private final TestResources closing = new TestResources();
    private ProcessCluster cluster;

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void rollingUpgradeFromTheLastReleaseLosesNothingAndKeepsItsEdgeAndBridgeWorking() throws Exception {
        ReleasedBuild release = ReleasedBuild.LAST;
        Path earlier = release.distribution();
        form(earlier);
        BridgeProcess bridge =
                closing.add(new BridgeProcess(cluster.node(1), "calls", "trestle.bridge.media = mesh", List.of()));
        bridge.start(earlier);
        EdgeProcess edge = closing.add(new EdgeProcess(earlier, cluster.node(1)));
        cluster.node(1).command("space", "add", "Weekly", "--call-id", CALL_ID, "--passcode", "none");
        createRoom();
        Set<String> commands = readOnlyCommands(cluster.node(1));
        bridge.awaitReady();
        awaitEdge();
        RestartTraffic traffic = closing.add(new RestartTraffic(cluster));
        UserTrafficGenerator resumable = resumableUsers(List.of(edge.clients()));

        for (NodeProcess node : cluster.nodes()) {
            node.useDistribution(NodeProcess.DISTRIBUTION);
            traffic.restart(node);
            awaitVersions(node, release);
            call(edge, "with " + node + " upgraded");
        }
        edge.upgrade(NodeProcess.DISTRIBUTION);
        bridge.kill();
        bridge.start();
        bridge.awaitReady();
        awaitEdge();
        call(edge, "with all programs upgraded");

        traffic.assertNothingLost("an upgrade");
        assertNothingLost(resumable, resumable.exchanges());
        assertDataIsKept();
        assertRoomIsKept();
        assertCommandsAreKept(commands);
    }

    @Test
    void theConnectorOfTheLastReleaseSurvivesAnUpgradeAndFormsAPairWithANewOne() throws Exception {
        Path earlier = ReleasedBuild.LAST.distribution();
        form(earlier);
        String secret = cluster.addBridge("cb1");
        ConnectorProcess released = closing.add(new ConnectorProcess(cluster.node(1), "released", "cb1"));
        released.useDistribution(earlier);
        released.start();
        TestComponent program = connectProgram(released, secret);

        for (NodeProcess node : cluster.nodes()) {
            RestartTraffic.drain(node);
            node.stop();
            startUpgraded(node);
            cluster.awaitHealthy();
            exchangeMessages(program, "with " + node + " upgraded");
        }
        awaitVersions(cluster.node(3), ReleasedBuild.LAST);

        ConnectorProcess current = closing.add(new ConnectorProcess(cluster.node(1), "current", "cb1"));
        current.start();
        released.close();
        exchangeMessages(connectProgram(current, secret), "after a takeover by the new connector");
        released.start();
        current.close();
        exchangeMessages(connectProgram(released, secret), "after a takeover by the released connector");
    }

    /** Connects a call bridge that answers pings, and waits until its connector has the lease. */
    private TestComponent connectProgram(ConnectorProcess connector, String secret) throws IOException {
        TestComponent program = closing.add(
                TestComponent.connect(new InetSocketAddress("127.0.0.1", connector.componentPort()), BRIDGE, secret));
        program.onStanza(stanza -> {
            if (stanza.firstChild().equals("ping")) {
                try {
                    program.send("<iq type='result' id='" + stanza.id() + "' from='" + BRIDGE + "' to='" + stanza.from()
                            + "'/>");
                } catch (IOException closed) {
                    throw new UncheckedIOException(closed);
                }
            }
        });
        return program;
    }

    private void exchangeMessages(TestComponent program, String text) throws Exception {
        try (TestClient erin = TestClient.login(cluster.node(1), "erin", "erin", "r")) {
            program.message(erin.jid().toString(), UUID.randomUUID().toString(), text);
            erin.awaitBody(text);
            erin.message(BRIDGE, text);
            program.awaitText(text);
        }
    }

    /** The earlier release must read what the new one has written, and the new one must accept the gap in its own files. */
    @Test
    void aRollingUpgradeCanBeTakenBackUntilTheLastNodeAndThenRepeated() throws Exception {
        Path earlier = ReleasedBuild.LAST.distribution();
        form(earlier);
        createRoom();
        RestartTraffic traffic = closing.add(new RestartTraffic(cluster));
        UserTrafficGenerator resumable = resumableUsers(List.of());
        List<NodeProcess> upgraded = cluster.nodes().subList(0, 2);

        restart(upgraded, NodeProcess.DISTRIBUTION, traffic);
        awaitVersions(cluster.node(2), ReleasedBuild.LAST);
        RestartTraffic.drain(cluster.node(3)); // This makes an upgraded node the leader.
        cluster.addUser("frank", "frank");
        cluster.node(3).command("node", "undrain");
        cluster.awaitHealthy();

        restart(upgraded, earlier, traffic);
        for (NodeProcess node : upgraded) {
            String versions = "Version of node1, node2, node3: " + ReleasedBuild.LAST.reportedVersion();
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> cluster.status(node),
                    () -> cluster.status(node).contains(versions));
            TestClient.login(node, "frank", "frank", "r").close();
        }
        StoreFaults.verifyCopies(cluster, 1);

        restart(cluster.nodes(), NodeProcess.DISTRIBUTION, traffic);
        awaitVersions(cluster.node(3), ReleasedBuild.LAST);
        assertLevelIsCurrent();
        StoreFaults.verifyCopies(cluster, 2);
        traffic.assertNothingLost("a downgrade");
        assertNothingLost(resumable, resumable.exchanges());
        assertDataIsKept();
        assertRoomIsKept();
        for (NodeProcess node : cluster.nodes()) {
            assertEquals(List.of(), node.logged("has committed other log entries|is a clone|command rejected"));
        }
    }

    private static void restart(List<NodeProcess> nodes, Path distribution, RestartTraffic traffic) throws Exception {
        for (NodeProcess node : nodes) {
            node.useDistribution(distribution);
            traffic.restart(node);
        }
    }

    @Test
    void theLastReleaseNeitherJoinsNorReturnsToAnUpgradedCluster() throws Exception {
        Path earlier = ReleasedBuild.LAST.distribution();
        form(NodeProcess.DISTRIBUTION);
        NodeProcess member = cluster.node(3);
        member.stop();
        NodeProcess oldImage = new NodeProcess(
                member.directory().resolveSibling("old"), "old", member.address(), member.clientPort(), List.of());
        closing.add(oldImage::kill);

        member.useDistribution(earlier);
        member.start();
        member.awaitLogged("has reached feature level " + Cluster.CURRENT_LEVEL, Await.TIMEOUT);
        member.kill();

        oldImage.useDistribution(earlier);
        oldImage.start();
        oldImage.awaitConsole();
        String refusal = assertThrows(AssertionError.class, () -> cluster.join(oldImage, cluster.node(1)))
                .getMessage();
        assertTrue(refusal.contains("this node runs an older release than the cluster"), refusal);
        oldImage.stop();

        startUpgraded(member);
        cluster.awaitHealthy();
        assertLevelIsCurrent();
        assertDataIsKept();
    }

    @Test
    @Tag("extended")
    void anOlderClusterRefusesARollingUpgradeAndKeepsItsDataInARestartOfAllNodes() throws Exception {
        ReleasedBuild release = ReleasedBuild.V1_6_0;
        form(release.distribution());

        cluster.node(1).stop();
        cluster.node(1).useDistribution(NodeProcess.DISTRIBUTION);
        cluster.node(1).start();
        cluster.node(1).awaitLogged("a rolling upgrade to this release needs feature level 13", Await.TIMEOUT);
        cluster.node(1).kill();
        // The older majority still commits changes and delivers messages.
        cluster.leader();
        cluster.addUser("frank", "frank");
        try (TestClient frank = TestClient.login(cluster.node(2), "frank", "frank", "r");
                TestClient erin = TestClient.login(cluster.node(3), "erin", "erin", "r")) {
            frank.message("erin@" + ProcessCluster.DOMAIN, "during the refusal");
            erin.awaitBody("during the refusal");
        }

        upgradeAllAtOnce();
        awaitVersions(cluster.node(3), release);
        assertDataIsKept();
        TestClient.login(cluster.node(1), "frank", "frank", "r").close();
    }

    private void upgradeAllAtOnce() throws Exception {
        for (NodeProcess node : cluster.nodes()) {
            node.stop();
        }
        for (NodeProcess node : cluster.nodes()) {
            startUpgraded(node);
        }
        cluster.awaitHealthy();
        assertLevelIsCurrent();
    }

    private void assertLevelIsCurrent() {
        for (NodeProcess node : cluster.nodes()) {
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> cluster.status(node),
                    () -> cluster.status(node).contains("Feature level: " + Cluster.CURRENT_LEVEL + "\n"));
        }
    }

    /** Forms a cluster of the earlier release, with two accounts and an offline message. */
    private void form(Path distribution) throws Exception {
        cluster = closing.add(ProcessCluster.onLoopback());
        cluster.nodes().forEach(node -> node.useDistribution(distribution));
        cluster.form();
        cluster.addUser("dave", "dave");
        cluster.addUser("erin", "erin");
        try (TestClient erin = TestClient.login(cluster.node(1), "erin", "erin", "r")) {
            erin.message("dave@" + ProcessCluster.DOMAIN, "from before the upgrade");
        }
    }

    private void createRoom() throws Exception {
        try (TestClient erin = TestClient.login(cluster.node(1), "erin", "erin", "r")) {
            MultiUserChat room = room(erin);
            room.create(Resourcepart.from("erin"));
            FillableForm form = room.getConfigurationForm().getFillableForm();
            form.setAnswer("muc#roomconfig_persistentroom", true);
            room.sendConfigurationForm(form);
            room.changeSubject("stays");
        }
    }

    private static void startUpgraded(NodeProcess node) throws IOException {
        node.useDistribution(NodeProcess.DISTRIBUTION);
        node.start();
        node.awaitConsole();
    }

    /** Starts one user on each edge and node. They write to each other and to a room, and resume their sessions. */
    private UserTrafficGenerator resumableUsers(List<InetSocketAddress> edges) {
        List<InetSocketAddress> addresses = new ArrayList<>(edges);
        cluster.nodes().forEach(node -> addresses.add(new InetSocketAddress(node.address(), node.clientPort())));
        Map<String, String> passwords = new LinkedHashMap<>();
        for (int i = 0; i < addresses.size(); i++) {
            cluster.addUser("user" + i, "password");
            passwords.put("user" + i + "@" + ProcessCluster.DOMAIN, "password");
        }
        UserTrafficGenerator users = closing.add(new UserTrafficGenerator(
                passwords, "busy@conference." + ProcessCluster.DOMAIN, addresses, System.out::println));
        users.connect();
        Await.untilTrue(Await.TIMEOUT, () -> "all users are connected", users::isFullyConnected);
        awaitAcknowledgements(users);
        users.resetCounts();
        users.send(SEND_INTERVAL_MILLIS);
        return users;
    }

    private static void awaitAcknowledgements(UserTrafficGenerator users) {
        long now = System.nanoTime();
        Await.untilTrue(Await.TIMEOUT, () -> "all users are served", () -> users.isAcknowledgedSince(now));
    }

    private static void assertNothingLost(UserTrafficGenerator users, List<NumberedStanzaFlow> flows) {
        users.stopSending();
        awaitAcknowledgements(users);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "all messages arrive; lost: "
                        + flows.stream().map(NumberedStanzaFlow::lost).toList(),
                () -> flows.stream().allMatch(flow -> flow.lost() == 0));
        for (NumberedStanzaFlow flow : flows) {
            assertTrue(flow.deliveredCount() > 0);
            assertEquals(0, flow.outOfOrder(), "duplicated or reordered messages");
            assertEquals(0, flow.returnedCount(), "returned messages");
        }
        assertEquals(0, users.newLogins(), "sessions that could not be resumed");
        assertEquals(0, users.left(), "departures from the room");
    }

    /** Waits until the last upgraded node shows the installed version for the upgraded nodes, and the earlier one for the others. */
    private void awaitVersions(NodeProcess lastUpgraded, ReleasedBuild earlier) throws Exception {
        String version = Shell.run(
                        NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString(), "version")
                .replaceAll("(?s)^Trestle |, Java .*", "");
        List<String> names = cluster.nodes().stream().map(NodeProcess::name).toList();
        int upgraded = names.indexOf(lastUpgraded.name()) + 1;
        List<String> expected = new ArrayList<>();
        expected.add("Version of " + String.join(", ", names.subList(0, upgraded)) + ": " + version);
        if (upgraded < names.size()) {
            expected.add("Version of " + String.join(", ", names.subList(upgraded, names.size())) + ": "
                    + earlier.reportedVersion());
        }
        Await.untilTrue(
                Await.TIMEOUT,
                () -> expected + " in " + cluster.status(lastUpgraded),
                () -> cluster.status(lastUpgraded).lines().toList().containsAll(expected));
    }

    private void awaitEdge() {
        for (NodeProcess node : cluster.nodes()) {
            Await.untilTrue(Await.TIMEOUT, () -> node.command("edge", "status"), () -> {
                AdminSocket.Answer answer = node.tryCommand("edge", "status", "--check");
                return answer != null && answer.succeeded();
            });
        }
    }

    /** Logs in through the edge, joins the space's call, and receives an own chat message back from the bridge. */
    private static void call(EdgeProcess edge, String text) throws IOException {
        try (RawClient erin = new RawClient(new DirectTls("xmpp-client").createSocket(), "127.0.0.1", edge.clients())) {
            erin.login(ProcessCluster.DOMAIN, "erin", "erin");
            String seat = BystanderFeatures.joinCall(erin, CALL_ID);
            erin.write("<message type='groupchat' id='" + UUID.randomUUID() + "' to='" + seat.split("/")[0] + "'><body>"
                    + text + "</body></message>");
            assertEquals(text, erin.await(text + "|<error.*?</error>"));
            erin.write("<presence type='unavailable' to='" + seat + "'/>");
            erin.await("type=.unavailable");
        }
    }

    private void assertDataIsKept() throws Exception {
        try (TestClient dave = TestClient.login(cluster.node(3), "dave", "dave", "r")) {
            dave.awaitBody("from before the upgrade");
        }
    }

    private void assertRoomIsKept() throws Exception {
        try (TestClient dave = TestClient.login(cluster.node(3), "dave", "dave", "r")) {
            MultiUserChat room = room(dave);
            room.join(Resourcepart.from("dave"));
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the room is unchanged: " + room.getSubject(),
                    () -> "stays".equals(room.getSubject()));
        }
    }

    private void assertCommandsAreKept(Set<String> before) {
        for (NodeProcess node : cluster.nodes()) {
            Set<String> now = readOnlyCommands(node);
            assertTrue(
                    now.containsAll(before),
                    () -> "this release answers every command that the earlier release answered: " + before);
            now.removeAll(before);
            now.removeIf(command -> command.endsWith(" follow")); // This command never exits.
            System.out.println(node + " answers the new commands: " + now);
            now.forEach(command -> assertFalse(node.command(command.split(" ")).isEmpty(), command));
        }
    }

    private static MultiUserChat room(TestClient who) throws Exception {
        return MultiUserChatManager.getInstanceFor(who.connection())
                .getMultiUserChat(JidCreate.entityBareFrom("talk@conference." + ProcessCluster.DOMAIN));
    }

    /** Returns the read-only commands that need no arguments. */
    private static Set<String> readOnlyCommands(NodeProcess node) {
        Set<String> found = READ_ONLY
                .matcher(node.command("help", "--json"))
                .results()
                .map((MatchResult command) -> command.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
        assertTrue(found.containsAll(List.of("xmpp status", "turn status")), found::toString);
        return found;
    }
}
