package org.trestle.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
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
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.bridge.BridgeTraffic;
import org.trestle.deploy.bridge.Exchange;
import org.trestle.deploy.bridge.Writes;

/**
 * Runs user, call bridge and operator traffic while nodes are stopped, killed, paused and partitioned. The nodes have
 * the default timing and a small heap. {@code deploy/soak} runs this test for any duration.
 */
final class SoakIT {
    private static final int PEOPLE = 6;
    private static final long EVERY_MILLIS = 200;
    private static final long WRITES_MILLIS = 500;
    /** The longest interval between faults. */
    private static final int CALM_MILLIS = 1000 * Integer.getInteger("trestle.calm", 2);
    /** Overrides the longer timeouts of {@link NodeProcess}. */
    private static final String DEFAULTS = "trestle.cluster { election = 300 ms, lease = 2 s, submit = 5 s }";

    private final Closing closing = new Closing();
    private final Letters letters = new Letters();
    private final List<Correspondent> people = new ArrayList<>();
    private final Map<Mishap, List<Long>> recoveries = new EnumMap<>(Mishap.class);
    private final long seed = Long.getLong("trestle.seed", System.nanoTime());
    private final Random random = new Random(seed);
    private TestCluster cluster;
    private Namespaces network;
    private BridgeTraffic bridges;
    private Writes writes;

    @BeforeEach
    void form() throws Exception {
        try {
            network = closing.add(Namespaces.open());
        } catch (IOException notPermitted) {
            abort("SKIPPED: network namespaces cannot be made here: " + notPermitted.getMessage());
        }
        cluster = closing.add(TestCluster.of(5222, network::address, network::wrapper));
        if (!Boolean.getBoolean("trestle.patient")) {
            cluster.nodes().forEach(node -> node.with(DEFAULTS));
        }
        // The nodes run for only a minute or two, so the optimizing compiler would cost more than it saves.
        cluster.nodes().forEach(node -> node.java("-XX:TieredStopAtLevel=1"));
        cluster.form();
        for (int i = 0; i < PEOPLE; i++) {
            cluster.addUser("person" + i, "password of " + i);
        }
        Map<String, String> secrets = new LinkedHashMap<>();
        for (String name : List.of("cb1", "cb2", "cb3")) {
            secrets.put(name + "." + TestCluster.DOMAIN, cluster.addBridge(name));
        }
        List<InetSocketAddress> ports =
                Stream.of(1, 2, 3).map(cluster::components).toList();
        bridges = closing.add(new BridgeTraffic(secrets, ports, line -> {}));
        writes = new Writes(
                cluster.nodes().stream().map(NodeProcess::directory).toList(), Duration.ofMillis(WRITES_MILLIS));
    }

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void aMajorityAlwaysServesAndNothingThatWasAcknowledgedIsLost() throws Exception {
        int times = Integer.getInteger("trestle.times", Mishap.values().length);
        long end = System.nanoTime()
                + Duration.ofMinutes(Long.getLong("trestle.minutes", 0)).toNanos();
        System.out.println("soak: seed " + seed);
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        closing.add(timer::shutdownNow);
        for (int i = 0; i < PEOPLE; i++) {
            people.add(closing.add(new Correspondent("person" + i, "password of " + i, cluster.nodes(), i, letters)));
        }
        timer.scheduleAtFixedRate(this::correspond, 0, EVERY_MILLIS / PEOPLE, TimeUnit.MILLISECONDS);
        bridges.connect();
        bridges.send(EVERY_MILLIS);
        writes.start();
        List<Mishap> kinds = kinds();
        int happened = 0;
        while (happened < times || System.nanoTime() < end) {
            happen(kinds.get(happened++ % kinds.size()));
        }
        bridges.stopSending();
        writes.stop();
        timer.shutdown();
        assertTrue(timer.awaitTermination(60, TimeUnit.SECONDS));
        cluster.awaitWhole();
        settle();
        report(happened);
    }

    private static List<Mishap> kinds() {
        String only = System.getProperty("trestle.only");
        return only == null
                ? List.of(Mishap.values())
                : Stream.of(only.split(",", -1))
                        .map(word ->
                                Mishap.valueOf(word.toUpperCase(Locale.ROOT).replace('-', '_')))
                        .toList();
    }

    private void correspond() {
        people.get(random.nextInt(PEOPLE)).write("person" + random.nextInt(PEOPLE));
    }

