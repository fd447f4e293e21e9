package org.trestle.xmpp.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.feature.connector.ConnectorAlarmSources;
import org.trestle.protocol.connector.Readiness;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.server.FakeConnector;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.component.ComponentHandshakeResult;

/** Checks how leases treat other kinds of connection, and their limits. The simulation checks their timing. */
final class ConnectorLeaseTest {
    private static final String BRIDGE = "cb1.trestle.test";
    private static final String SECRET = "secret-of-cb1";

    private final TestCluster cluster = new TestCluster(2).withReplication();
    private final TestCluster.Node node = cluster.node(0);

    private final ConnectorLeases leases = new ConnectorLeases(node, cluster.timers);

    ConnectorLeaseTest() throws Exception {}

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private Peer instance(String name, boolean isRenewal) {
        FakeConnector connector = new FakeConnector(name, name);
        connector.hasLease = isRenewal;
        return connector.connection(cluster.loop(), Jid.of(BRIDGE));
    }

    private void assertWaits(Peer peer) throws Exception {
        assertInstanceOf(ComponentHandshakeResult.Standby.class, peer.handshake(node, SECRET));
    }

    private void assertRefused(StreamError.Condition expected, Peer peer) throws Exception {
        assertEquals(
                expected,
                assertInstanceOf(ComponentHandshakeResult.Refused.class, peer.handshake(node, SECRET))
                        .error()
                        .condition());
    }

    @Test
    void aLeaseExcludesOtherConnectorsButTheNewestDirectConnectionReceives() throws Exception {
        instance("new", false).attach(node, SECRET);
        assertWaits(instance("other", false));
        Peer direct = node.component("cb1");
        node.client("alice", "desk").message(Message.Type.CHAT, BRIDGE, "hello");
        direct.expectMessage("hello");
    }

    @Test
    void aLeaseThatTheClusterDoesNotKnowIsNotRenewed() throws Exception {
        assertRefused(StreamError.Condition.CONFLICT, instance("restored", true));
    }

    private boolean isInvited(String name, Readiness readiness) throws Exception {
        Peer peer = instance(name, false);
        peer.connector.readiness = readiness;
        return assertInstanceOf(ComponentHandshakeResult.Standby.class, peer.handshake(node, SECRET))
                .answer()
                .isInvited();
    }

    @Test
    void aSwitchWaitsForAResponsiveStandbyUntilItsDeadline() throws Exception {
        instance("active", false).attach(node, SECRET);
        assertFalse(isInvited("standby", Readiness.RESPONSIVE));
        TestCluster.await(
                leases.switchTo(BRIDGE, "standby", cluster.timers.now().plusSeconds(1)));
        assertTrue(isInvited("standby", Readiness.CONNECTED));
        assertFalse(isInvited("other", Readiness.RESPONSIVE));
        cluster.timers.advance(Duration.ofSeconds(1));
        assertFalse(isInvited("standby", Readiness.RESPONSIVE));
        assertEquals(List.of(), leases.of(BRIDGE).history());
        assertFalse(leases.of(BRIDGE).isYielding());
    }

    @Test
    void aHolderThatYieldsPassesItsLeaseOnWithoutATimeout() throws Exception {
        Peer active = instance("active", false).attach(node, SECRET);
        TestCluster.await(
                leases.switchTo(BRIDGE, "standby", cluster.timers.now().plusSeconds(1)));
        assertTrue(isInvited("standby", Readiness.RESPONSIVE));
        assertNull(active.ended(), "the connector ends its connection itself");
        cluster.settle();

        instance("standby", false).attach(node, SECRET);
        assertEquals(
                List.of(Lease.Cause.SWITCHED),
                leases.of(BRIDGE).history().stream().map(Lease.Ending::cause).toList());
    }

    @Test
    void aVacantLeaseIsNotGivenToAProgramThatOnlyWaits() throws Exception {
        assertTrue(isInvited("standby", Readiness.WAITING));
        assertNull(leases.of(BRIDGE).holder());
        instance("restarted", false).attach(node, SECRET);
    }

    @Test
    void aLostStandbyRaisesAnAlarmUntilItIsRetired() throws Exception {
        AlarmTracker.Source alarms =
                ConnectorAlarmSources.missingStandbys(Pools.of(node, node.callBridges, cluster.timers));
        Peer active = instance("active", false);
        active.attach(node, SECRET);
        pass(60, active);
        assertEquals(List.of(), alarms.now());
        assertWaits(instance("standby", false));
        pass(30, active);
        assertEquals(List.of(), alarms.now());
        pass(20, active);
        assertEquals(BRIDGE, alarms.now().get(0).about());
        TestCluster.await(leases.retireStandby(BRIDGE));
        assertEquals(List.of(), alarms.now());
    }

    private void pass(int seconds, Peer alive) throws Exception {
        for (int second = 0; second < seconds; second++) {
            alive.space();
            cluster.timers.advance(Duration.ofSeconds(1));
            cluster.settle();
        }
    }

    @Test
    void standbysAreLimited() throws Exception {
        instance("active", false).attach(node, SECRET);
        for (int i = 0; i < 32; i++) {
            assertWaits(instance("standby" + i, false));
        }
        assertRefused(StreamError.Condition.RESOURCE_CONSTRAINT, instance("surplus", false));
        assertWaits(instance("standby0", false));
    }

    @Test
    void removingABridgeEndsItsLeaseAndRefusesItsStandby() throws Exception {
        instance("active", false).attach(node, SECRET);
        assertWaits(instance("standby", false));
        CompletableFuture<String> ended = new CompletableFuture<>();
        leases.onEnded((address, session) -> ended.complete(address));
        TestCluster.await(node.callBridges.del("cb1"));
        cluster.timers.advance(Duration.ofMillis(1));
        assertEquals(BRIDGE, TestCluster.await(ended));
        assertRefused(StreamError.Condition.NOT_AUTHORIZED, instance("standby", false));
    }
}
