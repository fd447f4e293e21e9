package org.trestle.xmpp.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.feature.connector.ConnectorAlarmSources;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.handover.AdmissionRequestStore;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** The rules of a pool that its simulation does not reach: admissions, changes of the setting, limits and refusals. */
final class PoolTest extends PoolFixture {
    PoolTest() throws Exception {}

    @Test
    void simultaneousAdmissionsReachOneInstanceWhichAlsoGetsTheJoins() throws Exception {
        startPool("a", "b", "c");
        List<CompletableFuture<Iq>> answers = IntStream.range(0, 9)
                .mapToObj(i -> admit(String.valueOf(i % 3), "2468"))
                .toList();
        pass(1);
        answers.forEach(each -> assertEquals(Iq.Type.RESULT, each.getNow(null).type()));
        assertEquals(
                List.of(3L, 3L, 3L),
                instances.stream().map(Instance::admissions).toList());

        join(user("ann"), "room-1");
        assertEquals(
                List.of("1", "1", "1"),
                ownerOf("room-1").received.stream()
                        .flatMap(each -> Stream.ofNullable(each.child("join", CALLS)))
                        .map(each -> each.attribute("call"))
                        .toList());
        assertEquals(List.of("room-1/ann"), ownerOf("room-1").joins());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void onlyTheOwnerDecidesAboutAGuestOfACallThatAUserHasStarted() throws Exception {
        startPool("a", "b");
        join(user("ann"), "room-7");
        ownerOf("room-7").passcode = "changed during the call";

        CompletableFuture<Iq> outdated = admit("7", "2468");
        pass(2);
        assertEquals(Iq.Type.ERROR, outdated.getNow(null).type());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void anInstanceThatIgnoresAnAdmissionGetsNoFurtherNewCall() throws Exception {
        startPool("a", "b");
        pass(4);
        Instance hung = instances.get(0);
        hung.answers = false;
        List<CompletableFuture<Iq>> first = List.of(admit("1", "2468"), admit("2", "2468"));
        pass(3);
        first.forEach(each -> assertEquals(Iq.Type.RESULT, each.getNow(null).type()));

        List<CompletableFuture<Iq>> later = List.of(admit("1", "2468"), admit("2", "2468"), admit("3", "2468"));
        pass(1);
        later.forEach(each -> assertEquals(Iq.Type.RESULT, each.getNow(null).type()));
        assertEquals(1, hung.admissions());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aGuestIsAdmittedAgainIfItsCallBeginsOnAnotherInstance() throws Exception {
        startPool("a", "b");
        TestCluster.await(cluster.node(0).accounts.add("guest@" + TestCluster.DOMAIN, "password", false));
        Peer guest = user("guest");
        long index = cluster.node(0).directory.appliedIndex();
        admit("5", "2468");
        pass(1);
        TestCluster.await(new AdmissionRequestStore(cluster.node(0))
                .add(guest.jid.bare().toString(), call("room-5"), admission("5", "2468"), index));
        ownerOf("room-5").stop();

        join(guest, "room-5");
        pass(1);
        assertEquals(
                List.of("iq", "presence"),
                instances.get(0).received.stream().map(Stanza::name).toList());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aBridgeBecomesAPoolDuringACallAndKeepsItsStream() throws Exception {
        Instance first = new Instance("a", 0);
        join(user("ann"), "running");
        setPool(true);
        Instance second = new Instance("b", 1);
        pass(2);

        Peer ben = user("ben");
        join(ben, "running");
        join(ben, "new");
        assertEquals(List.of("running/ann", "running/ben"), first.joins());
        assertEquals(List.of("new/ben"), second.joins());
        assertFalse(first.peer.isEnded());

        users.forEach(each -> each.inbox.clear());
        first.stop();
        assertEquals(Presence.Type.UNAVAILABLE, ((Presence) users.get(0).next()).type());
        assertTrue(ben.next().children().toString().contains("the instance of the bridge that had it has stopped"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void oneInstanceStaysActiveWhenThePoolIsTurnedOff() throws Exception {
        startPool("a", "b");
        setPool(false);
        pass(3);
        instances.removeIf(each -> each.peer.isEnded());
        assertEquals(1, instances.size());
        assertEquals(
                instances.get(0).name,
                pools.leases().of(BRIDGE).holder().instance().name());
        join(user("ann"), "call");
        assertEquals(List.of("call/ann"), instances.get(0).joins());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aPoolRefusesAConnectionWithoutAConnectorAndASeventeenthInstance() throws Exception {
        setPool(true);
        assertRefused(new Peer(cluster.loop(), Jid.of(BRIDGE)), "must connect through a connector");
        for (int i = 0; i < Pools.MAX_INSTANCES; i++) {
            new Instance("instance" + i, i % 3);
        }
        cluster.settle();
        assertRefused(connector("more"), "has 16 instances");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void madeUpCallsUseUpOnlyTheShareOfTheirSender() throws Exception {
        shrinkState();
        startPool("a");
        instances.get(0).answers = false;
        for (int device = 0; device < 8; device++) {
            Peer flooder = cluster.node(1).client("flooder", "device" + device);
            users.add(flooder);
            for (int i = 0; i < 80; i++) {
                flooder.send(Presence.of(
                        Presence.Type.AVAILABLE,
                        null,
                        Jid.of("made-up-" + device + "-" + i + "@" + BRIDGE + "/me"),
                        JOIN));
            }
            pass(1);
        }
        int placed = pools.placements().all(BRIDGE).size();
        assertTrue(placed > 200 && placed < 400, () -> placed + " placements");
        assertTrue(users.get(7).next().children().toString().contains("cannot place another call"));

        users.add(cluster.node(1).client("ann", "desk"));
        join(users.get(8), "real");
        assertTrue(instances.get(0).joins().contains("real/ann"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aCallEndsWithItsLastParticipantAlsoIfThatWasRemovedAndKeepsItsPresence() throws Exception {
        startPool("a", "b");
        Peer ann = user("ann");
        join(ann, "call");
        Instance owner = ownerOf("call");
        drain(owner);
        pass(40);
        assertEquals(PoolReport.State.DRAINING, reportOf(owner).state());
        assertEquals(1, reportOf(owner).participants());

        owner.peer.send(Presence.of(Presence.Type.UNAVAILABLE, Jid.of(call("call") + "/ann"), ann.jid));
        pass(2);
        assertEquals(PoolReport.State.DRAINED, reportOf(owner).state());

        join(user("ben"), "call");
        pass(4);
        assertEquals(List.of("call/ann"), owner.joins());
        assertEquals(List.of("call/ben"), ownerOf("call").joins());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aSenderThatResumesWhileItsCallMovesRepeatsAndLosesNothing(int node) throws Exception {
        TestCluster.await(cluster.node(0).callBridges.setHandover("cb1", true));
        startPool("a", "b");
        Peer ann = user("ann");
        String id = ann.enable(true, 0);
        join(ann, "call");
        Instance former = ownerOf("call");
        ann.message(Message.Type.GROUPCHAT, call("call").toString(), "before");
        TestCluster.await(pools.drains().set("cb1", former.name, BridgeDrains.Drain.MOVES_CALLS));
        cluster.timers.advance(Duration.ofSeconds(1));
        cluster.settle();
        assertEquals(
                CallPlacement.State.MOVING,
                pools.placements().find(call("call")).state());
        ann.message(Message.Type.GROUPCHAT, call("call").toString(), "during");
        cluster.settle();

        Peer resumed = new Peer(cluster.loop(), ann.jid);
        CompletableFuture<ResumeResult> resumption = ann.resuming(cluster.node(node), resumed, id, 0);
        for (int step = 0; step < 5; step++) {
            cluster.settle();
            cluster.timers.advance(Duration.ofMillis(100));
        }
        assertInstanceOf(ResumeResult.Resumed.class, TestCluster.await(resumption));
        users.set(0, resumed);
        pass(3);

        assertEquals(List.of("before"), former.messages());
        assertEquals(List.of("during"), ownerOf("call").messages());
    }

    @Test
    void aNewCallIsRefusedWhileAllInstancesAreDrained() throws Exception {
        startPool("a");
        drain(instances.get(0));
        Peer ann = user("ann");
        join(ann, "call");
        assertTrue(ann.next().children().toString().contains("every instance of this bridge is draining"));
        CompletableFuture<Iq> admission = admit("1", "2468");
        pass(1);
        assertTrue(admission.isCompletedExceptionally());
    }

    @ParameterizedTest
    @EnumSource(CallPlacement.State.class)
    @Tag("slow")
    @Tag("selection")
    void anotherInstanceCannotRemoveAParticipantInAnyStateOfTheCall(CallPlacement.State state) throws Exception {
        startPool("a", "b");
        Peer ann = user("ann");
        join(ann, "call");
        ann.inbox.clear();
        Instance other = instances.get(1 - instances.indexOf(ownerOf("call")));
        CallPlacement running = pools.placements().find(call("call"));
        TestCluster.await(pools.placements().replace(call("call"), running, running.in(state, cluster.timers.now())));
        cluster.settle();

        other.peer.send(Presence.of(Presence.Type.UNAVAILABLE, Jid.of(call("call") + "/ann"), ann.jid));
        cluster.settle();

        assertEquals(List.of(), List.copyOf(ann.inbox));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aReturningInstanceLosesItsFormerParticipantsAlsoIfANewCallBeginsFirst() throws Exception {
        startPool("a");
        join(user("ann"), "call");
        instances.get(0).stop();
        Instance returned = new Instance("a", 1);
        Peer ben = user("ben");
        ben.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(call("call") + "/ben"), JOIN));
        pass(3);

        assertEquals(
                List.of("ben AVAILABLE", "ann UNAVAILABLE"),
                returned.received.stream()
                        .filter(Presence.class::isInstance)
                        .map(each -> each.from().local() + " " + ((Presence) each).type())
                        .distinct()
                        .toList());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aCallReturnsToAFormerOwnerThatAnswersItsDeparturesLate() throws Exception {
        TestCluster.await(cluster.node(0).callBridges.setHandover("cb1", true));
        startPool("a", "b");
        Peer ann = user("ann");
        join(ann, "call");
        Instance first = ownerOf("call");
        first.stop();
        pass(2);
        Instance slow = new Instance(first.name, 1);
        slow.answers = false;
        pass(2);
        ownerOf("call").stop();
        pass(1);
        ann.inbox.clear();

        Jid seat = Jid.of(call("call") + "/ann");
        slow.peer.send(Presence.of(Presence.Type.UNAVAILABLE, seat, ann.jid));
        slow.peer.send(Presence.of(Presence.Type.AVAILABLE, seat, ann.jid));
        pass(2);

        assertEquals(List.of("call/ann"), slow.joins());
        assertEquals(
                List.of(Presence.Type.AVAILABLE),
                ann.inbox.stream().map(each -> ((Presence) each).type()).toList());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aRequestFromAnInstancesOwnCallKeepsItsId() throws Exception {
        startPool("a", "b");
        Peer ann = user("ann");
        join(ann, "call");
        ann.inbox.clear();
        ownerOf("call")
                .peer
                .send(Iq.of(
                        Iq.Type.GET,
                        Jid.of(call("call") + "/ben"),
                        ann.jid,
                        "7",
                        Element.of("ping", "urn:xmpp:ping").build()));
        assertEquals("7", ann.next().id());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void anInstanceIsShownAsActiveOnlyWhenItAcceptsCalls() throws Exception {
        startPool("a");
        Instance starting = new Instance("b", 2, ProgramState.STARTING);
        assertFalse(pools.instances(BRIDGE).get(1).acceptsCalls());
        assertEquals(PoolReport.State.STARTING, reportOf(instances.get(1)).state());

        starting.peer.connector.report(cluster.node(2), Jid.of(BRIDGE), ProgramState.WORKING);
        cluster.settle();
        assertTrue(pools.instances(BRIDGE).get(1).acceptsCalls());
        assertEquals(PoolReport.State.ACTIVE, reportOf(instances.get(1)).state());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aPoolThatHasOneInstanceLeftRaisesAnAlarmUnlessTheOtherWasDrained() throws Exception {
        startPool("a", "b");
        AlarmTracker.Source alarms = ConnectorAlarmSources.missingStandbys(pools);
        Instance gone = instances.get(1);
        gone.stop();
        assertEquals(List.of(), alarms.now());
        pass(31);
        assertEquals(
                List.of(BRIDGE), alarms.now().stream().map(each -> each.about()).toList());
        drain(gone);
        assertEquals(List.of(), alarms.now());
    }
}
