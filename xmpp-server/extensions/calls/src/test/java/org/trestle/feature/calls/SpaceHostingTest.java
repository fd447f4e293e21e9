package org.trestle.feature.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.calls.SpaceFixture.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.feature.calls.live.CallEvent;
import org.trestle.feature.calls.live.CallEventQueue;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.live.SilentCallCleaner;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests the server's side of the call bridge protocol, with one scripted bridge on each of two nodes. */
@Timeout(120)
final class SpaceHostingTest {
    private static final String NS = " xmlns='" + CallProtocol.NAMESPACE + "'";
    private static final String HEARTBEAT = "<host" + NS + " instance='i' media='mesh' capacity='6'/>";

    private TestCluster cluster;
    private MeetingSpaceStore spaces;
    private LiveCallStore calls;
    private MeetingSpace space;
    private Peer first;
    private Peer second;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(2).withReplication();
        spaces = new MeetingSpaceStore(cluster.node(0).tables, new SecureRandom());
        calls = new LiveCallStore(cluster.node(0), cluster.timers::now, new SecureRandom());
        space = await(spaces.add(
                Map.of(MeetingSpaceField.CALL_ID, "1000", MeetingSpaceField.PASSCODE, "2468"),
                MeetingSpaceStore.Generate.NOTHING));
        first = cluster.node(0).component("cb1");
        second = cluster.node(1).component("cb2");
        assertEquals(List.of(), hostedBy(first));
        assertEquals(List.of(), hostedBy(second));
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private Stanza ask(Peer peer, String request) throws Exception {
        peer.send(Iq.of(Iq.Type.SET, peer.jid, Jid.of(TestCluster.DOMAIN), "1", Element.parse(request)));
        Stanza answer = peer.expect();
        cluster.settle();
        return answer;
    }

    private String refusal(Peer peer, String request) throws Exception {
        Element error = ask(peer, request).child("error", Namespaces.CLIENT);
        return error == null ? "none" : error.children().get(0).name();
    }

    /** Sends a heartbeat, and returns the IDs of the calls that the answer assigns to the bridge. */
    private List<String> hostedBy(Peer bridge) throws Exception {
        Stanza answer = ask(bridge, HEARTBEAT);
        assertFalse(answer.isError(), answer::toString);
        return answer.children().get(0).children().stream()
                .map(call -> Objects.requireNonNull(call.attribute("id")))
                .toList();
    }

    private LiveCall startCall() throws Exception {
        LiveCall call = await(calls.start(space.id()));
        cluster.settle();
        return call;
    }

    private void advance(Duration time) throws Exception {
        cluster.timers.advance(time);
        cluster.settle();
    }

    private static String report(LiveCall call) {
        return "<report" + NS + " space='" + call.space() + "' call='" + call.id()
                + "'><member account='bob@trestle.test' name='Bob'/><seats waiting='0'/></report>";
    }

    @Test
    void nodesThatStartOneCallAtOnceAgreeOnItsHost() throws Exception {
        LiveCallStore other = new LiveCallStore(cluster.node(1), cluster.timers::now, new SecureRandom());
        var here = calls.start(space.id());
        var there = other.start(space.id());
        assertEquals(await(here).jid(), await(there).jid());
        cluster.settle();
        assertEquals(1, hostedBy(first).size() + hostedBy(second).size());
    }

    @Test
    void aSilentBridgeLosesItsCallAndDoesNotGetItBack() throws Exception {
        LiveCall call = startCall();
        await(calls.lock(call, true));
        assertEquals(List.of(call.id()), hostedBy(first));

        advance(Duration.ofSeconds(2));
        assertEquals(List.of(), hostedBy(second));
        advance(Duration.ofSeconds(2));

        assertEquals(List.of(call.id()), hostedBy(second));
        assertEquals(List.of(), hostedBy(first));
        assertEquals("item-not-found", refusal(first, report(call)));
        assertTrue(calls.list().get(0).locked());
    }

    @Test
    void aBridgeThatIsTooOldIsRefusedUntilAnotherProcessConnects() throws Exception {
        String withoutSeats = report(startCall()).replace("<seats waiting='0'/>", "");
        assertEquals("not-allowed", refusal(first, withoutSeats));
        String answer = ask(first, HEARTBEAT).content().xml();
        assertTrue(answer.contains("too old for the cluster; upgrade it"), answer);

        assertEquals("none", refusal(first, HEARTBEAT.replace("instance='i'", "instance='upgraded'")));
    }

    @Test
    void aDrainedBridgeKeepsItsCallAndGetsNoNewOne() throws Exception {
        LiveCall running = startCall();
        drain("cb1", Drain.KEEPS_CALLS);

        // The second of these calls would go to the first bridge, which has no more calls than the other.
        List<String> later =
                List.of(startCallIn("2000").id(), startCallIn("3000").id());

        assertEquals(List.of(running.id()), hostedBy(first));
        assertEquals(
                later.stream().sorted().toList(),
                hostedBy(second).stream().sorted().toList());
        assertEquals(running.jid(), startCall().jid());

        drain("cb2", Drain.KEEPS_CALLS);
        CompletionException refusal = assertThrows(CompletionException.class, () -> startCallIn("4000"));
        assertTrue(refusal.getMessage().contains("every call bridge is drained"), refusal::getMessage);

        drain("cb1", Drain.NONE);
        assertEquals(running.bridge(), startCallIn("5000").bridge());
    }

