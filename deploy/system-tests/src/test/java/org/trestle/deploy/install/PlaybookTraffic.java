package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.install.AnsibleExample.DOMAIN;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.trestle.deploy.bridge.NumberedStanzaFlow;
import org.trestle.deploy.bridge.PlainComponentTraffic;
import org.trestle.deploy.bridge.UserTrafficGenerator;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;

/**
 * The users of a cluster that a playbook changes: three who chat and resume their sessions, two call bridges behind a
 * connector, and one user who keeps logging in to each node.
 */
final class PlaybookTraffic implements AutoCloseable {
    private static final List<String> USERS = List.of("alice", "bob", "carol");
    private static final String VISITOR = "dave";
    private static final String PASSWORD = "the-correct-password";
    private static final long INTERVAL_MILLIS = 200;
    private static final Pattern PERMANENT_REFUSAL = Pattern.compile("not-authorized|host-unknown");

    private final TestResources closing = new TestResources();
    private final List<String> refusals = new CopyOnWriteArrayList<>();
    private final Set<InetSocketAddress> visited = ConcurrentHashMap.newKeySet();
    private final List<InetSocketAddress> nodes;
    private UserTrafficGenerator users;
    private PlainComponentTraffic bridges;
    private ConnectorProcess connector;

    PlaybookTraffic(Namespaces network) {
        nodes = SystemdMachines.ALL.stream()
                .map(node -> new InetSocketAddress(network.address(node), 5222))
                .toList();
    }

    void start(SystemdMachines machines, AnsibleExample example, Path directory)
            throws IOException, InterruptedException {
        machines.run(
                1,
                "printf '%s@" + DOMAIN + "," + PASSWORD + "\\n' " + VISITOR + " " + String.join(" ", USERS)
                        + " >/users.csv && xmpp user import /users.csv");
        machines.run(1, "trestle connector init cb1 cb2 --output /connector.conf");
        Files.writeString(
                Files.createDirectory(directory).resolve("connector.conf"), machines.run(1, "cat /connector.conf"));
        connector = closing.add(new ConnectorProcess(directory));
        connector.start();
        bridges = closing.add(new PlainComponentTraffic(
                Map.of("cb1." + DOMAIN, example.secret("cb1"), "cb2." + DOMAIN, example.secret("cb2")), null));
        bridges.start(new InetSocketAddress("127.0.0.1", connector.componentPort()), INTERVAL_MILLIS);

        Map<String, String> passwords = new HashMap<>();
        USERS.forEach(name -> passwords.put(name + "@" + DOMAIN, PASSWORD));
        users = closing.add(new UserTrafficGenerator(passwords, "talk@conference." + DOMAIN, nodes, this::record));
        users.connect();
        Await.untilTrue(Await.TIMEOUT, () -> "all users are connected", users::isFullyConnected);
        awaitAcknowledgements();
        users.resetCounts();
        users.send(INTERVAL_MILLIS);

        ScheduledExecutorService visitor = Executors.newSingleThreadScheduledExecutor();
        closing.add(visitor::shutdownNow);
        visitor.scheduleWithFixedDelay(() -> nodes.forEach(this::visit), 0, 1, TimeUnit.SECONDS);
    }

    /** Verifies that a user who was created for the traffic can log in on every node. */
    void assertLoginsWork() {
        visited.clear();
        nodes.forEach(this::visit);
        assertEquals(Set.copyOf(nodes), visited, refusals::toString);
    }

    private void visit(InetSocketAddress node) {
        try (RawClient client = new RawClient(new DirectTls("xmpp-client").createSocket(), "0.0.0.0", node)) {
            client.login(DOMAIN, VISITOR, PASSWORD);
            visited.add(node);
        } catch (IOException failure) {
            record(VISITOR + " at " + node + ": " + failure);
        }
    }

    private void record(String event) {
        if (PERMANENT_REFUSAL.matcher(event).find()) {
            refusals.add(event);
        }
    }

    private void awaitAcknowledgements() {
        long now = System.nanoTime();
        Await.untilTrue(Await.TIMEOUT, () -> "all users get an acknowledgement", () -> {
            users.requestAcknowledgements(now);
            return users.isAcknowledgedSince(now);
        });
    }

    /** Verifies that every node accepts logins and that no session has ended. Then puts a user on each node again. */
    void assertUninterrupted(String step) throws IOException {
        visited.clear();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> step + ": every node accepts a login: " + visited + refusals,
                () -> visited.containsAll(nodes));
        awaitAcknowledgements();
        awaitBridges();
        assertEquals(List.of(), refusals, step);
        assertEquals(0, users.newLogins(), step + ": lost sessions");
        assertEquals(0, users.left(), step + ": departures from the room");
        System.out.println("measured: " + step + " paused the bridges for " + bridges.takeLongestPauseMillis() + " ms");
        users.reconnectToPreferredNodes();
        awaitAcknowledgements();
    }

    /** Stops sending, and verifies that every stanza has arrived in order. */
    void assertAllDelivered() {
        users.stopSending();
        bridges.stopSending();
        awaitBridges();
        for (NumberedStanzaFlow flow : users.exchanges()) {
            Await.untilTrue(Await.TIMEOUT, () -> "all messages arrive: " + flow, () -> flow.lost() == 0);
            assertTrue(
                    flow.deliveredCount() > 0 && flow.returnedCount() == 0 && flow.outOfOrder() == 0, flow::toString);
        }
        System.out.println("measured: " + bridges.sent() + " stanzas of bridges and "
                + users.exchanges().stream()
                        .mapToLong(NumberedStanzaFlow::deliveredCount)
                        .sum() + " of users arrived");
    }

    private void awaitBridges() {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the bridges' stanzas arrive: " + bridges + "\n" + connector.log(),
                bridges.delivery()::getAsBoolean);
        assertEquals(List.of(), bridges.problems(), connector::log);
        connector.log().lines().forEach(this::record);
    }

    @Override
    public void close() {
        closing.close();
    }
}
