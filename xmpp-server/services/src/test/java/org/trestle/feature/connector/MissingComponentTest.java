package org.trestle.feature.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.admin.alarm.Alarm;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

@Tag("slow")
@Tag("selection")
final class MissingComponentTest {
    private final TestCluster cluster = new TestCluster(2).withReplication();
    private final TestCluster.Node node = cluster.node(0);
    private SimpleMeterRegistry registry;
    private MissingComponentAlarms alarms;

    MissingComponentTest() throws Exception {}

    @BeforeEach
    void startAlarms() {
        registry = new SimpleMeterRegistry();
        alarms = new MissingComponentAlarms(
                node, node.callBridges, () -> List.of(TestCluster.DOMAIN), cluster.timers, registry);
    }

    @AfterEach
    void stop() throws Exception {
        alarms.close();
        cluster.close();
    }

    private List<String> missingAfter(int seconds) throws Exception {
        for (int i = 0; i < seconds; i++) {
            cluster.settle();
            alarms.now();
            cluster.timers.advance(Duration.ofSeconds(1));
        }
        return alarms.now().stream().map(Alarm::about).toList();
    }

    private double metric() {
        return registry.get("xmpp.component.missing")
                .tags("name", "cb1", "bridge", "cb1." + TestCluster.DOMAIN)
                .gauge()
                .value();
    }

    private void connectAndLoseBridge() throws Exception {
        Peer bridge = cluster.node(1).component("cb1");
        assertEquals(List.of(), missingAfter(10));
        bridge.breakConnection();
        assertEquals(List.of(), missingAfter(29));
        assertEquals(List.of("cb1"), missingAfter(2));
    }

    @Test
    void aLostBridgeIsNamedAcrossRestartsUntilItReturns() throws Exception {
        connectAndLoseBridge();
        alarms.close();
        startAlarms();
        assertEquals(List.of("cb1"), missingAfter(30));
        assertEquals(1, metric());

        node.component("cb1");
        assertEquals(List.of(), missingAfter(0));
        assertEquals(0, metric());
    }

    @Test
    void aRemovedBridgeIsForgottenAndANewOneIsNotExpected() throws Exception {
        connectAndLoseBridge();
        TestCluster.await(node.callBridges.del("cb1"));
        assertEquals(List.of(), missingAfter(10));
        TestCluster.await(node.callBridges.add("cb1"));
        assertEquals(List.of(), missingAfter(40));
        assertNull(registry.find("xmpp.component.missing").gauge());
    }
}
