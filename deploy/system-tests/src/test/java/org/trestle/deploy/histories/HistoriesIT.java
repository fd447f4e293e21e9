package org.trestle.deploy.histories;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.trestle.deploy.histories.ClusterHistory.ROOM;
import static org.trestle.deploy.histories.Fault.pause;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.backup.Rollback;
import org.trestle.deploy.bridge.JidConflictSimulator;
import org.trestle.deploy.bridge.JoinLeaveRoomClient;
import org.trestle.deploy.bridge.OperatorWriteSimulator;
import org.trestle.deploy.bridge.UserTrafficGenerator;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;
import org.trestle.deploy.history.HistoryVerdict;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.FakeTime;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;

/**
 * Records what users send and receive during failures and maintenance, and checks that history against the delivery guarantee. A broken
 * rule always fails the test. {@code deploy/histories} runs it with more cycles.
 *
 * <p>Only the faults {@code power-cut} and {@code blackout} lose cached writes. Their nodes run on a FUSE disk, which drops a random half of
 * the blocks that it had not yet stored.
 */
@Tag("system")
final class HistoriesIT {
    private static final String FAULTS = System.getProperty(
            "trestle.faults", "stall-store,concurrent-commands,cut,drain,rollback,no-quorum,double-kill");
    private static final int CYCLES = Integer.getInteger("trestle.cycles", faults().size());
    /** The number of violations shown for each rule. */
    private static final int SHOWN = 3;

    private static final long EVERY_MILLIS = Long.getLong("trestle.every", 50);
    private static final long LEASE_MILLIS = Long.getLong("trestle.lease", 2_000);
    /**
     * Overrides the longer timeouts of {@link NodeProcess}. With the default lease, the other values are the defaults
     * too.
     */
    private static final String DEFAULTS = "trestle.cluster { election = " + 3 * LEASE_MILLIS / 20 + " ms, lease = "
            + LEASE_MILLIS + " ms, submit = " + 5 * LEASE_MILLIS / 2 + " ms }";

    static final List<String> USERS = List.of("alice", "bob", "carol");
    private static final long PRESENCE_MILLIS = 300;

    private final TestResources closing = new TestResources();
    private final long seed = Long.getLong("trestle.seed", 1);
    private final Random random = new Random(seed);
    private final Path file = Path.of(System.getProperty("trestle.history", "target/history.txt"));
    private Fault.Environment scene;
    private HistoryFile history;
    private StoredContent content;
    private UserTrafficGenerator userTraffic;
    private JidConflictSimulator rover;
    private OperatorWriteSimulator writes;
    private ComponentsBehindConnector components;

    @BeforeEach
    void form() throws Exception {
        Namespaces network;
        try {
            network = closing.add(Namespaces.open());
        } catch (IOException notPermitted) {
            abort("SKIPPED: network namespaces cannot be made here: " + notPermitted.getMessage());
            return;
        }
        history = closing.add(new HistoryFile(file));
        content = new StoredContent(history, seed);
        FakeTime time = closing.add(new FakeTime());
        ProcessCluster cluster = closing.add(
                ProcessCluster.of(5222, network::address, node -> wrapper(network.wrapper(node), node, time)));
        NodeDisks disks = new NodeDisks(cluster, faults(), random, closing);
        cluster.nodes().forEach(node -> node.configure(DEFAULTS));
        cluster.form();
        ClusterHistory.recordLogs(cluster.nodes(), LEASE_MILLIS, history);
        components = closing.add(new ComponentsBehindConnector(cluster, history));
        scene = new Fault.Environment(
                cluster,
                network,
                random,
                time,
                history,
                disks,
                new StalledDisks(cluster, content, disks),
                populate(cluster));
    }

    private static List<String> wrapper(List<String> network, int node, FakeTime time) {
        return node == Fault.Environment.CLOCK
                ? Stream.concat(network.stream(), time.wrapper().stream()).toList()
                : network;
    }

