package org.trestle.operations.diagnostics.alarms.notify;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.net.outbound.WebhookRefusedException;
import org.trestle.operations.cluster.ClusterCapability;

/** Two nodes see the same alarms, and notify one receiver in simulated time. */
final class NotificationOrderTest {
    private static final Alarm QUORUM =
            new Alarm(ClusterCapability.QUORUM_LOST, "", "error", "no quorum", "start the nodes");

    @TempDir
    Path directory;

    private final SimTimers timers = new SimTimers();
    private final LocalTables tables = new LocalTables();
    private final Set<Alarm> active = new HashSet<>();
    private final List<AlarmNotification> received = new ArrayList<>();
    private final AlarmNotifier[] nodes = new AlarmNotifier[2];
    private int isolated = -1;
    private IOException refusal;

    private static Alarm alarm(int number) {
        return new Alarm("xmppClusterPeerMissing", "peer" + number, "connectFailure", "it is down", "start it");
    }

    private static NodeId id(int node) {
        return new NodeId("1f0000000000000" + node);
    }

    private ClusterStatus status(int self) {
        NodeAddress address = new NodeAddress("10.61.7.1", 5222);
        int leader = isolated == 0 ? 1 : 0;
        return TestStatus.of(
                id(self),
                true,
                self == leader ? NodeRole.LEADER : NodeRole.FOLLOWER,
                1,
                id(leader),
                null,
                null,
                1,
                Stream.of(0, 1)
                        .map(node -> TestStatus.peer(
                                id(node), "xmpp" + node, address, address, true, node != isolated, Duration.ZERO))
                        .toList(),
                null,
                null);
    }

    @BeforeEach
    void startBoth() throws IOException {
        start(0);
        start(1);
    }

    private void start(int node) throws IOException {
        Cluster cluster = (Cluster) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Cluster.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "self" -> id(node);
                    case "serving" -> node != isolated;
                    case "tables" -> tables;
                    default -> status(node);
                });
        NotificationChannel channel = new NotificationChannel() {
            @Override
            public String name() {
                return "test";
            }

            @Override
            public String send(AlarmNotification notice) throws IOException {
                if (refusal != null) {
                    throw refusal;
                }
                received.add(notice);
                return "";
            }
        };
        AlarmTracker alarms =
                new AlarmTracker(List.of(() -> node == isolated ? List.of(QUORUM) : List.copyOf(active)), timers);
        alarms.begin();
        nodes[node] = new AlarmNotifier(
                new NotificationConfig(Duration.ofSeconds(30), 6, null, null),
                "xmpp" + node,
                Files.createDirectories(directory.resolve("n" + node)),
                cluster,
                alarms,
                timers,
                List.of(channel),
                Runnable::run,
                new SimpleMeterRegistry());
        nodes[node].begin();
    }

    private void toggle(int number, int thenSeconds) {
        if (!active.remove(alarm(number))) {
            active.add(alarm(number));
        }
        timers.advance(Duration.ofSeconds(thenSeconds));
    }

    private String events() {
        return received.stream().map(notice -> notice.event().name()).collect(Collectors.joining(" "));
    }

    @Test
    void eachLastingChangeIsReportedOnce() {
        toggle(1, 20);
        assertEquals("", events(), "the alarm may be cleared soon");
        timers.advance(Duration.ofSeconds(60));
        toggle(1, 15);
        toggle(1, 60);
        assertEquals("BEGAN", events());
        toggle(1, 60);
        assertEquals("BEGAN ENDED", events());
        assertEquals(List.of(), tables.rows("alarms-told"));
    }

    @Test
    void nothingOvertakesARetryAndTheReceiverSetsThePause() {
        toggle(1, 60);
        refusal = new WebhookRefusedException("status 503", Duration.ofMinutes(10));
        toggle(1, 60);
        refusal = null;
        toggle(1, 500);
        assertEquals("BEGAN", events());
        timers.advance(Duration.ofSeconds(100));
        assertEquals("BEGAN ENDED BEGAN", events());
    }

    @Test
    void theHourlyLimitDelaysTheNewestNotificationAndCountsTheOthers() {
        isolated = 1;
        nodes[1].close();
        for (int change = 0; change < 9; change++) {
            toggle(1, 60);
        }
        assertEquals(6, received.size());
        timers.advance(Duration.ofHours(1));
        assertEquals("BEGAN ENDED ".repeat(3) + "BEGAN", events());
        assertEquals(2, received.get(6).suppressed());
    }

    static IntStream seeds() {
        return IntStream.range(0, 20);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    @Tag("selection")
    void theLastNotificationIsTrueAfterRefusalsRestartsAndPartitions(int seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        for (int step = 0; step < 30; step++) {
            switch (random.nextInt(6)) {
                case 0 -> refusal = refusal == null ? new IOException("closed") : null;
                case 1 -> isolated = random.nextInt(3) - 1;
                case 2 -> {
                    nodes[step % 2].close();
                    start(step % 2);
                }
                default -> toggle(random.nextInt(3), random.nextInt(120));
            }
        }
        refusal = null;
        isolated = -1;
        timers.advance(Duration.ofHours(2));

        Map<String, AlarmNotification> last = new HashMap<>();
        received.forEach(
                notice -> last.put(notice.id() + (notice.alarm().about().isEmpty() ? notice.node() : ""), notice));
        assertEquals(
                active,
                last.values().stream()
                        .filter(notice -> notice.event() == AlarmNotification.Event.BEGAN)
                        .map(AlarmNotification::alarm)
                        .collect(Collectors.toSet()));
    }
}
