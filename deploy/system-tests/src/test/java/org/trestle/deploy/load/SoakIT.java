package org.trestle.deploy.load;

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
import java.util.Comparator;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.bridge.BridgeTrafficGenerator;
import org.trestle.deploy.bridge.NumberedStanzaFlow;
import org.trestle.deploy.bridge.OperatorWriteSimulator;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.ChatTrafficClient;
import org.trestle.deploy.support.client.MessageTracker;

/**
 * Runs user, call bridge and operator traffic while nodes are stopped, killed, paused and partitioned. The nodes have
 * the default timing and a small heap. {@code deploy/soak} runs this test for any duration.
 */
@Tag("extended")
final class SoakIT {
    private static final int USER_COUNT = 6;
    private static final long EVERY_MILLIS = Long.getLong("trestle.interval", 200);
    private static final long WRITES_MILLIS = 5 * EVERY_MILLIS / 2;
    private static final int KEPT_WRITES = 100;
    private static final long VISIT_MILLIS = 5 * EVERY_MILLIS;
    private static final long SAMPLE_SECONDS = 60;
    private static final long MINUTES = Long.getLong("trestle.minutes", 0);

    /** A shorter run cannot tell a leak from caches that fill, and from rows that are kept for some minutes. */
    private static final boolean CHECKS_FOR_LEAKS = MINUTES >= 60;

    /** The longest interval between faults. */
    private static final int CALM_MILLIS = 1000 * Integer.getInteger("trestle.calm", 2);
    /** Overrides the longer timeouts of {@link NodeProcess}. */
    private static final String DEFAULTS = "trestle.cluster { election = 300 ms, lease = 2 s, submit = 5 s }";

    private final TestResources closing = new TestResources();
    private final MessageTracker tracker = new MessageTracker();
    private final List<ChatTrafficClient> users = new ArrayList<>();
    private final Map<SoakFault, List<Long>> recoveries = new EnumMap<>(SoakFault.class);
    private final long seed = Long.getLong("trestle.seed", System.nanoTime());
    private final Random random = new Random(seed);
    private ProcessCluster cluster;
    private Namespaces network;
    private BridgeTrafficGenerator bridges;
    private OperatorWriteSimulator writes;
    private SoakVisitors visitors;
    private SoakResources resources;

    @BeforeEach
    void form() throws Exception {
        try {
            network = closing.add(Namespaces.open());
        } catch (IOException notPermitted) {
            abort("SKIPPED: network namespaces cannot be made here: " + notPermitted.getMessage());
        }
        cluster = closing.add(ProcessCluster.of(5222, network::address, network::wrapper));
        if (!Boolean.getBoolean("trestle.patient")) {
            cluster.nodes().forEach(node -> node.configure(DEFAULTS));
        }
        cluster.nodes().forEach(node -> node.java(SoakResources.JAVA_OPTION));
        cluster.form();
        for (int i = 0; i < USER_COUNT; i++) {
            cluster.addUser("person" + i, "password of " + i);
        }
        Map<String, String> secrets = new LinkedHashMap<>();
        for (String name : List.of("cb1", "cb2", "cb3")) {
            secrets.put(name + "." + ProcessCluster.DOMAIN, cluster.addBridge(name));
        }
        List<InetSocketAddress> ports =
                Stream.of(1, 2, 3).map(cluster::components).toList();
        bridges = closing.add(new BridgeTrafficGenerator(secrets, ports, line -> {}));
        writes = new OperatorWriteSimulator(
                cluster.nodes().stream().map(NodeProcess::directory).toList(), Duration.ofMillis(WRITES_MILLIS));
        visitors = closing.add(new SoakVisitors(cluster, network.address(254)));
        resources = new SoakResources(cluster.node(1));
    }

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void aMajorityAlwaysServesAndNothingThatWasAcknowledgedIsLost() throws Exception {
        int times = Integer.getInteger("trestle.times", SoakFault.values().length);
        long end = System.nanoTime() + Duration.ofMinutes(MINUTES).toNanos();
        System.out.println("soak: seed " + seed);
        ScheduledExecutorService timer = Executors.newScheduledThreadPool(3);
        closing.add(timer::shutdownNow);
        for (int i = 0; i < USER_COUNT; i++) {
            users.add(
                    closing.add(new ChatTrafficClient("person" + i, "password of " + i, cluster.nodes(), i, tracker)));
        }
        timer.scheduleAtFixedRate(this::sendRandomMessage, 0, EVERY_MILLIS / USER_COUNT, TimeUnit.MILLISECONDS);
        bridges.connect();
        bridges.send(EVERY_MILLIS);
        writes.keepAtMost(KEPT_WRITES);
        writes.start();
        timer.scheduleWithFixedDelay(visitors::visit, 0, VISIT_MILLIS, TimeUnit.MILLISECONDS);
        timer.scheduleWithFixedDelay(resources::sample, 0, SAMPLE_SECONDS, TimeUnit.SECONDS);

        List<SoakFault> kinds = new ArrayList<>(kinds());
        kinds.sort(Comparator.comparing(kind -> !kind.restartsAllNodes()));
        int happened = 0;
        for (int next = 0; happened < times || System.nanoTime() < end; next++) {
            SoakFault kind = kinds.get(next % kinds.size());
            boolean hidesLeaks = CHECKS_FOR_LEAKS && next >= kinds.size() && kind.restartsAllNodes();
            if (!hidesLeaks || kinds.stream().allMatch(SoakFault::restartsAllNodes)) {
                applyFault(kind);
                happened++;
            }
        }
        bridges.stopSending();
        writes.stop();
        timer.shutdown();
        assertTrue(timer.awaitTermination(60, TimeUnit.SECONDS));
        cluster.awaitHealthy();
        settle();
        report(happened);
    }

