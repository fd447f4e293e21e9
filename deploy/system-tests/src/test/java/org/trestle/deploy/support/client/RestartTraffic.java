package org.trestle.deploy.support.client;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.trestle.deploy.bridge.BridgeTrafficGenerator;
import org.trestle.deploy.bridge.NumberedStanzaFlow;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;

/**
 * Three users and two call bridges that exchange messages continuously while each node in turn is drained and
 * restarted.
 */
public final class RestartTraffic implements AutoCloseable {
    private static final List<String> USERS = List.of("alice", "bob", "carol");
    private static final long EVERY_MILLIS = 20;

    private final TestResources closing = new TestResources();
    private final MessageTracker tracker = new MessageTracker();
    private final List<ChatTrafficClient> users = new ArrayList<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final ProcessCluster cluster;
    private final BridgeTrafficGenerator bridges;
    private int turn;

    /** Starts the traffic once all clients are connected. */
    public RestartTraffic(ProcessCluster cluster) {
        this.cluster = cluster;
        for (String name : USERS) {
            cluster.addUser(name, name);
        }
        Map<String, String> secrets = Map.of(
                "cb1." + ProcessCluster.DOMAIN,
                cluster.addBridge("cb1"),
                "cb2." + ProcessCluster.DOMAIN,
                cluster.addBridge("cb2"));
        List<InetSocketAddress> ports =
                Stream.of(1, 2, 3).map(cluster::components).toList();
        bridges = closing.add(new BridgeTrafficGenerator(secrets, ports, line -> {}));
        for (int i = 0; i < USERS.size(); i++) {
            String name = USERS.get(i);
            users.add(closing.add(new ChatTrafficClient(name, name, cluster.nodes(), i, tracker)));
        }
        bridges.connect();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "all clients are connected",
                () -> users.stream().allMatch(ChatTrafficClient::ready));
        bridges.send(EVERY_MILLIS);
        timer.scheduleAtFixedRate(this::write, 0, EVERY_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void write() {
        turn++;
        users.get(turn % USERS.size()).write(USERS.get(turn / USERS.size() % USERS.size()));
    }

    /** Drains and restarts a node, and waits until the cluster has recovered. */
    public void restart(NodeProcess node) throws Exception {
        drain(node);
        assertNotEquals("LEADER", node.state());
        node.stop();
        node.start();
        node.awaitConsole();
        cluster.awaitHealthy();
    }

    /** Retries while the previous node is still marked as draining. Older releases word that refusal differently. */
    public static void drain(NodeProcess node) {
        Await.until(Await.TIMEOUT, () -> node.name() + " is drained", () -> {
            AdminSocket.Answer answer = node.tryCommand("node", "drain", "--wait", "90");
            boolean early = answer != null
                    && !answer.succeeded()
                    && (answer.text().contains("is already draining")
                            || answer.text().contains("is being emptied already"));
            if (answer != null && !answer.succeeded() && !early) {
                throw new AssertionError(node.name() + "$ node drain --wait 90\n" + answer.text());
            }
            return answer == null || early ? null : answer;
        });
    }

    /** Stops the traffic, and waits until each message has been delivered or returned. */
    public void assertNothingLost(String what) throws InterruptedException {
        timer.shutdown();
        assertTrue(timer.awaitTermination(60, TimeUnit.SECONDS));
        bridges.stopSending();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "everything has arrived: " + tracker.count() + " " + tracker.missing()
                        + "; lost between call bridges: " + lost(),
                () -> tracker.count().missing() == 0 && lost() == 0);
        MessageTracker.Count count = tracker.count();
        System.out.println(what + ": " + count + "; lost between call bridges: " + lost()
                + "; the highest latency of a message was "
                + tracker.longest().toMillis() + " ms, of a stanza between call bridges "
                + bridges.exchanges().stream()
                        .mapToLong(NumberedStanzaFlow::longestMillis)
                        .max()
                        .orElse(0) + " ms");
        assertTrue(count.delivered() > 100L * USERS.size(), "users sent messages: " + count);
        for (NumberedStanzaFlow exchange : bridges.exchanges()) {
            assertTrue(exchange.deliveredCount() > 0);
        }
    }

    private long lost() {
        return bridges.exchanges().stream().mapToLong(NumberedStanzaFlow::lost).sum();
    }

    @Override
    public void close() {
        timer.shutdownNow();
        closing.close();
    }
}