    @Test
    void aDrainMovesACallOnlyToABridgeThatIsNotDrained() throws Exception {
        LiveCall call = startCall();
        await(calls.lock(call, true));
        drain("cb2", Drain.KEEPS_CALLS);
        drain("cb1", Drain.MOVES_CALLS);
        assertEquals(List.of(call.id()), hostedBy(first));

        drain("cb2", Drain.NONE);

        assertEquals(List.of(), hostedBy(first));
        assertEquals(List.of(call.id()), hostedBy(second));
        assertTrue(calls.list().get(0).locked());
    }

    @Test
    void aDrainedBridgeStillTakesTheCallOfASilentOne() throws Exception {
        LiveCall call = startCall();
        drain("cb2", Drain.MOVES_CALLS);

        advance(Duration.ofSeconds(2));
        assertEquals(List.of(), hostedBy(second));
        advance(Duration.ofSeconds(2));

        assertEquals(List.of(call.id()), hostedBy(second));
    }

    private void drain(String bridge, Drain drain) throws Exception {
        await(new BridgeDrains(cluster.node(0).tables).set(bridge, BridgeDrains.WHOLE_BRIDGE, drain));
        cluster.settle();
    }

    private LiveCall startCallIn(String callId) throws Exception {
        MeetingSpace other =
                await(spaces.add(Map.of(MeetingSpaceField.CALL_ID, callId), MeetingSpaceStore.Generate.NOTHING));
        LiveCall call = await(calls.start(other.id()));
        cluster.settle();
        return call;
    }

    @Test
    void aCallEndsWhenItStaysEmptyOrItsSpaceIsDeleted() throws Exception {
        LiveCall call = startCall();
        assertEquals("none", refusal(first, report(call)));
        advance(LiveCallStore.EMPTY_TIMEOUT.plusSeconds(1));
        // The bridge does not list the call, as after a restart, so the participants that it reported earlier are
        // dropped.
        assertEquals(List.of(call.id()), hostedBy(first));
        advance(LiveCallStore.EMPTY_TIMEOUT.plusSeconds(1));
        assertEquals(List.of(), hostedBy(first));

        startCall();
        await(spaces.delete(space.id()));
        assertEquals(List.of(), hostedBy(first));
        assertEquals(List.of(), calls.list());
    }

    @Test
    void anOutageIsNoTimeInACall() throws Exception {
        LiveCall call = runForAMinute();
        advance(Duration.ofMinutes(10));
        hostedBy(cluster.node(1).component("cb3"));
        assertNotEquals(call.id(), startCall().id());
        assertEquals(List.of("PARTICIPANT_LEFT 60 true", "CALL_ENDED 60 true"), ends());
    }

    @Test
    void aCallWithoutABridgeEndsWhenNobodyTriesToReturn() throws Exception {
        LiveCall call = runForAMinute();
        SilentCallCleaner cleaner =
                new SilentCallCleaner(cluster.node(0), calls, cluster.timers, new SimpleMeterRegistry());
        while (ends().isEmpty()) {
            advance(Duration.ofSeconds(1));
        }
        for (int i = 0; i < 30; i++) {
            await(calls.ensureHosted(call));
            advance(Duration.ofSeconds(10));
        }
        assertEquals(List.of("PARTICIPANT_LEFT 60 true"), ends());
        while (!calls.list().isEmpty()) {
            advance(Duration.ofSeconds(1));
        }
        assertEquals(List.of("PARTICIPANT_LEFT 60 true", "CALL_ENDED 60 true"), ends());
        cleaner.close();
    }

    private LiveCall runForAMinute() throws Exception {
        LiveCall call = startCall();
        ask(first, report(call));
        advance(Duration.ofMinutes(1));
        ask(first, HEARTBEAT.replace("/>", "><call id='" + call.id() + "'/></host>"));
        while (calls.list().get(0).lastSeen().time().equals(call.started())) {
            cluster.settle();
        }
        return call;
    }

    private List<String> ends() {
        return CallEventQueue.oldest(cluster.node(0).tables, 10).stream()
                .map(row -> CallEvent.decode(row.value()))
                .filter(CallEvent::isEnd)
                .map(event -> event.type() + " " + event.durationSeconds() + " " + event.interrupted())
                .toList();
    }

    @Test
    void onlyBridgesMayHostAndTheirRequestsAreChecked() throws Exception {
        Peer alice = cluster.node(0).client("alice", "desk");
        assertEquals("forbidden", refusal(alice, HEARTBEAT));
        assertEquals("forbidden", refusal(alice, report(startCall())));
        assertEquals("bad-request", refusal(first, HEARTBEAT.replace("'6'", "'1000'")));
        assertEquals("bad-request", refusal(first, "<report" + NS + "><seats waiting='0'/></report>"));
    }

    @Test
    void aUserWhoGuessesPasscodesIsRateLimited() throws Exception {
        await(cluster.node(0).accounts.add("alice@" + TestCluster.DOMAIN, "password", false));
        Peer alice = cluster.node(0).client("alice", "desk");
        String right = "<admit" + NS + " call='1000' passcode='2468'/>";
        assertEquals("none", refusal(alice, right));
        for (int i = 0; i < 20; i++) {
            assertEquals("not-authorized", refusal(alice, right.replace(i % 2 == 0 ? "2468" : "1000", "7" + i)));
        }
        assertEquals("policy-violation", refusal(alice, right));
    }
}
