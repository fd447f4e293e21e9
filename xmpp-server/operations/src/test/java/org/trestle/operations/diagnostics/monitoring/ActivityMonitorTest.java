package org.trestle.operations.diagnostics.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.StateFingerprint;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.sim.LocalDirectory;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.operations.diagnostics.monitoring.ActivityMonitor.NodeLoad;
import org.trestle.operations.sessions.FakeNodeRpc;
import org.trestle.runtime.logs.LogBuffer;
import org.trestle.runtime.logs.LogLine;

/** Tests two nodes, of which one can stop responding. */
final class ActivityMonitorTest {
    private static final NodeId ONE = new NodeId("1f00000000000001");
    private static final NodeId TWO = new NodeId("2f00000000000002");
    private static final Instant START = Instant.parse("2026-11-21T15:30:00Z");

    private final LocalTables tables = new LocalTables();
    private final FakeNodeRpc far = new FakeNodeRpc(Map.of());
    private final Member two = new Member(TWO, far);
    private final FakeActivityMonitor second = watch(two);
    private Member one = new Member(ONE, new FakeNodeRpc(Map.of(TWO, far)));
    private final FakeActivityMonitor first = watch(one);

    private FakeActivityMonitor watch(Cluster cluster) {
        return new FakeActivityMonitor(
                cluster,
                new CallBridgeNodeLocator(
                        cluster,
                        new ReplicatedCallBridgeStore(tables, new java.security.SecureRandom()),
                        new ClusterWideSettingsStore(tables)));
    }

    private static void hour(FakeActivityMonitor node, int logins) {
        for (int i = 0; i < 400; i++) {
            node.count(logins);
            node.watch.sample();
            node.now = node.now.plusSeconds(10);
        }
    }

    @Test
    void ratesCoverAllNodesAndOneHour() {
        hour(first, 10);
        hour(second, 20);
        List<ActivitySample> rates = first.watch
                .rates(Duration.ofHours(1), silent -> {})
                .toCompletableFuture()
                .join()
                .samples();
        assertEquals(ActivityRange.MAX_POINTS, rates.size());
        ActivitySample last = rates.get(rates.size() - 1);
        assertEquals(new ActivitySample(last.slot(), 300, 30, 3000, 6), last);
    }

    @Test
    void aResetCounterSubtractsNothing() {
        assertEquals(
                new ActivitySample(7, 0, 5, 0, 0),
                new ActivitySample(7, 3, 9, 0, 0).since(new ActivitySample(6, 100, 4, 0, 0)));
    }

    @Test
    void anUnresponsiveNodeIsShownWithItsLastStateAndTime() {
        second.registry.gauge("xmpp.sessions", 12);
        assertEquals(12, load(1).load().sessions());
        assertTrue(load(1).answers());
        first.now = START.plusSeconds(60);
        far.stopResponding();
        NodeLoad old = load(1);
        assertFalse(old.answers());
        assertEquals(12, old.load().sessions());
        assertEquals(START, old.load().at());
    }

    private NodeLoad load(int index) {
        return first.watch.loads().toCompletableFuture().join().get(index);
    }

    @Test
    void theTailHasTheLatestLinesOfBothNodes() {
        first.watch.logBuffer.start();
        try {
            for (int i = 0; i < LogBuffer.MAX_LINES + 5; i++) {
                LoggerFactory.getLogger("org.trestle.test.Talk").error("line {}", i);
            }
            LoggerFactory.getLogger("org.trestle.test.Talk").error("x".repeat(2000));
        } finally {
            first.watch.logBuffer.close();
        }
        LoggerFactory.getLogger("org.trestle.test.Talk").error("too late");
        second.watch.logBuffer.add(new LogLine(Instant.parse("2126-11-21T15:30:00Z"), "info", "Life", "from afar"));
        List<RecentLogLine> lines =
                first.watch.log(silent -> {}).toCompletableFuture().join();
        assertEquals(ActivityMonitor.MAX_LOG_LINES, lines.size());
        assertEquals("node2 from afar", lines.get(0).node() + " " + lines.get(0).message());
        assertEquals(LogLine.MAX_MESSAGE_CHARS + 1, lines.get(1).message().length());
        assertEquals("line " + (LogBuffer.MAX_LINES + 4), lines.get(2).message());
        assertEquals("error Talk", lines.get(1).level() + " " + lines.get(1).source());
    }

    /** A member of the two-node cluster. It implements only the methods that this test needs. */
    private final class Member implements Cluster {
        private final NodeId self;
        private final NodeRpc rpc;

        Member(NodeId self, NodeRpc rpc) {
            this.self = self;
            this.rpc = rpc;
        }

        @Override
        public NodeId self() {
            return self;
        }

        @Override
        public NodeRpc rpc() {
            return rpc;
        }

        @Override
        public ClusterStatus status() {
            return TestStatus.of(
                    self,
                    true,
                    NodeRole.FOLLOWER,
                    4,
                    TWO,
                    null,
                    null,
                    9,
                    List.of(peer(ONE, 1), peer(TWO, 2)),
                    null,
                    null);
        }

        private static ClusterStatus.Peer peer(NodeId id, int number) {
            NodeAddress address = new NodeAddress("10.61.7." + number, 5222);
            return TestStatus.peer(id, "node" + number, address, address, true, true, Duration.ZERO);
        }

        @Override
        public Tables tables() {
            return tables;
        }

        @Override
        public ClusterSessionDirectory directory() {
            return new LocalDirectory();
        }

        @Override
        public NodeBus bus() {
            throw new UnsupportedOperationException();
        }

        @Override
        public StateFingerprint fingerprint() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean serving() {
            return true;
        }

        @Override
        public ListenerRegistration onServing(Consumer<Boolean> listener) {
            return () -> {};
        }
    }
}