    private Rollback populate(ProcessCluster cluster) {
        Map<String, String> passwords = new LinkedHashMap<>();
        for (String name : USERS) {
            cluster.addUser(name, "password of " + name);
            passwords.put(name + "@" + ProcessCluster.DOMAIN, "password of " + name);
        }
        cluster.addUser(StoredContent.USER, StoredContent.PASSWORD);
        ClusterHistory.publishRooms(cluster.node(1));
        if (faults().contains(Fault.BLACKOUT)) {
            // A blackout ends all sessions, and a temporary room would end with them, including its archive.
            cluster.node(1).command("xmpp", "room", "defaults", "set", "--persistent", "on");
        }
        cluster.addUser("rover", "password of rover");
        List<InetSocketAddress> clients = cluster.nodes().stream()
                .map(node -> new InetSocketAddress(node.address(), node.clientPort()))
                .toList();
        userTraffic = closing.add(new UserTrafficGenerator(passwords, ROOM, clients, line -> {}, history));
        rover = closing.add(
                new JidConflictSimulator("rover@" + ProcessCluster.DOMAIN, "password of rover", clients, history));
        writes = new OperatorWriteSimulator(
                cluster.nodes().stream().map(NodeProcess::directory).toList(), Duration.ofMillis(500), history);
        return new Rollback(
                visitor(cluster, "dave", clients),
                visitor(cluster, "erin", clients),
                cluster.node(1).directory().getParent(),
                history);
    }

