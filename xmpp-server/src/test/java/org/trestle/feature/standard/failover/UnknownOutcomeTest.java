package org.trestle.feature.standard.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.RoomClients;

/** A stanza never both arrives and is answered with a definite error, in either order. */
final class UnknownOutcomeTest extends ReplicatedClusterFixture {
    private static Iq request(String to, String id) {
        return Iq.of(
                Iq.Type.SET,
                null,
                Jid.of(to),
                id,
                Element.of("act", "urn:example").build());
    }

    private static boolean isUnknown(Peer sender, String id) throws Exception {
        return sender.expectIq(Iq.Type.ERROR, id).content().xml().contains("may or may not have been delivered");
    }

    /** Enables resumption for Alice, whose node then acknowledges nothing. */
    private String joinAndStopAcknowledging(boolean isConnector) throws Exception {
        RoomClients.joinAll(alice, bob, cluster.node(2).client("carol", "c"));
        String id = isConnector ? enabledAsConnector(alice) : enabled(alice);
        cluster.settle();
        cluster.node(0).barriersBlocked = true;
        return id;
    }

    /** If the sender's node lags, the recipient's node returns the stanza. */
    @ParameterizedTest
    @CsvSource({
        "bob@trestle.test/b,false",
        "bob@trestle.test/b,true",
        RoomClients.ROOM + "/bob,false",
        RoomClients.ROOM + "/bob,true"
    })
    void onlyAResentRequestForAnEndedSessionHasAnUnknownOutcome(String to, boolean lags) throws Exception {
        String id = joinAndStopAcknowledging(true);
        alice.send(request(to, "resent"));
        bob.expectIq(Iq.Type.SET, "resent");
        loseNode(0);
        Peer again = resumed(alice, 2, id, 0, 0);
        again.ignoresPresence = true;
        cluster.log().lag(cluster.node(2).id, lags);
        bob.closeStream();
        cluster.settle();
        if (!lags) {
            cluster.timers.advance(Duration.ofSeconds(1)); // The room removes Bob.
            cluster.settle();
        }

        assertTrue(isUnknown(again.send(request(to, "resent")), "resent"));
        again.safe(); // A connector requests an acknowledgement when it has resent everything.
        assertFalse(isUnknown(again.send(request(to, "new")), "new"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"bob@trestle.test/b", RoomClients.ROOM + "/bob"})
    void aReplayedRequestForAnEndedSessionHasAnUnknownOutcome(String to) throws Exception {
        String id = joinAndStopAcknowledging(false);
        alice.send(request(to, "replayed"));
        bob.expectIq(Iq.Type.SET, "replayed");
        loseNode(0);
        bob.closeStream();
        cluster.timers.advance(Duration.ofSeconds(1)); // The room removes Bob.

        Peer again = resumed(alice, 2, id, 0, 1);

        again.expectPresence(Presence.Type.UNAVAILABLE, Jid.of(RoomClients.ROOM + "/bob"));
        assertTrue(isUnknown(again, "replayed"));
        assertFalse(isUnknown(again.send(request(to, "new")), "new"));
    }

    @Test
    void aRequestThatARoomHasRefusedDoesNotArriveWhenItIsReplayed() throws Exception {
        String to = RoomClients.ROOM + "/dave";
        String id = joinAndStopAcknowledging(false);
        assertFalse(isUnknown(alice.send(request(to, "refused")), "refused"));
        loseNode(0);
        Peer dave = cluster.node(2).client("dave", "d");
        dave.ignoresPresence = true;
        RoomClients.subject(RoomClients.enter(dave, "dave"));

        resumed(alice, 2, id, 1, 1).send(request(to, "new"));

        dave.expectIq(Iq.Type.SET, "new");
    }

    @Test
    void aGroupMessageThatARoomHasRefusedDoesNotArriveWhenItIsReplayed() throws Exception {
        RoomClients.joinAll(alice, bob, cluster.node(2).client("carol", "c"));
        Peer dave = cluster.node(0).client("dave", "d");
        dave.ignoresPresence = true;
        bob.ignoresPresence = true;
        String id = enabled(dave);
        cluster.settle();
        cluster.node(0).barriersBlocked = true;
        assertTrue(dave.message(Message.Type.GROUPCHAT, RoomClients.ROOM, "refused")
                .expect()
                .isError());
        RoomClients.subject(RoomClients.enter(dave, "dave"));
        loseNode(0);

        resumed(dave, 2, id, 1, 2).message(Message.Type.GROUPCHAT, RoomClients.ROOM, "new");

        bob.expectMessage("new");
    }

    @Test
    void aComponentResendsOnlyUntilItsSecondSequenceRequest() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        for (int count : new int[] {7, 8}) {
            Element sequence = Element.of("sequence", "urn:trestle:sequence:0")
                    .attribute("name", "s")
                    .attribute("count", Integer.toString(count))
                    .build();
            bridge.send(Iq.of(Iq.Type.SET, null, null, "sequence", sequence)).expectIq(Iq.Type.RESULT, "sequence");
            assertEquals(count == 7, isUnknown(bridge.send(request("bob@trestle.test/gone", "act")), "act"));
        }
    }
}
