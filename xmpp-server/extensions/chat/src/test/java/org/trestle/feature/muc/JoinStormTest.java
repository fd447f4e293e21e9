package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.server.Peer;
import org.trestle.server.RoomClients;
import org.trestle.server.TestCluster;

final class JoinStormTest {
    private static final int CLIENTS = 300;

    @Test
    void aNodeCommitsABoundedNumberOfJoinsAtATimeAndAllOfThemFinish() throws Exception {
        try (TestCluster cluster = new TestCluster(1)) {
            TestCluster.Node node = cluster.node(0);
            Peer owner = node.client("alice", "a");
            RoomClients.enter(owner, "alice").expectPresence(Presence.Type.AVAILABLE, RoomClients.in("alice"));
            RoomClients.subject(owner);
            RoomClients.configure(owner);
            List<Peer> clients = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(node.client("user" + i, "r"));
            }
            Peer bystander = node.client("bob", "b");

            cluster.log().stall(node.id);
            for (int i = 0; i < CLIENTS; i++) {
                RoomClients.enter(clients.get(i), "n" + i);
            }
            cluster.settle();
            int inProgress = cluster.log().held(node.id);
            assertTrue(inProgress > 0 && inProgress < CLIENTS, inProgress + " joins are in progress");
            bystander.send(Presence.of(
                    Presence.Type.AVAILABLE, null, Jid.of("small@conference.trestle.test/bob"), RoomClients.x()));
            cluster.settle();
            assertEquals(inProgress + 1, cluster.log().held(node.id), "a join of another room does not wait");

            cluster.log().release(node.id);
            for (int i = 0; i < CLIENTS; i++) {
                Stanza next;
                do {
                    next = clients.get(i).expect();
                } while (!RoomClients.in("n" + i).equals(next.from()));
                assertTrue(RoomClients.codes(next).contains("110"), next::toString);
            }
        }
    }
}
