package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.support.PictureFixture;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.Peer;
import org.trestle.server.RoomClients;
import org.trestle.server.StreamDrainerFixture;

/** A plain component learns on its next connection which rooms it has left with the previous one. */
final class ComponentRoomNoticeTest extends PictureFixture {
    private static final Jid BOT = Jid.of("bot@cb1.trestle.test/r");
    private static final Presence JOIN = Presence.of(Presence.Type.AVAILABLE, BOT, RoomClients.in("bot"));

    @ParameterizedTest
    @ValueSource(strings = {"drain", "node failure", "broken connection"})
    void theNextConnectionIsToldOnce(String fault) throws Exception {
        Peer first = cluster.node(2).component("cb1");
        send(first, JOIN);
        switch (fault) {
            case "drain" -> cluster.node(2).drain(StreamDrainerFixture.OTHERS);
            case "node failure" -> loseNode(2);
            default -> first.breakConnection();
        }
        pass(40);

        Peer next = cluster.node(0).component("cb1");
        pass(5);

        Presence notice = next.expectPresence(Presence.Type.UNAVAILABLE, RoomClients.in("bot"));
        assertEquals(BOT, notice.to());
        assertEquals(List.of("110", "333"), RoomClients.codes(notice));
        assertEquals(List.of(), received(next));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aComponentThatJoinsAgainByItselfIsToldNothing(boolean leavesAgain) throws Exception {
        send(cluster.node(2).component("cb1"), JOIN);
        loseNode(2);
        pass(2);

        Peer next = cluster.node(0).component("cb1");
        send(next, JOIN);
        if (leavesAgain) {
            send(next, Presence.of(Presence.Type.UNAVAILABLE, BOT, JOIN.to()));
        }
        pass(5);

        assertEquals(
                leavesAgain ? 1 : 0, received(next, Presence.Type.UNAVAILABLE).size());
    }
}
