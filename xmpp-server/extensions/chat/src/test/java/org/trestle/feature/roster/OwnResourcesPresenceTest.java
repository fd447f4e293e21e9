package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.trestle.feature.support.PictureFixture;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.Peer;

/** The devices of one account end with each other's current presence. */
final class OwnResourcesPresenceTest extends PictureFixture {
    private Peer desk;

    private void connectDesk() throws Exception {
        desk = cluster.node(1).client("alice", "desk");
        status(alice, "first");
    }

    /** Routes a copy of the first broadcast, as a node does that returns from an outage. */
    private void routeLateCopy() throws Exception {
        Presence late = presence(Presence.Type.AVAILABLE, desk.jid, "first").withFrom(alice.jid);
        alice.endpoint().runLater(() -> cluster.node(0).internals().router().route(late, alice.endpoint()));
        received(desk);
    }

    @Test
    void aChangeOnANodeThatDoesNotKnowTheOtherDeviceAsAvailableArrivesOnce() throws Exception {
        connectDesk();
        cluster.log().lag(cluster.node(0).self(), true);
        status(desk, "desk");
        pass(5);
        status(alice, "second");
        cluster.log().lag(cluster.node(0).self(), false);
        awaitAvailable(desk, Map.of(alice.jid, "second"));
        awaitAvailable(alice, Map.of(desk.jid, "desk"));
        assertEquals(
                1,
                received(desk, Presence.Type.AVAILABLE).stream()
                        .filter(each -> statusOf(each).equals("second"))
                        .count());
    }

    @Test
    void aDeviceThatIsUnavailableGetsNoPresenceWhoseEndItWouldMiss() throws Exception {
        connectDesk();
        routeLateCopy();
        send(alice, presence(Presence.Type.UNAVAILABLE, null, "gone"));
        status(desk, "desk");
        awaitAvailable(desk, Map.of());
    }

    @Test
    void aLateCopyDoesNotReplaceTheCurrentPresence() throws Exception {
        connectDesk();
        status(desk, "desk");
        status(alice, "second");
        awaitAvailable(desk, Map.of(alice.jid, "second"));
        routeLateCopy();
        assertEquals(Map.of(alice.jid, "second"), available(desk));
    }

    @Test
    void presenceThatIsTooLargeForTheCacheArrivesAndEnds() throws Exception {
        connectDesk();
        String large = "x".repeat(10_000);
        status(alice, large);
        status(desk, "desk");
        awaitAvailable(desk, Map.of(alice.jid, large));
        loseNode(0);
        awaitAvailable(desk, Map.of());
    }
}
