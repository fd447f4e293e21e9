package org.trestle.deploy.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;

/**
 * One Jitsi meeting behind real nginx with the shipped configuration, through restarts, crashes and a partition. A participant
 * chats all the time. Nobody may see anybody leave, and everybody must receive each message once and in order.
 */
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(400)
@Tag("system")
final class NginxIT {
    private static final String DOMAIN = "meet.test";
    private static final String MEETING = "standup";
    private static final long CHAT_INTERVAL_MILLIS = 100;

    private final TestResources closing = new TestResources();
    private final List<String> output = new CopyOnWriteArrayList<>();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<JitsiParticipant> participants = new ArrayList<>();
    private @Nullable Namespaces network;
    private ProcessCluster cluster;
    private Nginx nginx;
    private JitsiFocus focus;
    private JitsiParticipant ann;
    private JitsiParticipant bob;

    @BeforeAll
    @Timeout(400)
    void meet() throws Exception {
        Programs.needInCi("nginx");
        int webPort = Ports.free(1, List.of("127.0.0.1", "127.0.0.2", "127.0.0.3"));
        cluster = closing.add(newCluster());
        cluster.nodes()
                .forEach(node -> node.configure(
                        "trestle.listen.web = " + webPort + "\ntrestle.node.public-name = " + node.address()));
        cluster.form();
        nginx = closing.add(Nginx.start(cluster.nodes().stream()
                .map(node -> node.address() + ":" + webPort)
                .toList()));
        String password =
                group("focus@\\S+ has the password (\\S+)", cluster.node(1).command("xmpp", "jitsi", "enable", DOMAIN));
        focus = closing.add(new JitsiFocus(cluster.nodes(), DOMAIN, password));
        focus.open(MEETING + "@conference." + DOMAIN);
        ann = join();
        bob = join();

        ScheduledExecutorService chat = Executors.newSingleThreadScheduledExecutor();
        closing.add(chat::shutdownNow);
        chat.scheduleWithFixedDelay(this::chat, 0, CHAT_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private ProcessCluster newCluster() throws IOException, InterruptedException {
        try {
            Namespaces opened = closing.add(Namespaces.open());
            network = opened;
            return ProcessCluster.of(5222, opened::address, opened::wrapper).withCheapJava();
        } catch (IOException notPermitted) {
            System.out.println("the nodes run on loopback, without network namespaces: " + notPermitted.getMessage());
            return ProcessCluster.onLoopback().withCheapJava();
        }
    }

    @AfterAll
    void stop() {
        closing.close();
    }

    @Test
    @Order(1)
    void aDrainedNodeLosesNoSessionAndGetsNoNewClients() throws Exception {
        NodeProcess first = nodeOfParticipants();
        int resumptions = ann.resumptions();
        first.command("node", "drain", "--wait", "90");
        assertMeetingContinues();
        assertEquals(resumptions + 1, ann.resumptions());
        join();

        String sid = group(" sid='([^']+)'", bosh("rid='1' to='" + DOMAIN + "' wait='5' hold='1' ver='1.6'", ""));
        first.command("node", "drain", "off");
        String answer = bosh(
                "rid='2' sid='" + sid + "'", "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='ANONYMOUS'/>");
        assertTrue(answer.contains("<success"), "nginx finds the BOSH session on the second node: " + answer);
    }

    /** The first node stops with a plain SIGTERM. No step waits for the previous node to rejoin, or for the clients. */
    @Test
    @Order(2)
    void aQuickRollingRestartKeepsEverySession() throws Exception {
        for (NodeProcess node : cluster.nodes()) {
            if (node != cluster.node(1)) {
                node.command("node", "drain", "--wait", "90");
            }
            node.stop();
            node.start();
            node.awaitConsole();
        }
        cluster.awaitHealthy();
        assertMeetingContinues();
        assertTrue(focus.resumptions() > 0);
    }

    /** By now nginx has seen every node fail. */
    @Test
    @Order(3)
    void aCrashAfterEarlierFailuresKeepsEverySession() throws Exception {
        NodeProcess victim = nodeOfParticipants();
        victim.kill();
        assertMeetingContinues();
        join();
        victim.start();
        victim.awaitConsole();
        cluster.awaitHealthy();
    }

    /** The node stays reachable for nginx and the focus, but loses the other nodes. */
    @Test
    @Order(4)
    void aMeetingOnAFencedNodeFailsOver() throws Exception {
        assumeTrue(network != null, "a partition needs network namespaces");
        NodeProcess fenced = nodeOfParticipants();
        int number = cluster.nodes().indexOf(fenced) + 1;
        for (String direction : List.of("dport", "sport")) {
            Objects.requireNonNull(network).drop(number, true, "tcp " + direction + " " + fenced.clusterPort());
        }
        fenced.awaitLogged("NO QUORUM", Await.TIMEOUT);
        assertMeetingContinues();
        join();
        assertEquals("NO QUORUM", fenced.state());
        assertFalse(nginx.log().contains("no live upstreams") || nginx.log().contains("uninitialized"), nginx.log());
    }

    private JitsiParticipant join() throws Exception {
        JitsiParticipant participant = closing.add(JitsiParticipant.join(nginx.site(), DOMAIN, MEETING));
        participants.add(participant);
        return participant;
    }

    private void chat() {
        String text = Integer.toString(output.size());
        output.add(text);
        ann.sendMessage(text);
    }

    /** The node with most sessions, since all participants of a meeting prefer the same node. */
    private NodeProcess nodeOfParticipants() {
        return cluster.nodes().stream()
                .max((one, other) -> Integer.compare(sessions(one), sessions(other)))
                .orElseThrow();
    }

    private static int sessions(NodeProcess node) {
        return Integer.parseInt(group("\"sessions\":(\\d+)", node.command("node", "status", "--json")));
    }

    /** Waits for a message that is sent after this call. */
    private void assertMeetingContinues() {
        int count = output.size() + 1;
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "every participant has " + count + " messages; the log of nginx: " + nginx.log(),
                () -> {
                    for (JitsiParticipant participant : participants) {
                        assertEquals(List.of(), participant.faults(), this::logs);
                    }
                    assertEquals(List.of(), focus.faults(), this::logs);
                    return receivers().stream().allMatch(messages -> messages.size() >= count);
                });
        for (List<String> messages : receivers()) {
            assertEquals(List.copyOf(output).subList(0, count), messages.subList(0, count));
        }
    }

    private String logs() {
        return cluster.nodes().stream()
                .map(node -> node + " logged:\n" + node.tail())
                .collect(Collectors.joining("\n", "", "\nnginx logged:\n" + nginx.log()));
    }

    private List<List<String>> receivers() {
        return List.of(focus.messages(), ann.messages(), bob.messages());
    }

    private String bosh(String attributes, String content) throws IOException, InterruptedException {
        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(URI.create("http://" + nginx.site() + "/http-bind?room=" + MEETING))
                        .POST(HttpRequest.BodyPublishers.ofString(
                                "<body xmlns='http://jabber.org/protocol/httpbind' xmlns:xmpp='urn:xmpp:xbosh'"
                                        + " xmpp:version='1.0' " + attributes + ">" + content + "</body>"))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response.body());
        return response.body();
    }

    private static String group(String regex, String text) {
        Matcher matcher = Pattern.compile(regex).matcher(text);
        assertTrue(matcher.find(), regex + " is not in: " + text);
        return matcher.group(1);
    }
}
