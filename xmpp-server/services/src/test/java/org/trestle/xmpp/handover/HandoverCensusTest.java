package org.trestle.xmpp.handover;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;

/** A planned handover accounts for every participant, in a pool and in a pair. */
@Tag("slow")
@Tag("selection")
final class HandoverCensusTest extends CallProgramsFixture {
    private HandoverCensus census;

    HandoverCensusTest() throws Exception {}

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void usersWhoComeAndGoAfterTheCountAreNoLoss(boolean isPool) throws Exception {
        setHandover(true);
        start("a", FakeCallProgram.Kind.SIMPLE);
        join("ann");
        Peer ben = join("ben");
        assertEquals(List.of(), obstacles(isPool));
        ben.send(Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(CALL + "/ben")));
        join("cy");
        assertEquals(Map.of(HandoverOutcome.TAKEN_BACK, 2), handOver());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aUserWhoWasRefusedLongAgoIsNoLoss(boolean isPool) throws Exception {
        setHandover(true);
        start("a", FakeCallProgram.Kind.SIMPLE).program.refused.add("ben");
        join("ann");
        join("ben");
        pass(190);
        assertEquals(List.of(), obstacles(isPool));
        assertEquals(Map.of(HandoverOutcome.TAKEN_BACK, 1), handOver());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUnconfirmedJoinIsForeseenAndCounted(boolean isPool) throws Exception {
        setHandover(true);
        start("a", FakeCallProgram.Kind.WAITING_ROOM);
        join("ann");
        join("ben");
        assertEquals(List.of(HandoverOutcome.UNCONFIRMED), obstacles(isPool));
        assertEquals(Map.of(HandoverOutcome.TAKEN_BACK, 1, HandoverOutcome.UNCONFIRMED, 1), handOver());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aJoinBeforeTheSettingIsForeseenAndCounted(boolean isPool) throws Exception {
        start("a", FakeCallProgram.Kind.SIMPLE);
        join("ann");
        setHandover(true);
        assertEquals(List.of(HandoverOutcome.UNRECORDED), obstacles(isPool));
        assertEquals(Map.of(HandoverOutcome.UNRECORDED, 1), handOver());
    }

    @Test
    void anUnrecordedJoinAtABareJidIsForeseenInAPool() throws Exception {
        start("a", FakeCallProgram.Kind.SIMPLE);
        Peer ann = cluster.node(0).client("ann", "desk");
        peers.add(ann);
        ann.send(Presence.of(
                Presence.Type.AVAILABLE, null, CALL, Element.of("x", MUC).build()));
        pass(1);
        setHandover(true);
        assertEquals(List.of(HandoverOutcome.UNRECORDED), obstacles(true));
    }

    @Test
    void aCallThatEndsWithItsInstanceIsCounted() throws Exception {
        setHandover(true);
        start("a", FakeCallProgram.Kind.SIMPLE);
        join("ann");
        obstacles(true);
        exit("a");
        assertEquals(1, census.update().waiting());
        pass(TIMEOUT_SECONDS + 2);
        assertEquals(new HandoverReport(Map.of(HandoverOutcome.NOT_REPEATABLE, 1), 0), census.update());
    }

    private Peer join(String name) throws Exception {
        Peer user = cluster.node(peers.size() % 3).client(name, "desk");
        peers.add(user);
        user.send(Presence.of(
                Presence.Type.AVAILABLE,
                null,
                Jid.of(CALL + "/" + name),
                Element.of("x", MUC).build()));
        pass(1);
        return user;
    }

    private List<HandoverOutcome> obstacles(boolean isPool) throws Exception {
        census = new HandoverCensus(
                pools, Set.of(pools.leases().of(BRIDGE).holder().session()));
        if (isPool) {
            makePool();
        }
        census.update();
        return List.copyOf(census.obstacles().values());
    }

    private Map<HandoverOutcome, Integer> handOver() throws Exception {
        if (pools.isPool(BRIDGE)) {
            drain("a", BridgeDrains.Drain.MOVES_CALLS);
        } else {
            exit("a");
        }
        start("b", FakeCallProgram.Kind.SIMPLE);
        pass(12);
        HandoverReport report = census.update();
        assertEquals(0, report.waiting());
        return report.outcomes();
    }
}