    private JoinLeaveRoomClient visitor(ProcessCluster cluster, String name, List<InetSocketAddress> nodes) {
        cluster.addUser(name, "password of " + name);
        return closing.add(new JoinLeaveRoomClient(
                name + "@" + ProcessCluster.DOMAIN, "password of " + name, ROOM, nodes, history));
    }

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.DAYS)
    void everyRuleHolds() throws Exception {
        Throwable unfinished = null;
        try {
            record();
        } catch (AssertionError | IllegalStateException failed) {
            unfinished = failed; // The history up to this point may show the reason.
        }
        history.close();

        HistoryVerdict verdict = HistoryVerdict.on(file);
        String words = verdict.report(SHOWN);
        System.out.println(verdict.table() + "\n" + words + "in " + file.toAbsolutePath());
        if (unfinished != null) {
            throw new AssertionError(unfinished.getMessage() + "\nThe unfinished history:\n" + words, unfinished);
        }
        String measured = System.getProperty("trestle.measured");
        if (measured != null) {
            Files.writeString(Path.of(measured), report(verdict));
        }
        assertTrue(verdict.holds(), words);
    }

    private void record() throws IOException, InterruptedException {
        components.start(3 * EVERY_MILLIS);
        userTraffic.connect();
        scene.rollback().leaver().connect();
        scene.rollback().joiner().connect();
        rover.move();
        Await.untilTrue(Await.TIMEOUT, () -> "all users are connected", userTraffic::isFullyConnected);
        userTraffic.changePresence(PRESENCE_MILLIS);
        awaitClients();
        userTraffic.send(EVERY_MILLIS);
        writes.start();
        List<Fault> faults = faults();
        for (int cycle = 0; cycle < CYCLES; cycle++) {
            applyFault(faults.get(cycle % faults.size()));
        }
        pause(500);
        userTraffic.stopSending();
        writes.stop();
        awaitClients();
        Await.untilTrue(Await.TIMEOUT, () -> "the last messages are delivered", userTraffic::isDelivered);
        components.finish();
        writes.readAll();
        ClusterHistory.readArchives(scene.cluster().nodes(), USERS, history);
        scene.cluster().nodes().forEach(content::read);
    }

    private String report(HistoryVerdict verdict) {
        return """
                # %s

                `deploy/histories --cycles %d --seed %d --faults %s`, %s, Java %s, %d processors.

                Three nodes run with a heap of 192 MiB and the default timing, each in its own network namespace. One fault follows another.
                Meanwhile three users send messages to each other and to a room every %d ms and resume their sessions on other nodes, a fourth
                logs in again while its previous client is still connected, two more join and leave the room, and an operator changes settings.
                Two components that know only XEP-0114 exchange messages, presence and IQs through a connector.
                Before each fault, another user publishes a PEP item and uploads a file. Finally, these and the archives of the three users
                and of the room are read through every node. %s
                A checker then compares the recorded history with the [delivery guarantee](../explanation/delivery-guarantees.md#delivery-guarantee).

                %s
                %s
                *Longest silence* is the longest time for which a user received nothing. *Recovery* lasts from the end of the fault until all
                nodes serve and all clients have a new acknowledgement; it includes starting a killed node. A message is counted under the fault
                during or after which it was sent. A room message is delivered once per occupant, so deliveries exceed the messages sent.

                %s
                | fault | a node … |
                |---|---|
                %s""".formatted(
                        FAULTS.equals("kill") ? "Archives after repeated crashes" : "Histories",
                        CYCLES,
                        seed,
                        FAULTS,
                        LocalDate.now(ZoneOffset.UTC),
                        Runtime.version(),
                        Runtime.getRuntime().availableProcessors(),
                        EVERY_MILLIS,
                        verdict.archiveSummary(),
                        verdict.ruleTable(),
                        verdict.exceptionTable(),
                        verdict.table(),
                        faults().stream()
                                .distinct()
                                .map(fault -> "| " + fault + " | " + fault.description() + " |\n")
                                .collect(Collectors.joining()));
    }

    private static List<Fault> faults() {
        List<Fault> chosen = new ArrayList<>(List.of(Fault.values()));
        if (!FAULTS.equals("all")) {
            chosen = Stream.of(FAULTS.split(",", -1))
                    .map(word -> Fault.valueOf(word.toUpperCase(Locale.ROOT).replace('-', '_')))
                    .collect(Collectors.toList());
        }
        if (!FakeTime.isInstalled() && chosen.removeAll(List.of(Fault.CLOCK, Fault.CLOCK_RESTART))) {
            System.out.println("histories: SKIPPED: no clock jumps, because libfaketime is not installed");
        }
        return chosen;
    }

    private void applyFault(Fault fault) throws IOException, InterruptedException {
        int node = fault.node(random);
        String name = scene.cluster().node(node).name();
        userTraffic.reconnectToPreferredNodes();
        pause(500 + random.nextInt(1000));
        awaitClients();
        content.store(scene.cluster().node(node));
        List<String> words = new ArrayList<>(List.of(fault.toString()));
        if (fault.losesQuorum()) {
            fault.begin(scene, node); // The lease is counted from a moment at which the node is certainly cut off.
            words.add(Long.toString(fault.silentAfter(LEASE_MILLIS)));
        }
        history.write("director", name, EventType.BEGINS, words.toArray(String[]::new));
        if (!fault.losesQuorum()) {
            fault.begin(scene, node);
        }
        pause(random.nextInt((int) LEASE_MILLIS));
        rover.move();
        pause((int) LEASE_MILLIS / 2 + random.nextInt((int) LEASE_MILLIS));
        history.write("director", name, EventType.ENDS, fault.toString());
        fault.end(scene, node);
        scene.cluster().awaitHealthy();
        awaitClients();
        history.write("director", name, EventType.WHOLE);
        System.out.println("histories: " + name + " " + fault.description() + "; the components paused for "
                + components.awaitDelivery() + " ms");
    }

    /** Waits until every client is connected and has a new acknowledgement, which shows that its session is replicated. */
    private void awaitClients() {
        long now = System.nanoTime();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "all clients are connected and acknowledged",
                () -> userTraffic.isAcknowledgedSince(now)
                        && scene.rollback().leaver().isAcknowledgedSince(now)
                        && scene.rollback().joiner().isAcknowledgedSince(now));
    }
}
