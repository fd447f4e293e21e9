package org.trestle.feature.muc;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.support.SerializabilityFixture;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.RoomClients;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.ClusterWideSetting;

final class RoomQuotaSerializabilityTest extends SerializabilityFixture {
    @Test
    void theLastPersistentRoomOfAnAccount() throws Exception {
        TestCluster.await(ClusterWideSetting.PERSISTENT_ROOMS.set(cluster.node(0).tables, 1));
        assertSerializable(
                () -> {
                    connect();
                    for (int node = 0; node < 2; node++) {
                        Jid occupant = Jid.of(room(node) + "/alice");
                        client(node, "alice")
                                .peer
                                .send(Presence.of(Presence.Type.AVAILABLE, null, occupant, RoomClients.x()));
                        client(node, "alice").presenceFrom(occupant);
                    }
                },
                () -> List.of(isPersistent(0), isPersistent(1)),
                makePersistent(0),
                makePersistent(1));
    }

    private String room(int number) {
        return "room" + number + trial + "@conference.trestle.test";
    }

    private boolean isPersistent(int number) {
        return Room.decode(cluster.node(0).tables.get(Room.TABLE, room(number)))
                .config()
                .persistent();
    }

    private Operation makePersistent(int number) {
        return request(
                "alice",
                () -> room(number),
                () -> "<query xmlns='http://jabber.org/protocol/muc#owner'><x xmlns='jabber:x:data' type='submit'>"
                        + RoomClients.field("persistentroom", "1") + "</x></query>");
    }
}
