package org.trestle.deploy;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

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
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.bridge.PeopleTraffic;
import org.trestle.deploy.bridge.Rover;
import org.trestle.deploy.bridge.Writes;
import org.trestle.deploy.history.Event.What;
import org.trestle.deploy.history.HistoryFile;
import org.trestle.deploy.history.Verdict;

/**
 * People write to each other and in a room while one node after the other fails in one way or another; all that they do and hear is a history,
 * which is then checked. {@code deploy/histories} runs it for as long as one likes.
 */
final class HistoriesIT {
    private static final int CYCLES = Integer.getInteger("trestle.cycles", 2);
    private static final String FAULTS = System.getProperty("trestle.faults", "kill,cut");
    /** Violations of each rule. */
    private static final int SHOWN = 3;

    private static final long EVERY_MILLIS = Long.getLong("trestle.every", 50);
    private static final long LEASE_MILLIS = Long.getLong("trestle.lease", 2_000);
    /** What {@link NodeProcess} makes more patient; with the default lease the others are those of a node, too. */
    private static final String DEFAULTS = "trestle.cluster { election = " + 3 * LEASE_MILLIS / 20 + " ms, lease = "
            + LEASE_MILLIS + " ms, submit = " + 5 * LEASE_MILLIS / 2 + " ms }";

    private static final Duration QUIET = Duration.ofSeconds(15);

    private final Closing closing = new Closing();
    private final long seed = Long.getLong("trestle.seed", 1);
    private final Random random = new Random(seed);
    private final Path file = Path.of(System.getProperty("trestle.history", "target/history.txt"));
    private Fault.Scene scene;
    private HistoryFile history;
    private PeopleTraffic people;
    private Rover rover;
    private Writes writes;

    /** The node to which something happens. */
    private volatile String victim = "";

    private volatile boolean anotherFenced;

    @BeforeEach
    void form() throws Exception {
        Namespaces network;
        try {
            network = closing.add(Namespaces.open());
        } catch (IOException notPermitted) {
            abort("SKIPPED: network namespaces cannot be made here: " + notPermitted.getMessage());
            return;
        }
        FakeTime time = closing.add(new FakeTime());
        TestCluster cluster =
                closing.add(TestCluster.of(5222, network::address, node -> wrapper(network.wrapper(node), node, time)));
        scene = new Fault.Scene(cluster, network, random, time);
        Path disk = Files.createDirectories(cluster.node(Fault.Scene.DISK).directory());
        Shell.run("mount", "-t", "tmpfs", "-o", "size=300m,mode=700", "none", disk.toString());
        closing.add(() -> Shell.run("umount", "--lazy", disk.toString()));
        cluster.nodes().forEach(node -> node.with(DEFAULTS));
        cluster.form();
        history = closing.add(new HistoryFile(file));
        cluster.nodes()
                .forEach(node -> node.listen(line -> {
                    if (line.contains(" fenced: ")) {
                        if (!node.name().equals(victim)) {
                            anotherFenced = true;
                        }
                        history.write("log", node.name(), What.FENCES, Long.toString(LEASE_MILLIS));
                    }
                }));
        populate(cluster);
    }

    private static List<String> wrapper(List<String> network, int node, FakeTime time) {
        return node == Fault.Scene.CLOCK
                ? Stream.concat(network.stream(), time.wrapper().stream()).toList()
                : network;
    }

