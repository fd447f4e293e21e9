package org.trestle.feature.standard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.RoomClients;
import org.trestle.server.SessionMemoryFixture;
import org.trestle.xmpp.policy.SessionBudgets;

/** The cases of {@code SessionMemoryTest} that need features. */
@Tag("slow")
final class SessionMemoryWithFeaturesTest extends SessionMemoryFixture {

    @Test
    void carbonCopiesFromAnotherNodeKeepThePriorityOfTheirSender() throws Exception {
        Peer phone = account(0, "alice");
        phone.send(Iq.of(
                        Iq.Type.SET,
                        null,
                        null,
                        "c",
                        Element.of("enable", "urn:xmpp:carbons:2").build()))
                .expectIq(Iq.Type.RESULT, "c");
        detach(phone);
        Peer desktop = account(1, "alice");
        flood(anonymous(2), desktop.jid, 30, 200_000);
        assertEquals(30, desktop.drained());
        assertTrue(used(0, SessionBudgets.SESSION_MEMORY) > MIB / 2);
        assertTrue(isAlive(phone));
    }

    @Test
    void aRoomsPayloadIsChargedOnceAndAnAnonymousOccupantCannotEndAnAccount() throws Exception {
        Peer alice = account(0, "alice");
        Peer bob = account(0, "bob");
        Peer author = anonymous(1);
        RoomClients.joinAll(alice, bob, author);
        detach(alice);
        detach(bob);
        flood(author, Message.Type.GROUPCHAT, Jid.of(RoomClients.ROOM), 5, 100_000);
        long used = used(0, SessionBudgets.SESSION_MEMORY);
        assertTrue(used >= 500_000 && used < 600_000, "used: " + used);

        flood(author, Message.Type.GROUPCHAT, Jid.of(RoomClients.ROOM), 50, 100_000);
        assertTrue(isAlive(alice) && isAlive(bob));
        assertTrue(cluster.node(0).counted("xmpp.endpoint.omitted") > 0);
    }
}