    private static List<SoakFault> kinds() {
        String only = System.getProperty("trestle.only");
        return only == null
                ? List.of(SoakFault.values())
                : Stream.of(only.split(",", -1))
                        .map(word ->
                                SoakFault.valueOf(word.toUpperCase(Locale.ROOT).replace('-', '_')))
                        .toList();
    }

    private void sendRandomMessage() {
        users.get(random.nextInt(USER_COUNT)).write("person" + random.nextInt(USER_COUNT));
    }

    private void applyFault(SoakFault mishap) throws IOException, InterruptedException {
        SoakFault.Environment scene = new SoakFault.Environment(cluster, network, tracker, random);
        mishap.apply(scene);
        long begun = System.nanoTime();
        scene.awaitServing(cluster.nodes());
        cluster.awaitHealthy();
        long millis = Duration.ofNanos(System.nanoTime() - begun).toMillis();
        recoveries.computeIfAbsent(mishap, first -> new ArrayList<>()).add(millis);
        MessageTracker.Count count = tracker.count();
        System.out.printf(
                Locale.ROOT,
                "soak: %s; recovered after %d ms; messages so far %d, not accounted for yet %d%n",
                mishap.description(),
                millis,
                count.written(),
                count.missing());
        scene.pause(CALM_MILLIS);
    }

    /** Waits until all users have reconnected and received their pending messages. */
    private void settle() {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "all nodes have recovered",
                () -> users.stream().allMatch(ChatTrafficClient::ready));
        long end = System.nanoTime() + Await.TIMEOUT.toNanos() / 2;
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "messages have arrived",
                () -> tracker.count().missing() == 0 || System.nanoTime() > end);
    }

    private String heading(int happened) {
        return """
                # Soak

                Measured with `deploy/soak --minutes %d --calm %d --interval %d --seed %d` on %s, with Java %s and %d processors. Three nodes run with a heap of
                192 MiB and the default timing, each in its own network namespace. %d users exchange messages, three call bridges exchange stanzas, and
                an operator adds call bridges on each node in turn. The run injected %d faults.  The method is in `docs/contributing/testing.md`.

                A message is *lost* if it was acknowledged (XEP-0198) but neither delivered nor returned. It is *lost with a killed node* if the sender's
                or the recipient's node was killed while the message was in flight between them. Call bridges (XEP-0114) have no acknowledgements, so
                their stanzas can also be lost with a connection.

                """.formatted(
                        MINUTES,
                        CALM_MILLIS / 1000,
                        EVERY_MILLIS,
                        seed,
                        LocalDate.now(ZoneOffset.UTC),
                        Runtime.version(),
                        Runtime.getRuntime().availableProcessors(),
                        USER_COUNT,
                        happened);
    }

    private void report(int happened) throws IOException {
        MessageTracker.Count count = tracker.count();
        List<MessageTracker.TrackedMessage> missing = tracker.missing();
        missing.forEach(letter -> System.out.println("soak: lost: " + letter));
        List<MessageTracker.TrackedMessage> avoidable = missing.stream()
                .filter(MessageTracker.TrackedMessage::isAvoidable)
                .toList();
        long sent =
                bridges.exchanges().stream().mapToLong(NumberedStanzaFlow::sent).sum();
        long delivered = bridges.exchanges().stream()
                .mapToLong(NumberedStanzaFlow::deliveredCount)
                .sum();
        long returned = bridges.exchanges().stream()
                .mapToLong(NumberedStanzaFlow::returnedCount)
                .sum();
        long lost =
                bridges.exchanges().stream().mapToLong(NumberedStanzaFlow::lost).sum();
        StringBuilder text = new StringBuilder();
        text.append("| fault | count | recovery time, median | worst |\n|---|---|---|---|\n");
        recoveries.forEach((mishap, times) -> {
            List<Long> sorted = times.stream().sorted().toList();
            text.append("| %s | %d | %d ms | %d ms |%n"
                    .formatted(
                            mishap.description(),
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
                        count.duplicates(),
                        missing.size() - avoidable.size(),
                        avoidable.size()));
        text.append("| stanzas between bridges | %d | none | %d | %d | | %d | |%n"
                .formatted(sent, delivered, returned, lost));
        int lostWrites = writes.lost();
        int differences = writes.differences();
        text.append("| console commands | | %d | | | | | %d |%n".formatted(writes.count(), lostWrites));
        text.append("\n| activities of changing visitors | completed |\n|---|---|\n");
        for (SoakVisitors.Activity activity : SoakVisitors.Activity.values()) {
            text.append(
                    "| %s | %d |%n".formatted(activity.name().toLowerCase(Locale.ROOT), visitors.completed(activity)));
        }
        text.append(resources.table());
        System.out.println(text);
        String file = System.getProperty("trestle.measured");
        if (file != null) {
            Files.writeString(Path.of(file), heading(happened) + text);
        }
        assertEquals(0, lostWrites, "acknowledged commands that a node does not have");
        assertEquals(0, differences, "nodes whose state differs");
        assertTrue(count.acknowledged() > 5L * happened, "users send messages: " + count);
        assertEquals(List.of(), avoidable, "acknowledged messages that are neither delivered nor returned");
        for (SoakVisitors.Activity activity : SoakVisitors.Activity.values()) {
            assertTrue(visitors.completed(activity) > MINUTES, "the visitors complete " + activity);
        }
        if (CHECKS_FOR_LEAKS) {
            assertTrue(resources.sampleCount() > MINUTES / 2, "most samples of the resources succeed");
            assertEquals(List.of(), resources.growing(), "resources that still grow in the second half");
        }
    }
}
