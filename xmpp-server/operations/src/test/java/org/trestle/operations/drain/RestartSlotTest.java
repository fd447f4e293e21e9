package org.trestle.operations.drain;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.operations.drain.RestartSlotRequest.Outcome.NOT_NEEDED;
import static org.trestle.operations.drain.RestartSlotRequest.Outcome.TAKEN;
import static org.trestle.operations.drain.RestartSlotRequest.Outcome.WAITING;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.admin.alarm.Alarm;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.StandbyAssignment;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.operations.drain.RestartSlotRequest.Purpose;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.policy.DrainingNodes;

final class RestartSlotTest {
    private static final Duration MOMENT = Duration.ofSeconds(3);
    private static final Duration TIMEOUT = Duration.ofMinutes(15);
    private static final List<ServiceState> WORKING = List.of(new ServiceState("relay", null));
    private static final List<ServiceState> BROKEN = List.of(new ServiceState("relay", "no address"));

    private final SimTimers timers = new SimTimers();
    private final LocalTables tables = new LocalTables();
    private final List<Member> members = new ArrayList<>();
    private final Member first = new Member();
    private final Member second = new Member();
    private final Member third = new Member();
    private boolean quorum = true;
    private boolean storeComplete = true;
    private boolean sessionsReplicated = true;
    private boolean operatorConnected = true;