    private void happen(Mishap mishap) throws IOException, InterruptedException {
        Mishap.Scene scene = new Mishap.Scene(cluster, network, letters, random);
        mishap.happen(scene);
        long begun = System.nanoTime();
        scene.awaitServing(cluster.nodes());
        cluster.awaitWhole();
        long millis = Duration.ofNanos(System.nanoTime() - begun).toMillis();
        recoveries.computeIfAbsent(mishap, first -> new ArrayList<>()).add(millis);
        Letters.Count count = letters.count();
        System.out.printf(
                Locale.ROOT,
                "soak: %s; whole again after %d ms; messages so far %d, not accounted for yet %d%n",
                mishap.words(),
                millis,
                count.written(),
                count.missing());
        scene.pause(CALM_MILLIS);
    }

    /** Waits until all users have reconnected and received their pending messages. */
    private void settle() {
        Await.untilTrue(Await.SOON, () -> "all are back", () -> people.stream().allMatch(Correspondent::ready));
        long end = System.nanoTime() + Await.SOON.toNanos() / 2;
        Await.untilTrue(
                Await.SOON,
                () -> "messages have arrived",
                () -> letters.count().missing() == 0 || System.nanoTime() > end);
    }

    private String heading(int happened) {
        return """
                # Soak

                Measured with `deploy/soak --minutes %d --calm %d --seed %d` on %s, with Java %s and %d processors. Three nodes run with a heap of
                192 MiB and the default timing, each in its own network namespace. %d users exchange messages, three call bridges exchange stanzas, and
                an operator adds call bridges on each node in turn. The run injected %d faults. See the [method](../reference/benchmarks.md#method).

                A message is *lost* if it was acknowledged (XEP-0198) but neither delivered nor returned. It is *lost with a killed node* if the sender's
                or the recipient's node was killed while the message was in flight between them. Call bridges (XEP-0114) have no acknowledgements, so
                their stanzas can also be lost with a connection.

                """.formatted(
                        Long.getLong("trestle.minutes", 0),
                        CALM_MILLIS / 1000,
                        seed,
                        LocalDate.now(ZoneOffset.UTC),
                        Runtime.version(),
                        Runtime.getRuntime().availableProcessors(),
                        PEOPLE,
                        happened);
    }

    private void report(int happened) throws IOException {
        Letters.Count count = letters.count();
        List<Letters.Letter> missing = letters.missing();
        missing.forEach(letter -> System.out.println("soak: lost: " + letter));
        List<Letters.Letter> avoidable =
                missing.stream().filter(Letters.Letter::isAvoidable).toList();
        long sent = bridges.exchanges().stream().mapToLong(Exchange::sent).sum();
        long delivered =
                bridges.exchanges().stream().mapToLong(Exchange::deliveredCount).sum();
        long returned =
                bridges.exchanges().stream().mapToLong(Exchange::returnedCount).sum();
        long lost = bridges.exchanges().stream().mapToLong(Exchange::lost).sum();
        StringBuilder text = new StringBuilder();
        text.append("| fault | count | recovery time, median | worst |\n|---|---|---|---|\n");
        recoveries.forEach((mishap, times) -> {
            List<Long> sorted = times.stream().sorted().toList();
            text.append("| %s | %d | %d ms | %d ms |%n"
                    .formatted(
                            mishap.words(),
                            sorted.size(),
                            sorted.get(sorted.size() / 2),
                            sorted.get(sorted.size() - 1)));
        });
        text.append(
                "\n| | sent | acknowledged | delivered | returned | duplicated | lost with a killed node | lost otherwise |\n|---|---|---|---|---|---|---|---|\n");
        text.append("| messages between users | %d | %d | %d | %d | %d | %d | %d |%n"
                .formatted(
                        count.written(),
                        count.acknowledged(),
                        count.delivered(),
                        count.returned(),
                        count.twice(),
                        missing.size() - avoidable.size(),
                        avoidable.size()));
        text.append("| stanzas between bridges | %d | none | %d | %d | | %d | |%n"
                .formatted(sent, delivered, returned, lost));
        int lostWrites = writes.lost();
        int differences = writes.differences();
        text.append("| console commands | | %d | | | | | %d |%n".formatted(writes.count(), lostWrites));
        System.out.println(text);
        String file = System.getProperty("trestle.measured");
        if (file != null) {
            Files.writeString(Path.of(file), heading(happened) + text);
        }
        assertEquals(0, lostWrites, "acknowledged commands that a node does not have");
        assertEquals(0, differences, "nodes whose state differs");
        assertTrue(count.acknowledged() > 5L * happened, "people write: " + count);
        assertEquals(List.of(), avoidable, "acknowledged messages that are neither delivered nor returned");
    }
}