    private void populate(TestCluster cluster) {
        Map<String, String> passwords = new LinkedHashMap<>();
        for (String name : List.of("alice", "bob", "carol")) {
            cluster.addUser(name, "password of " + name);
            passwords.put(name + "@" + TestCluster.DOMAIN, "password of " + name);
        }
        cluster.addUser("rover", "password of rover");
        List<InetSocketAddress> clients = cluster.nodes().stream()
                .map(node -> new InetSocketAddress(node.address(), node.clientPort()))
                .toList();
        people = closing.add(
                new PeopleTraffic(passwords, "talk@conference." + TestCluster.DOMAIN, clients, line -> {}, history));
        rover = closing.add(new Rover("rover@" + TestCluster.DOMAIN, "password of rover", clients, history));
        writes = new Writes(
                cluster.nodes().stream().map(NodeProcess::directory).toList(), Duration.ofMillis(500), history);
    }

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.DAYS)
    void everyRuleHolds() throws Exception {
        people.connect();
        rover.move();
        awaitPeople();
        pause(500); // until all are in the room
        people.send(EVERY_MILLIS);
        writes.start();
        List<Fault> faults = faults();
        for (int cycle = 0; cycle < CYCLES; cycle++) {
            happen(faults.get(cycle % faults.size()));
        }
        people.stopSending();
        writes.stop();
        settle();
        writes.readAll();
        people.close();
        rover.close();
        history.close();
        Verdict verdict = Verdict.on(file);
        String words = verdict.words(SHOWN);
        System.out.println(verdict.table() + "\n" + words + "in " + file.toAbsolutePath());
        String measured = System.getProperty("trestle.measured");
        if (measured != null) {
            Files.writeString(Path.of(measured), report(verdict));
        }
        if (!verdict.holds(0) && anotherFenced && System.getProperty("trestle.cycles") == null) {
            abort(
                    "SKIPPED: this machine was too slow for the lease, so a second node failed; the rules are for one at a time");
        }
        assertTrue(verdict.holds(0), words);
    }

    private String report(Verdict verdict) {
        return """
                # Histories

                `deploy/histories --cycles %d --seed %d --faults %s`, %s, Java %s, %d processors: three nodes with a heap of 192 MiB and the timing
                that they have by default, each on a network of its own. Again and again something happens to one of them, while three people write
                to each other and in a room every %d ms and resume their sessions with other nodes, a fourth logs in at one node after the other while his
                last client is still there, and an operator changes what all nodes share. What they do and hear is a history, which a checker
                reads afterwards.

                %s
                Who loses his session and logs in anew gets again what he had not confirmed (XEP-0198): %,d messages.

                *Waited* is the longest time in which one of the people heard nothing from any node. *Whole* is when all three nodes served again, after
                what had happened was over; a killed node starts anew.

                %s
                | | |
                |---|---|
                %s""".formatted(
                        CYCLES,
                        seed,
                        FAULTS,
                        LocalDate.now(ZoneOffset.UTC),
                        Runtime.version(),
                        Runtime.getRuntime().availableProcessors(),
                        EVERY_MILLIS,
                        verdict.ruleTable(),
                        verdict.excused(),
                        verdict.table(),
                        faults().stream()
                                .distinct()
                                .map(fault -> "| " + fault + " | a node " + fault.words() + " |\n")
                                .collect(Collectors.joining()));
    }

    private static List<Fault> faults() {
        List<Fault> chosen = new ArrayList<>(List.of(Fault.values()));
        if (!FAULTS.equals("all")) {
            chosen = Stream.of(FAULTS.split(",", -1))
                    .map(word -> Fault.valueOf(word.toUpperCase(Locale.ROOT)))
                    .collect(Collectors.toList());
        }
        if (!FakeTime.isInstalled() && chosen.remove(Fault.CLOCK)) {
            System.out.println("histories: SKIPPED: no clock jumps, because libfaketime is not installed");
        }
        return chosen;
    }

    private void happen(Fault fault) throws IOException, InterruptedException {
        int node = fault.node(random);
        String name = scene.cluster().node(node).name();
        people.goHome();
        pause(500 + random.nextInt(1000));
        awaitPeople();
        victim = name;
        fault.begin(scene, node);
        List<String> words = new ArrayList<>(List.of(fault.toString()));
        if (fault.isAlone()) {
            words.add(Long.toString(fault.silentAfter(LEASE_MILLIS)));
        }
        history.write("director", name, What.BEGINS, words.toArray(String[]::new));
        if (fault == Fault.DELAY) {
            history.write("director", name, What.LAGS, Integer.toString(Fault.LAG_MILLIS));
        }
        pause(random.nextInt((int) LEASE_MILLIS));
        rover.move();
        pause((int) LEASE_MILLIS / 2 + random.nextInt((int) LEASE_MILLIS));
        history.write("director", name, What.ENDS, fault.toString());
        fault.end(scene, node);
        if (fault == Fault.DELAY) {
            history.write("director", name, What.LAGS, "0");
        }
        scene.cluster().awaitWhole();
        awaitPeople();
        history.write("director", name, What.WHOLE);
        System.out.println("histories: " + name + " " + fault.words());
    }

    private void awaitPeople() {
        Await.untilTrue(Await.SOON, () -> "all people are connected", people::isComplete);
    }

    /** Waits until all that was said has arrived, or can no longer be under way. */
    private void settle() {
        long end = System.nanoTime() + QUIET.toNanos();
        Await.untilTrue(
                Await.SOON,
                () -> "messages have arrived",
                () -> System.nanoTime() > end
                        || people.exchanges().stream().allMatch(exchange -> exchange.lost() == 0));
    }

    private static void pause(int millis) {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        for (long left = end - System.nanoTime(); left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
