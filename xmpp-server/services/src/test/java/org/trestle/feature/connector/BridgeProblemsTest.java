package org.trestle.feature.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.jid.Jid;
import org.trestle.server.FakeConnector;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.component.ConnectorNote;
import org.trestle.xmpp.component.ConnectorNoteStore;
import org.trestle.xmpp.handover.CallProgramsFixture;
import org.trestle.xmpp.handover.FakeCallProgram;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.placement.InstanceHealthStore;
import org.trestle.xmpp.placement.PoolInstance;
import org.trestle.xmpp.pool.PoolOutage;
import org.trestle.xmpp.pool.PoolReport;

/** A problem of a bridge's instances is reported for as long as it lasts. */
@Tag("slow")
@Tag("selection")
final class BridgeProblemsTest extends CallProgramsFixture {
    private final AlarmTracker.Source outages =
            new PoolOutageAlarms(pools, cluster.node(0).callBridges, () -> List.of(TestCluster.DOMAIN));
    private final AlarmTracker.Source conflicts = new NameConflictAlarms(pools, this::notes);

    BridgeProblemsTest() throws Exception {}

    @Test
    void aPoolHasAnAlarmWhileNoWorkingInstanceGetsNewCalls() throws Exception {
        makePool();
        assertRaised(outages, PoolOutageAlarms.DELAY, PoolOutage.NO_INSTANCE.reason());
        start("a", FakeCallProgram.Kind.SIMPLE);
        start("b", FakeCallProgram.Kind.SIMPLE);
        drain("a", BridgeDrains.Drain.KEEPS_CALLS);
        assertEquals(List.of(), outages.now());
        TestCluster.await(pools.leases().report(BRIDGE, "b", ProgramState.STARTING, null, false));
        assertRaised(outages, PoolOutageAlarms.DELAY, PoolOutage.NONE_READY.reason());
        exit("b");
        assertActive(outages, PoolOutage.ALL_DRAINED.reason());
        drain("a", BridgeDrains.Drain.NONE);
        assertEquals(List.of(), outages.now());
    }

    @Test
    void aSuspectedInstanceIsNotShownAsActive() throws Exception {
        makePool();
        start("a", FakeCallProgram.Kind.SIMPLE);
        start("b", FakeCallProgram.Kind.SIMPLE);
        List<PoolInstance> pool = pools.instances(BRIDGE);
        TestCluster.await(pools.health()
                .recordFailure(pool.get(0).session(), InstanceHealthStore.CallKind.ADMISSION, CALL, CALL, false));
        TestCluster.await(pools.health().recordSuccess(pool.get(1).session(), InstanceHealthStore.CallKind.ADMISSION));
        assertEquals(
                List.of(PoolReport.State.SUSPECTED, PoolReport.State.ACTIVE),
                PoolReport.of(pools, BRIDGE).stream().map(PoolReport::state).toList());
        assertNull(PoolOutage.of(pools, BRIDGE));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void twoConnectorsWithOneNameAreReportedUntilOneStops(boolean isPool) throws Exception {
        if (isPool) {
            makePool();
        }
        start("a", FakeCallProgram.Kind.SIMPLE);
        for (int second = 0; second <= 40; second += 5) {
            instance("a", "clone").handshake(cluster.node(0), SECRET);
            assertEquals(
                    second >= NameConflictAlarms.DELAY.toSeconds() ? 1 : 0,
                    conflicts.now().size());
            pass(5);
        }
        pass(8);
        assertEquals(List.of(), conflicts.now());
    }

    @Test
    void aDirectConnectionBesideTheHolderIsReportedUntilItCloses() throws Exception {
        start("a", FakeCallProgram.Kind.SIMPLE);
        Peer direct = new Peer(cluster.loop(), Jid.of(BRIDGE)).attach(cluster.node(0), SECRET);
        assertRaised(conflicts, NameConflictAlarms.DELAY, "without a connector");
        direct.closeStream();
        pass(1);
        assertEquals(List.of(), conflicts.now());
    }

    @Test
    void programsThatReplaceEachOtherAreReportedUntilTheyStop() throws Exception {
        for (int second = 0; second < NameConflictAlarms.DELAY.toSeconds(); second += 10) {
            replaceProgram();
            assertEquals(List.of(), conflicts.now());
            pass(10);
        }
        replaceProgram();
        assertActive(conflicts, "keep replacing each other");
        pass(ConnectorNoteStore.RETENTION.toSeconds());
        assertEquals(List.of(), conflicts.now());
    }

    @Test
    void aShortBurstOfReplacementsRaisesNoAlarm() throws Exception {
        replaceProgram();
        for (int second = 0; second < ConnectorNoteStore.RETENTION.toSeconds(); second += 10) {
            assertEquals(List.of(), conflicts.now());
            pass(10);
        }
    }

    private void replaceProgram() throws Exception {
        Peer contested = instance("a");
        contested.connector.isContested = true;
        contested.handshake(cluster.node(0), SECRET);
        contested.closeStream();
    }

    @Test
    void twoStandbysWithOneNameAreReportedUntilOneStops() throws Exception {
        start("a", FakeCallProgram.Kind.SIMPLE);
        for (int second = 0; second <= 60; second += 5) {
            for (String host : second <= 40 ? List.of("192.0.2.1", "192.0.2.2") : List.of("192.0.2.1")) {
                TestCluster.await(pools.leases()
                        .claim(
                                new ConnectorLeases.Claim(
                                        BRIDGE,
                                        host,
                                        new FakeConnector("b", host).leaseRequest(),
                                        new InetSocketAddress(host, 4000)),
                                () -> false));
            }
            if (second <= 40) {
                assertEquals(
                        second >= NameConflictAlarms.DELAY.toSeconds() ? 1 : 0,
                        conflicts.now().size());
            }
            pass(5);
        }
        assertEquals(List.of(), conflicts.now());
    }

    @Test
    void refusalsAreNotedAndThoseWithoutTheSecretDisplaceNoOther() throws Exception {
        makePool();
        new Peer(cluster.loop(), Jid.of(BRIDGE)).handshake(cluster.node(0), SECRET);
        for (int i = 0; i < 40; i++) {
            instance("mistyped" + i).handshake(cluster.node(0), "wrong");
        }
        assertEquals(17, notes().size());
        assertTrue(notes().get(0).reason().contains("must connect through a connector"));
        assertEquals("mistyped39", notes().get(16).instance());
        pass(ConnectorNoteStore.RETENTION.toSeconds());
        assertEquals(List.of(), notes());
    }

    private List<ConnectorNote> notes() {
        return ConnectorNote.decode(cluster.node(1)
                .rpc()
                .call(cluster.node(0).self(), ConnectorNote.RPC.subject(), new byte[0])
                .toCompletableFuture()
                .join());
    }

    private void assertRaised(AlarmTracker.Source alarms, Duration delay, String text) throws Exception {
        assertEquals(List.of(), alarms.now());
        pass(delay.toSeconds());
        assertActive(alarms, text);
    }

    private static void assertActive(AlarmTracker.Source alarms, String text) {
        List<Alarm> active = alarms.now();
        assertEquals(1, active.size());
        assertTrue(active.get(0).description().contains(text), active::toString);
    }
}
