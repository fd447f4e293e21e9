package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.Presence;
import org.jivesoftware.smack.packet.Stanza;
import org.jivesoftware.smack.packet.StanzaBuilder;
import org.jivesoftware.smackx.ping.PingManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.trestle.deploy.histories.Fault;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RestartTraffic;

/**
 * Runs instances of a slixmpp component and of a Smack focus behind two connectors, while their hosts and nodes fail. The timeouts
 * of the lease are the defaults. A stopped connector stands for a host that has died and may return.
 */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class BridgeInstancesIT {
    private static final String JITSI = "meet." + ProcessCluster.DOMAIN;
    private static final String FOCUS = "focus@auth." + JITSI;
    private static final String USER = "alice@" + ProcessCluster.DOMAIN;
    private static final List<String> BRIDGES = List.of("paused", "doubled", "reloaded", "dying");
    private static final Duration TAKEOVER = Duration.ofSeconds(10);
    private static final Duration JICOFO_REPLY_TIMEOUT = Duration.ofSeconds(15);

    private final TestResources closing = new TestResources();
    private final Map<String, String> secrets = new HashMap<>();
    private final List<Stanza> atUser = new CopyOnWriteArrayList<>();
    private TestResources programs;
    private Namespaces network;
    private ProcessCluster cluster;
    private ConnectorProcess first;
    private ConnectorProcess second;
    private SmackService user;
    private String password;

    @BeforeAll
    void start() throws Exception {
        Programs.needPythonModule("slixmpp");
        network = closing.add(Namespaces.open());
        cluster = closing.add(
                ProcessCluster.of(5222, network::address, network::wrapper).withDefaultTimeouts());
        cluster.form();
        NodeProcess node = cluster.node(1);
        BRIDGES.forEach(name -> secrets.put(name, cluster.addBridge(name)));
        password = Pattern.compile("focus@\\S+ has the password (\\S+)")
                .matcher(node.command("xmpp", "jitsi", "enable", JITSI))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
        node.commandWithInput("secret\n", "xmpp", "user", "add", "alice", "--password-file", "-");
        first = startConnector("first");
        second = startConnector("second");
        user = closing.add(new SmackService(second, USER, "secret", false, atUser::add))
                .login();
    }

    private ConnectorProcess startConnector(String name) throws IOException {
        ConnectorProcess connector =
                closing.add(new ConnectorProcess(cluster.node(1), name, BRIDGES.toArray(String[]::new)));
        connector.start();
        return connector;
    }

    @BeforeEach
    void awaitCluster() {
        programs = new TestResources();
        atUser.clear();
        cluster.awaitHealthy();
    }

    @AfterEach
    void stopPrograms() throws Exception {
        first.signal("CONT");
        programs.close();
    }

    @AfterAll
    void stop() {
        closing.close();
    }

    @Test
    void aStandbyFocusTakesOverFromADeadHostButNotFromADeadNode() throws Exception {
        SmackService active = focus(first).login();
        SmackService standby = focus(second);
        CompletableFuture<Void> takenOver = logInLikeJicofo(standby);
        awaitStatus("focus", second.instance() + " at \\S+, standby");

        int node = nodeOf(FOCUS);
        network.setLinkUp(node, false);
        cluster.node(node).kill();
        assertAnswered(active, "");
        network.setLinkUp(node, true);
        cluster.node(node).start();
        cluster.awaitHealthy();
        assertAnswered(active, "");
        assertFalse(takenOver.isDone());
        awaitStatus("focus", "Ping +: \\d+ ms");

        first.signal("STOP");
        awaitWithin(TAKEOVER, "the standby focus logs in", takenOver::isDone);
        assertAnswered(standby, "");
        first.signal("CONT");
        await(
                "the former focus gets a stream error",
                () -> active.failures().toString().contains("connection-timeout"));
    }

    @Test
    void aNetworkOutageOfTwentySecondsIsOnlyAPause() throws Exception {
        Bridge bridge = new Bridge(first, "paused").announce();
        String room = "room@conference." + ProcessCluster.DOMAIN;
        bridge.program.send("<presence from='" + bridge.domain + "' to='" + room
                + "/bridge'><x xmlns='http://jabber.org/protocol/muc'/></presence>");
        for (int node = 1; node <= 3; node++) {
            network.drop(node, true, "tcp dport 5223");
        }
        List<String> sent = new ArrayList<>();
        for (int seconds = 0; seconds < 20; seconds++) {
            sent.add(bridge.sendFromUser());
            Fault.pause(1000);
        }
        for (int node = 1; node <= 3; node++) {
            network.dropNothing(node);
        }

        bridge.program.send("<message from='" + bridge.domain + "' to='" + room
                + "' type='groupchat' id='echo'><body>back</body></message>");
        await("the bridge is still in its room", () -> bridge.received.contains("groupchat echo"));
        bridge.assertReceives();
        assertEquals(sent, bridge.received.stream().filter(sent::contains).toList());
        assertEquals(List.of(Presence.Type.available), bridge.presenceAtUser());
    }

    @Test
    void onlyAnInstancesOwnFailureOrTheCommandChangesTheActiveOne() throws Exception {
        Bridge active = new Bridge(first, "doubled").announce();
        Bridge standby = new Bridge(second, "doubled").awaitListed();
        for (NodeProcess node : cluster.nodes()) {
            RestartTraffic.drain(node);
            active.assertReceives();
            node.command("node", "undrain");
            cluster.awaitHealthy();
        }
        assertEquals(List.of(), standby.program.events());

        first.signal("STOP");
        String waiting = active.sendFromUser();
        awaitWithin(
                TAKEOVER,
                "the standby connects",
                () -> !standby.program.events().isEmpty());
        active.program.send("<message from='" + active.domain + "' to='" + USER + "/alice' id='fenced'/>");
        first.signal("CONT");
        active.program.await("closed connection-timeout");
        Bridge returned = new Bridge(first, "doubled").awaitListed();
        standby.announce().assertReceives();
        assertTrue(standby.received.contains(waiting));
        assertEquals(
                List.of(Presence.Type.available, Presence.Type.unavailable, Presence.Type.available),
                standby.presenceAtUser());

        cluster.node(2).command("xmpp", "callbridge", "switch", "doubled");
        standby.program.await("closed connection-timeout");
        returned.assertReceives();

        Bridge last = new Bridge(second, "doubled").awaitListed();
        returned.program.close();
        awaitWithin(
                Duration.ofSeconds(1),
                "the standby follows an exit",
                () -> !last.program.events().isEmpty());
        awaitStatus("doubled", "(?s)Backlog +: 0 .* \\d+ ms.*closed.*switched.*unreachable");
        assertTrue(atUser.stream().noneMatch(each -> "fenced".equals(each.getStanzaId())));
    }

    /** {@code PackageIT} covers the upgrade of the package. */
    @Test
    void aSecretIsAddedWithoutEndingAStream() throws Exception {
        Bridge bridge = new Bridge(first, "reloaded").announce();
        SmackService focus = focus(first).login();
        secrets.put("added", cluster.addBridge("added"));
        first.configure("secrets += \"added=" + secrets.get("added") + "\"");
        first.signal("HUP");
        await("the connector reloads", () -> first.log().contains("reloaded the configuration"));

        new Bridge(first, "added").announce().assertReceives();
        bridge.assertReceives();
        assertAnswered(focus, "");
    }

    @Test
    void aNodeThatSendsHeartbeatsButMakesNoProgressIsLeftBeforeJicofoGivesUp() throws Exception {
        SmackService focus = focus(first).login();
        int node = nodeOf(FOCUS);
        network.drop(node, true, "ip saddr " + network.address(254) + " meta length gt 1400");
        try {
            assertAnswered(focus, "x".repeat(4000));
            assertNotEquals(node, nodeOf(FOCUS));
        } finally {
            network.dropNothing(node);
        }
    }

    @Test
    void theStatusAndAnAlarmNameADeadBridge() throws Exception {
        Bridge bridge = new Bridge(first, "dying").announce();
        awaitStatus("dying", "Ping +: \\d+ ms");
        first.signal("STOP");
        bridge.sendFromUser();
        awaitStatus("dying", "(?s)unreachable.*Backlog +: 1 ");
        Pattern alarm = Pattern.compile("xmppComponentMissing[^}]*dying");
        await(
                "an alarm names the bridge",
                () -> alarm.matcher(String.valueOf(cluster.node(1).tryCommand("xmpp", "alarms", "--json")))
                        .find());
        await("the user sees the bridge leave", () -> bridge.presenceAtUser().contains(Presence.Type.unavailable));
        first.signal("CONT");
        bridge.program.await("closed connection-timeout");
    }

    private SmackService focus(ConnectorProcess connector) throws Exception {
        SmackService focus = programs.add(new SmackService(connector, FOCUS, password, true, stanza -> {}));
        focus.connection().setReplyTimeout(JICOFO_REPLY_TIMEOUT.toMillis());
        return focus;
    }

    /** Repeats a refused login after a second. */
    private CompletableFuture<Void> logInLikeJicofo(SmackService service) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
        programs.add(thread::shutdownNow);
        thread.scheduleWithFixedDelay(
                () -> {
                    try {
                        service.login();
                        done.complete(null);
                        thread.shutdown();
                    } catch (Exception refused) {
                        service.connection().disconnect();
                    }
                },
                0,
                1,
                TimeUnit.SECONDS);
        return done;
    }

    /** Sends presence with this status, and then a ping, which must be answered within the service's timeout. */
    private static void assertAnswered(SmackService service, String status) throws Exception {
        service.connection()
                .sendStanza(StanzaBuilder.buildPresence().setStatus(status).build());
        assertTrue(PingManager.getInstanceFor(service.connection()).pingMyServer(false));
        assertEquals(List.of(), service.failures());
    }

    private int nodeOf(String peer) {
        String address = first.nodeOf(peer);
        return Integer.parseInt(address.substring(address.lastIndexOf('.') + 1));
    }

    private void awaitStatus(String name, String pattern) {
        Supplier<String> status = () -> cluster.node(1).command("xmpp", "callbridge", "status", name);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> pattern + " is in:\n" + status.get(),
                () -> Pattern.compile(pattern).matcher(status.get()).find());
    }

    private long await(String goal, Supplier<Boolean> condition) {
        return Await.untilTrue(Await.TIMEOUT, () -> goal + "\n" + first.log() + "\n" + second.log(), condition);
    }

    private void awaitWithin(Duration limit, String goal, Supplier<Boolean> condition) {
        long millis = await(goal, condition);
        System.out.println("instances: " + goal + " after " + millis + " ms");
        assertTrue(millis <= limit.toMillis(), goal + " only after " + millis + " ms");
    }

    /** One run of the component's program. */
    private final class Bridge {
        final List<String> received = new CopyOnWriteArrayList<>();
        final ConnectorProcess connector;
        final String domain;
        final SlixmppComponent program;

        Bridge(ConnectorProcess connector, String name) throws IOException {
            this.connector = connector;
            domain = name + "." + ProcessCluster.DOMAIN;
            program = programs.add(new SlixmppComponent(
                    connector.componentPort(),
                    domain,
                    Objects.requireNonNull(secrets.get(name)),
                    (from, type, id) -> received.add(type + " " + id)));
        }

        Bridge announce() {
            program.await("connected");
            String id = UUID.randomUUID().toString();
            program.send("<presence from='" + domain + "' to='" + USER + "/alice' id='" + id + "'/>");
            await("the user sees the bridge", () -> atUser.stream().anyMatch(each -> id.equals(each.getStanzaId())));
            return this;
        }

        Bridge awaitListed() {
            awaitStatus(domain, connector.instance() + " at \\S+, standby");
            return this;
        }

        List<Presence.Type> presenceAtUser() {
            return atUser.stream()
                    .filter(each -> each instanceof Presence && domain.equals(String.valueOf(each.getFrom())))
                    .map(each -> ((Presence) each).getType())
                    .toList();
        }

        /** Returns the entry that the message will have in {@link #received}. */
        String sendFromUser() throws Exception {
            String id = UUID.randomUUID().toString();
            user.connection()
                    .sendStanza(StanzaBuilder.buildMessage(id)
                            .to(domain)
                            .ofType(Message.Type.chat)
                            .build());
            return "chat " + id;
        }

        void assertReceives() throws Exception {
            String message = sendFromUser();
            await("the bridge gets a message", () -> received.contains(message));
            assertEquals(List.of("connected"), program.events());
        }
    }
}