    @Test
    void onlyOneOfTwoSimultaneousRequestsSucceeds() throws Exception {
        tables.beforeNextCommit(() -> second.slot.take(null, true, false, Set.of()));

        assertEquals(WAITING, first.restart().attempt());
        assertEquals("node2", first.slot.nameOf(first.slot.holder()));
        assertEquals(TAKEN, second.restart().attempt(), "the holder may ask again");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void isHeldUntilTheNextProcessServesWithCompleteReplicas(boolean storeIsLast) throws Exception {
        assertEquals(TAKEN, first.restart().attempt());
        RestartSlotRequest next = second.restart();
        assertEquals(WAITING, after(MOMENT, next));
        first.stop();
        assertEquals(WAITING, third.request(Purpose.STOP).attempt(), "a stop waits for a restart too");
        assertEquals(WAITING, after(RestartSlotRequest.MEMBER_TIMEOUT, next));

        storeComplete = !storeIsLast;
        sessionsReplicated = storeIsLast;
        first.start();
        assertEquals(WAITING, after(MOMENT, next));
        storeComplete = true;
        sessionsReplicated = true;
        assertEquals(TAKEN, after(MOMENT, next));
    }

    @Test
    void aRestartIsRefusedIfTheHolderNeverReturnsAndTheQuorumNeedsThisNode() throws Exception {
        first.restart().attempt();
        first.stop();
        RestartSlotRequest next = second.restart();

        assertEquals(WAITING, after(RestartSlot.MAX_HOLD_TIME, next));
        assertEquals(WAITING, after(MOMENT, next));
        assertNull(second.slot.holder());
        assertRefused("only 1 of 3 nodes are up", RestartSlotRequest.MEMBER_TIMEOUT, next);
    }

    @Test
    void fiveNodesWaitForAHolderThatNeverReturnsUntilItIsRemoved() throws Exception {
        RestartSlotRequest next = new Member().restart();
        Member fifth = new Member();
        fifth.restart().attempt();
        fifth.stop();

        assertEquals(WAITING, after(RestartSlot.MAX_HOLD_TIME, next));
        assertRefused("node5 has not returned from its restart", TIMEOUT, next);

        members.remove(fifth);
        timers.advance(MOMENT);
        assertEquals(List.of(), new IncompleteRestarts(first.cluster).all());
        assertEquals(TAKEN, first.restart().attempt());
    }

    @ParameterizedTest
    @EnumSource(Purpose.class)
    void aLostServiceStopsTheOthersUntilARestartHasRestoredIt(Purpose purpose) throws Exception {
        for (int attempt = 0; attempt < 2; attempt++) {
            first.restartWith(purpose, BROKEN);
            assertRefused("node1 has lost a service in its restart (relay: no address)", TIMEOUT, second.restart());
        }
        first.restartWith(purpose, WORKING);
        assertEquals(TAKEN, second.restart().attempt());
    }

    @Test
    void aServiceMayReturnWithoutARestart() throws Exception {
        first.restartWith(Purpose.RESTART, BROKEN);
        RestartSlotRequest next = second.restart();
        assertEquals(WAITING, after(RestartSlot.MAX_HOLD_TIME, next));
        first.services = WORKING;
        assertEquals(TAKEN, after(RestartVerifier.GRACE_PERIOD, next));
    }

    @Test
    void aServiceThatWasBrokenBeforeOrIsDisabledNowStopsNobody() throws Exception {
        first.services = BROKEN;
        first.restartWith(Purpose.RESTART, BROKEN);
        second.restartWith(Purpose.RESTART, List.of());
        assertEquals(TAKEN, third.restart().attempt());
    }

    @Test
    void twoBrokenNodesCanBothBeRepaired() throws Exception {
        first.restartWith(Purpose.RESTART, BROKEN);
        second.restartWith(Purpose.FORCED_RESTART, BROKEN);
        first.restartWith(Purpose.RESTART, WORKING);
        assertRefused("node2 has lost a service", TIMEOUT, third.restart());
        second.restartWith(Purpose.RESTART, WORKING);
        assertEquals(TAKEN, third.restart().attempt());
    }

    @ParameterizedTest
    @EnumSource(names = {"UNCONDITIONAL_RESTART", "REBOOT", "STOP"})
    void aLostServiceRaisesAnAlarmAndDelaysNoStopThatCannotBeCanceled(Purpose purpose) throws Exception {
        first.restartWith(Purpose.RESTART, BROKEN);
        assertEquals("", second.alarms(), "the service may still start");
        assertEquals(
                purpose == Purpose.STOP ? TAKEN : WAITING,
                second.request(purpose).attempt());

        timers.advance(RestartVerifier.GRACE_PERIOD);
        assertEquals(
                "restarts are blocked: node1 has lost a service in its restart (relay: no address)", third.alarms());
        assertEquals(TAKEN, second.request(purpose).attempt());
    }

    @ParameterizedTest
    @CsvSource({
        "RESTART, STOP, 30",
        "REBOOT, STOP, 30",
        "RESTART, UNCONDITIONAL_RESTART, 90",
        "UNCONDITIONAL_RESTART, REBOOT, 90",
        "REBOOT, REBOOT, 300"
    })
    void aStopThatCannotBeCanceledWaitsForADeadHolderOnlyAsLongAsItsRestartCanTake(
            Purpose ofHolder, Purpose purpose, int seconds) throws Exception {
        first.request(ofHolder).attempt();
        first.stop();
        timers.advance(Duration.ofSeconds(seconds).minus(MOMENT));
        assertEquals("", third.alarms());

        RestartSlotRequest next = second.request(purpose);
        assertEquals(WAITING, next.attempt());
        assertEquals(TAKEN, after(MOMENT.multipliedBy(2), next));
        assertEquals(WAITING, third.request(purpose).attempt(), "the others still take turns");
        assertEquals("restarts are blocked: node1 has not returned from its restart", third.alarms());
    }

    @Test
    void everyStepOfARestartProlongsTheWait() throws Exception {
        Duration brief = RestartMonitor.SHORT_STALL_TIMEOUT.minus(MOMENT);
        first.restart().attempt();
        RestartSlotRequest next = second.request(Purpose.STOP);
        assertEquals(WAITING, after(brief, next));
        new DrainingNodes(tables).add(first.id, timers.now());
        assertEquals(WAITING, after(RestartMonitor.STALL_TIMEOUT.minus(MOMENT), next));
        first.stop();
        assertEquals(WAITING, after(brief, next));
        storeComplete = false;
        first.start();
        assertEquals(WAITING, after(brief, next));
        assertEquals("", third.alarms());
    }

    @Test
    void anIdleHolderRaisesAnAlarmUntilTheSlotExpires() throws Exception {
        first.restart().attempt();
        assertEquals(WAITING, after(RestartMonitor.STALL_TIMEOUT.plus(MOMENT), second.restart()));
        assertTrue(second.alarms().endsWith("node1 holds the restart slot, but its restart makes no progress"));
        timers.advance(RestartSlot.MAX_HOLD_TIME);
        assertEquals("", second.alarms());
    }

    @Test
    void aRestartWithoutATimeLimitSoonRefusesToFollowABrokenOne() throws Exception {
        first.restartWith(Purpose.RESTART, BROKEN);
        assertRefused(
                "node1 has lost a service",
                RestartSlotRequest.MEMBER_TIMEOUT,
                new RestartSlotRequest(
                        second.slot, second.cluster, timers, Purpose.RESTART, Set::of, null, line -> true));
    }

    @Test
    void onlyARebootHoldsTheSlotWhileABridgeLacksItsStandby() throws Exception {
        Lease.Holder active = new Lease.Holder(
                new Lease.Instance("media3", "10.0.0.13"),
                "link",
                "session",
                timers.now(),
                0,
                false,
                ProgramState.WORKING);
        new ConnectorLeases(first.cluster, timers)
                .update(
                        "cb1.example.com",
                        lease -> lease.withHolder(active)
                                .withPairing(lease.pairing().withStandbySeen(timers.now())));
        first.restartWith(Purpose.RESTART, WORKING);
        second.restartWith(Purpose.REBOOT, WORKING);

        RestartSlotRequest next = third.request(Purpose.REBOOT);
        assertEquals(WAITING, after(RestartSlot.BRIDGE_RETURN_TIMEOUT.dividedBy(2), next));
        timers.advance(RestartSlot.BRIDGE_RETURN_TIMEOUT.dividedBy(2));
        assertNull(third.slot.holder());
    }

    @Test
    void anAbandonedRestartExpires() throws Exception {
        first.restart().attempt();
        assertEquals(TAKEN, after(RestartSlot.MAX_HOLD_TIME.plus(MOMENT), second.restart()));
    }

    @Test
    void aRestartWaitsForANodeThatAnOperatorHasDrained() throws Exception {
        new DrainingNodes(tables).add(first.id, timers.now());

        assertEquals(WAITING, second.restart().attempt());
        assertEquals(TAKEN, first.restart().attempt());
    }

    @Test
    void aWholeClusterIsSwitchedOffAndOnWithinSeconds() throws Exception {
        assertEquals(TAKEN, first.request(Purpose.STOP).attempt());
        RestartSlotRequest next = second.request(Purpose.STOP);
        assertEquals(WAITING, after(MOMENT, next));
        first.stop();
        assertEquals(TAKEN, after(MOMENT, next));
        second.stop();
        quorum = false;
        assertEquals(NOT_NEEDED, after(RestartSlotRequest.QUORUM_TIMEOUT, third.request(Purpose.STOP)));
        third.stop();

        members.forEach(Member::start);
        quorum = true;
        assertEquals(TAKEN, after(MOMENT, first.restart()));
    }

    @Test
    void anElectionOrAFailedCommitDoesNotEndTheWait() throws Exception {
        RestartSlotRequest request = first.restart();
        tables.refuse("no leader");
        assertEquals(WAITING, after(Duration.ofMinutes(1), request));
        quorum = false;
        assertEquals(WAITING, after(MOMENT, request));
        quorum = true;
        assertRefused("has not accepted", TIMEOUT, request);
    }

    @Test
    void aRemovedHolderAndClustersThatCannotSpareANodeCauseNoWait() throws Exception {
        third.restart().attempt();
        third.stop();
        members.remove(third);
        assertEquals(TAKEN, after(MOMENT, second.restart()));

        members.remove(second);
        assertEquals(NOT_NEEDED, first.request(Purpose.REBOOT).attempt());
        timers.advance(MOMENT);
        first.restartWith(Purpose.RESTART, BROKEN);
        timers.advance(RestartVerifier.GRACE_PERIOD);
        assertTrue(first.alarms().contains("node1 has lost a service"), "a standalone node is verified too");
    }

    @Test
    void anInterruptedCommandLeavesTheSlotFree() throws Exception {
        first.stop();
        RestartSlotRequest request = second.restart();
        assertEquals(WAITING, request.attempt());
        operatorConnected = false;
        first.start();

        assertRefused("interrupted", MOMENT, request);
        assertNull(second.slot.holder());
    }

    private RestartSlotRequest.Outcome after(Duration time, RestartSlotRequest request) throws ConsoleException {
        timers.advance(time);
        return request.attempt();
    }

    private void assertRefused(String reason, Duration time, RestartSlotRequest request) {
        String message =
                assertThrows(ConsoleException.class, () -> after(time, request)).getMessage();
        assertTrue(message.contains(reason), message);
    }

    private static <T> T fake(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private StandbyAssignment standbys() {
        return fake(StandbyAssignment.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "acceptsReplicas" -> members.stream().anyMatch(each -> each.up && each.id.equals(arguments[0]));
            case "standbyOf" -> sessionsReplicated ? (third.id.equals(arguments[0]) ? second : third).id : null;
            default -> throw new UnsupportedOperationException(method.getName());
        });
    }

    private final class Member {
        final String name = "node" + (members.size() + 1);
        final NodeId id = new NodeId("%016x".formatted(members.size() + 1));
        final Cluster cluster = fake(Cluster.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "self" -> id;
            case "tables" -> tables;
            case "serving" -> quorum;
            case "standbys" -> standbys();
            case "status" ->
                TestStatus.of(
                        id,
                        true,
                        NodeRole.FOLLOWER,
                        1,
                        null,
                        null,
                        null,
                        1,
                        members.stream().map(Member::peer).toList(),
                        null,
                        null);
            default -> throw new UnsupportedOperationException(method.getName());
        });
        RestartMonitor monitor;
        RestartSlot slot;
        RestartVerifier verifier;
        List<ServiceState> services = WORKING;
        boolean up;

        Member() {
            members.add(this);
            start();
        }

        void start() {
            up = true;
            monitor = new RestartMonitor(cluster, timers);
            slot = new RestartSlot(cluster, timers, monitor, () -> storeComplete);
            slot.watch();
            verifier = new RestartVerifier(cluster, timers, slot, () -> services, Runnable::run);
            verifier.start();
        }

        void stop() {
            up = false;
            slot.close();
            verifier.close();
        }

        void restartWith(Purpose purpose, List<ServiceState> afterwards) throws ConsoleException {
            assertEquals(TAKEN, request(purpose).attempt());
            timers.advance(MOMENT);
            stop();
            timers.advance(MOMENT);
            services = afterwards;
            start();
            timers.advance(MOMENT);
        }

        String alarms() {
            return monitor.now().stream().map(Alarm::description).collect(Collectors.joining("; "));
        }

        RestartSlotRequest restart() {
            return request(Purpose.RESTART);
        }

        RestartSlotRequest request(Purpose purpose) {
            return new RestartSlotRequest(
                    slot, cluster, timers, purpose, verifier::workingServices, TIMEOUT, line -> operatorConnected);
        }

        ClusterStatus.Peer peer() {
            NodeAddress address = new NodeAddress(name, 5290);
            return TestStatus.peer(id, name, address, address, true, up, Duration.ZERO);
        }
    }
}
