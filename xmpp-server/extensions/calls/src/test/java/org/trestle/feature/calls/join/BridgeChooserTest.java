package org.trestle.feature.calls.join;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.feature.calls.join.CallLookupResponse.Kind;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.TestCluster;

/** Guests of one call ID meet although several bridges could host their call. */
final class BridgeChooserTest {
    private static final String FIRST = "cb1.trestle.test";
    private static final String SECOND = "cb2.trestle.test";

    private final TestCluster cluster = new TestCluster(2);
    private boolean mayReturn;

    BridgeChooserTest() throws Exception {}

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    @Test
    void newCallsAreSpreadAndStayWhereTheyHaveBegun() throws Exception {
        assertEquals("WELCOME " + SECOND, choose("1", welcome(SECOND, "1")));
        assertEquals("WELCOME " + SECOND, choose("1", welcome(FIRST, "1"), welcome(SECOND, "1")));
        assertEquals("WELCOME " + FIRST, choose("2", welcome(SECOND, "2"), welcome(FIRST, "2")));
    }

    @Test
    void twoNodesThatDecideAtOnceChooseOneBridge() throws Exception {
        for (int id = 0; id < 20; id++) {
            String call = String.valueOf(id);
            var one = chooser(0).choose(call, List.of(welcome(FIRST, call), welcome(SECOND, call)));
            var other = chooser(1).choose(call, List.of(welcome(SECOND, call), welcome(FIRST, call)));
            assertEquals(TestCluster.await(one), TestCluster.await(other));
        }
    }

    @Test
    void aBridgeThatIsSlowFullOrReconnectingKeepsItsCall() throws Exception {
        choose("1", welcome(SECOND, "1"));
        assertEquals("SILENT " + SECOND, choose("1", welcome(FIRST, "1"), refusal(SECOND, Kind.SILENT)));
        assertEquals("FULL " + SECOND, choose("1", welcome(FIRST, "1"), refusal(SECOND, Kind.FULL)));
        mayReturn = true;
        assertEquals("SILENT " + SECOND, choose("1", welcome(FIRST, "1")));
        mayReturn = false;
        assertEquals("WELCOME " + FIRST, choose("1", welcome(FIRST, "1")));
    }

    @Test
    void anotherCallWithTheSameIdButAnotherPasscodeIsStillReached() throws Exception {
        choose("1", welcome(SECOND, "1"));
        assertEquals("WELCOME " + FIRST, choose("1", welcome(FIRST, "1"), refusal(SECOND, Kind.PASSCODE)));
        assertEquals("WELCOME " + SECOND, choose("1", welcome(FIRST, "1"), welcome(SECOND, "1")));
    }

    @Test
    void aDrainedBridgeGetsOnlyTheGuestsOfItsRunningCalls() throws Exception {
        choose("1", welcome(SECOND, "1"));
        cluster.node(0)
                .client("ann", "desk")
                .send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of("2@" + SECOND + "/ann")));
        TestCluster.await(new BridgeDrains(cluster.node(0).tables())
                .set("cb2", BridgeDrains.WHOLE_BRIDGE, BridgeDrains.Drain.KEEPS_CALLS));
        cluster.settle();

        assertEquals("WELCOME " + SECOND, choose("1", welcome(FIRST, "1"), welcome(SECOND, "1")));
        assertEquals("WELCOME " + SECOND, choose("2", welcome(FIRST, "2"), welcome(SECOND, "2")));
        assertEquals("WELCOME " + FIRST, choose("3", welcome(SECOND, "3"), welcome(FIRST, "3")));
        assertEquals("SILENT " + SECOND, choose("4", welcome(SECOND, "4")));
    }

    private BridgeChooser chooser(int node) {
        return new BridgeChooser(cluster.node(node), () -> true, bridge -> mayReturn, cluster.timers);
    }

    private String choose(String id, CallLookupResponse... responses) throws Exception {
        CallLookupResponse chosen =
                TestCluster.await(chooser(0).choose(id, List.of(responses))).get(0);
        return chosen.kind() + " " + chosen.bridge();
    }

    private static CallLookupResponse welcome(String bridge, String id) {
        return new CallLookupResponse(bridge, Kind.WELCOME, id + "@" + bridge, id);
    }

    private static CallLookupResponse refusal(String bridge, Kind kind) {
        return new CallLookupResponse(bridge, kind, "", "");
    }
}
