package org.trestle.deploy.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jivesoftware.smack.packet.StanzaBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.PageScript;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.TestComponent;

/** An operator's routine work in Chromium, on three nodes that then fail. The steps are in {@code src/test/javascript/routine.mjs}. */
@Timeout(1200)
@Tag("browser")
final class RoutineWorkIT {
    private static final String PASSWORD = "operator's long password";
    private static final String BRIDGE = "cb1." + ProcessCluster.DOMAIN;

    private final List<String> notifications = new CopyOnWriteArrayList<>();
    private final List<TestClient> clients = new ArrayList<>();
    private final List<TestComponent> bridges = new ArrayList<>();

    @TempDir
    Path backups;

    @Test
    void eachSubjectHasItsPageAndNoneStatesSomethingFalse() throws Exception {
        PageScript.need();
        HttpServer webhook = startWebhook();
        try (ProcessCluster cluster = ProcessCluster.onLoopback().withCheapJava()) {
            String url = "http://127.0.0.1:" + webhook.getAddress().getPort() + "/";
            cluster.nodes().forEach(node -> node.configure("trestle.alarms.webhook.url = \"" + url + "\""));
            cluster.form();
            NodeProcess node = cluster.node(1);
            node.commandWithInput(PASSWORD + "\n", "user", "add", "admin", "admin", "--password-file", "-");
            cluster.addUser("alice", PASSWORD);
            cluster.addBridge("cb1");
            connectBridge(cluster, 2);
            assertTrue(node.command("dns", "check").contains("need no DNS records"));

            List<String> steps = PageScript.run(
                    "routine.mjs",
                    Map.of("PASSWORD", PASSWORD, "BACKUPS", backups.toString()),
                    actions(cluster),
                    "https://" + node.address() + ":" + node.sharedPort() + "/");

            assertEquals(
                    "firstDashboard backups scheduledBackup operators bridgeTraffic secretRotation harmlessForms unansweredRequests settingsExport keyboardAlone drain "
                            + "alarmAndWebhook lostQuorum",
                    String.join(" ", steps));
        } finally {
            webhook.stop(0);
            clients.forEach(TestClient::cut);
            for (TestComponent bridge : bridges) {
                bridge.close();
            }
        }
    }

    private Map<String, PageScript.Action> actions(ProcessCluster cluster) {
        NodeProcess node = cluster.node(1);
        Map<String, PageScript.Action> actions = new HashMap<>(Map.of(
                "ADD A USER", () -> cluster.addUser("bob", PASSWORD),
                "DELETE THE BACKUPS", this::deleteBackups,
                "EXPECT A DRAIN",
                        () -> assertTrue(
                                node.command("node", "status", "--json").contains("\"draining\":true")),
                "KILL NODE3", cluster.node(3)::kill,
                "EXPECT THE WEBHOOK",
                        () -> Await.untilTrue(
                                Await.TIMEOUT,
                                () -> "the webhook has the alarm: " + notifications,
                                () -> notifications.stream()
                                        .anyMatch(body ->
                                                body.contains("xmppClusterPeerMissing") && body.contains("node3"))),
                "RECONNECT WITH THE NEW SECRET",
                        () -> {
                            connectBridge(cluster, 2);
                            bridges.remove(0).close();
                            Await.untilTrue(
                                    Await.TIMEOUT,
                                    () -> "nobody uses the old secret",
                                    () -> node.command("xmpp", "callbridge", "status", "--json")
                                            .contains("\"users\":[]"));
                        },
                "CONNECT TO NODE1",
                        () -> {
                            connectBridge(cluster, 1);
                            clients.add(TestClient.login(node, "alice", PASSWORD, "desk"));
                        },
                "KILL NODE2", cluster.node(2)::kill,
                "RESTART NODE1",
                        () -> {
                            node.kill();
                            node.start();
                            node.awaitConsole();
                        },
                "EXPECT NO CONNECTIONS", () -> assertNoConnections(node)));
        actions.put("SEND THREE MESSAGES TO THE BRIDGE", () -> {
            try (TestClient alice = TestClient.login(node, "alice", PASSWORD, "phone")) {
                for (int i = 0; i < 3; i++) {
                    alice.connection()
                            .sendStanza(StanzaBuilder.buildMessage()
                                    .to(BRIDGE)
                                    .setBody("Hello")
                                    .build());
                }
            }
        });
        return actions;
    }

    private void connectBridge(ProcessCluster cluster, int node) throws Exception {
        String secret = cluster.node(1)
                .command("xmpp", "callbridge", "list", "--show-secrets", "--json")
                .replaceFirst("(?s).*?\"secret\":\"([^\"]+).*", "$1");
        bridges.add(TestComponent.connect(cluster.components(node), BRIDGE, secret));
    }

    private static void assertNoConnections(NodeProcess node) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the node has lost its quorum",
                () -> node.state().equals("NO QUORUM"));
        for (String command :
                List.of("xmpp callbridge list", "xmpp callbridge status", "xmpp user list", "xmpp load")) {
            String answer = node.command((command + " --json").split(" "));
            assertFalse(
                    answer.matches("(?s).*\"(connectedTo\":\\[\"|sessions\":\\d|nodes\":\\[\"|role\":\"active).*"),
                    answer);
        }
    }

    private void deleteBackups() throws IOException {
        try (Stream<Path> files = Files.list(backups)) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".bak")).toList()) {
                Files.delete(file);
            }
        }
    }

    private HttpServer startWebhook() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            notifications.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        server.start();
        return server;
    }
}
