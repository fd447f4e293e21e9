package org.trestle.operations.floating;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.TableKind;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.runtime.ports.FloatingAddressStore;
import org.trestle.xmpp.policy.DrainingNodes;

/** Three nodes with keepalived and one address each, until a test changes that. */
final class FloatingAddressMonitorTest {
    private static final Duration SETTLED = Duration.ofSeconds(12);

    private final SimTimers timers = new SimTimers();
    private final LocalTables tables = new LocalTables(TableCatalog.CORE.with(
            Map.of(FloatingAddressStore.TABLE, TableKind.DURABLE_STATE, "draining", TableKind.LIVE_STATE)));
    private int requests;
    private final List<Member> members = List.of(new Member(1), new Member(2), new Member(3));
    private final Member first = members.get(0);
    private final Member second = members.get(1);
    private final Member third = members.get(2);

    private final class Member implements NodeRpc {
        final String name;
        final NodeId id;
        final Map<String, Function<byte[], CompletionStage<byte[]>>> handlers = new HashMap<>();
        final FloatingAddressMonitor monitor;
        List<String> addresses;
        boolean up = true;
        boolean answers = true;
        boolean serves = true;
        boolean keepalived = true;

        Member(int number) {
            name = "xmpp" + number;
            id = new NodeId("%016x".formatted(number));
            addresses = List.of("10.0.0.3" + number);
            Cluster cluster = (Cluster) Proxy.newProxyInstance(
                    Cluster.class.getClassLoader(),
                    new Class<?>[] {Cluster.class},
                    (proxy, method, arguments) -> switch (method.getName()) {
                        case "self" -> id;
                        case "tables" -> tables;
                        case "serving" -> up;
                        case "level" -> Cluster.CURRENT_LEVEL;
                        case "rpc" -> this;
                        case "members" -> new MemberView(id, peers());
                        case "status" ->
                            TestStatus.of(id, true, NodeRole.FOLLOWER, 1, null, null, null, 1, peers(), null, null);
                        default -> throw new UnsupportedOperationException(method.getName());
                    });
            monitor = new FloatingAddressMonitor(
                    cluster,
                    new FloatingAddressQuery(cluster, () -> new HostReport(addresses, List.of(), serves, keepalived)),
                    timers,
                    new BackgroundTaskHealth("floating", new SimpleMeterRegistry()));
        }

        @Override
        public CompletionStage<byte[]> call(NodeId node, String subject, byte[] request) {
            requests++;
            Member target = members.get(Integer.parseInt(node.value()) - 1);
            return target.answers
                    ? target.handlers.get(subject).apply(request)
                    : CompletableFuture.failedFuture(new IOException("no answer"));
        }

        @Override
        public void register(String subject, Function<byte[], CompletionStage<byte[]>> handler) {
            handlers.put(subject, handler);
        }
    }

    private List<ClusterStatus.Peer> peers() {
        NodeAddress address = new NodeAddress("10.0.0.11", 5290);
        return members.stream()
                .map(each -> TestStatus.peer(each.id, each.name, address, address, true, each.up, Duration.ZERO))
                .toList();
    }

    @BeforeEach
    void start() {
        members.forEach(member -> member.monitor.start());
    }

    private List<String> alarmsAfter(Duration time) {
        timers.advance(time);
        return third.monitor.now().stream()
                .map(alarm -> alarm.type() + " " + alarm.about())
                .toList();
    }

    private FloatingAddressHealth health() {
        return new FloatingAddressHealth(
                third.monitor.query().toCompletableFuture().join(), peers());
    }

    private void gatherOnFirst() {
        first.addresses = List.of("10.0.0.31", "10.0.0.32", "10.0.0.33");
        second.addresses = List.of();
        third.addresses = List.of();
    }

    @Test
    void aClusterWithoutFloatingAddressesSendsNoRequests() {
        members.forEach(member -> member.addresses = List.of());
        FloatingAddressStore store = new FloatingAddressStore(tables);
        store.all().forEach(store::remove);
        requests = 0;
        assertEquals(List.of(), alarmsAfter(SETTLED));
        assertEquals(0, requests);
    }

    @Test
    void anAddressWithoutAHolderIsReportedUnlessItIsMovingOrANodeHasNotAnswered() {
        first.addresses = List.of();
        assertEquals(List.of(), alarmsAfter(Duration.ofSeconds(7)));
        assertEquals(List.of("floatingAddressUnavailable 10.0.0.31"), alarmsAfter(SETTLED));
        second.answers = false;
        assertEquals(List.of(), alarmsAfter(SETTLED));
    }

    @Test
    void twoHoldersAndAHolderThatDoesNotServeAreReported() {
        third.addresses = List.of("10.0.0.31", "10.0.0.33");
        second.serves = false;
        assertEquals(
                List.of("floatingAddressDuplicate 10.0.0.31", "floatingAddressUnavailable 10.0.0.32"),
                alarmsAfter(SETTLED));
    }

    @Test
    void aRestartRaisesNoAlarmButAnAddressThatStaysOnADrainedNodeDoes() {
        DrainingNodes draining = new DrainingNodes(tables);
        draining.add(first.id, timers.now());
        first.serves = false;
        assertEquals(List.of(), alarmsAfter(Duration.ofSeconds(30)));
        first.up = false;
        draining.remove(first.id);
        assertEquals(List.of(), alarmsAfter(Duration.ofSeconds(20)));
        first.up = true;
        assertEquals(List.of(), alarmsAfter(Duration.ofSeconds(4)));
        first.serves = true;
        assertEquals(List.of(), alarmsAfter(SETTLED));

        draining.add(first.id, timers.now());
        first.serves = false;
        assertEquals(List.of("floatingAddressUnavailable 10.0.0.31"), alarmsAfter(Duration.ofSeconds(95)));
    }

    @Test
    void addressesThatHaveGatheredAreNoProblemIfTheOthersRunKeepalived() {
        gatherOnFirst();
        assertEquals(List.of(), alarmsAfter(SETTLED));
        assertNull(health().objectionToDrain(first.id));

        second.serves = false;
        third.serves = false;
        assertNotNull(health().objectionToDrain(first.id));
        assertNull(health().objectionToRestart(first.id), "a restart waits for the other nodes first");
    }

    @Test
    void machinesWithoutKeepalivedAreReportedAndStopTheDrainOfTheLastHolder() {
        gatherOnFirst();
        third.keepalived = false;
        assertEquals(List.of("floatingAddressUnprotected xmpp3"), alarmsAfter(SETTLED));
        assertNull(health().objectionToDrain(first.id));

        second.keepalived = false;
        assertTrue(alarmsAfter(SETTLED).contains("floatingAddressUnprotected 10.0.0.31"));
        assertNotNull(health().objectionToDrain(first.id));
        assertNotNull(health().objectionToRestart(first.id));
        assertNull(health().objectionToDrain(second.id));
    }

    @Test
    void keepalivedIsRecognizedByItsRawSocket(@TempDir Path directory) throws IOException {
        String ping = "   1: 00000000:0001 00000000:0000 07 00000000:00000000 00:00000000 00000000 0 0 4711 2\n";
        Path table = Files.writeString(directory.resolve("raw"), "  sl  local_address rem_address   st\n" + ping);
        assertFalse(LocalHostReporter.hasVrrpSocket(table));
        assertTrue(LocalHostReporter.hasVrrpSocket(Files.writeString(table, ping.replace(":0001", ":0070"))));
        assertFalse(LocalHostReporter.hasVrrpSocket(directory.resolve("raw6")));
    }
}
