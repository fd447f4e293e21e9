package org.trestle.feature.blocking;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.server.RoomClients.MUC;
import static org.trestle.server.RoomClients.ROOM;
import static org.trestle.server.RoomClients.in;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** A block list applies to what rooms and the PubSub service send for a user, and no error shows an occupant's real JID. */
final class OriginatorRestrictionsTest extends RoomFixture {
    private static final String PUBSUB = "pubsub." + TestCluster.DOMAIN;

    private void blocks(Peer who, Jid whom) throws Exception {
        assertDone(last(ask(
                who,
                Iq.Type.SET,
                who.jid.bare().toString(),
                "<block xmlns='urn:xmpp:blocking'><item jid='" + whom + "'/></block>")));
        cluster.settle();
    }

    private static String invitation(Peer invitee, String reason) {
        return "<x xmlns='" + MUC + "#user'><invite to='" + invitee.jid + "'><reason>" + reason
                + "</reason></invite></x>";
    }

    @Test
    void aRoomForwardsNothingOfABlockedUser() throws Exception {
        blocks(dave, alice.jid.bare());
        blocks(carol, alice.jid.bare());

        sends(alice, Message.Type.NORMAL, ROOM, invitation(dave, "blocked"));
        sends(alice, Message.Type.CHAT, in("carol").toString(), "<body>blocked</body>");
        assertDone(set(alice, admin("<item jid='" + dave.jid.bare() + "' affiliation='member'/>")));
        cluster.settle();
        sends(bob, Message.Type.NORMAL, ROOM, invitation(dave, "welcome"));
        sends(bob, Message.Type.CHAT, in("carol").toString(), "<body>welcome</body>");

        assertHas("welcome", dave.expect());
        assertEquals(
                List.of("welcome"),
                bodies(upTo(carol, each -> each.content().xml().contains("welcome"))));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"<ping xmlns='urn:xmpp:ping'/>", "<vCard xmlns='vcard-temp'/>", "<query xmlns='jabber:iq:last'/>"
            })
    void theErrorForABlockedOccupantComesFromTheRoom(String request) throws Exception {
        blocks(carol, in("bob"));
        blocks(alice, bob.jid.bare());

        for (String nick : List.of("carol", "alice")) {
            Stanza answer = last(ask(bob, Iq.Type.GET, in(nick).toString(), request));
            assertRefused(StanzaError.Condition.SERVICE_UNAVAILABLE, answer);
            assertEquals(in(nick), answer.from());
        }
    }

    @Test
    void aRefusedLastActivityQueryDoesNotShowTheRealJid() throws Exception {
        Stanza answer = last(ask(bob, Iq.Type.GET, in("carol").toString(), "<query xmlns='jabber:iq:last'/>"));
        assertRefused(StanzaError.Condition.FORBIDDEN, answer);
        assertEquals(in("carol"), answer.from());
    }

    @Test
    void theOwnerOfANodeCannotReachAUserWhoBlocksHer() throws Exception {
        cluster.withReplication();
        cluster.node(0)
                .accounts
                .add(alice.jid.bare().toString(), "secret", false)
                .toCompletableFuture()
                .get(90, TimeUnit.SECONDS);
        blocks(dave, alice.jid.bare());
        String pubsub = "<pubsub xmlns='http://jabber.org/protocol/pubsub";
        assertDone(last(ask(alice, Iq.Type.SET, PUBSUB, pubsub + "'><create node='news'/></pubsub>")));
        for (Peer subscriber : List.of(dave, carol)) {
            assertDone(last(ask(
                    alice,
                    Iq.Type.SET,
                    PUBSUB,
                    pubsub + "#owner'><subscriptions node='news'><subscription jid='" + subscriber.jid
                            + "' subscription='subscribed'/></subscriptions></pubsub>")));
        }

        assertDone(last(ask(
                alice,
                Iq.Type.SET,
                PUBSUB,
                pubsub + "'><publish node='news'><item><a xmlns='b'>words</a></item></publish></pubsub>")));

        reads(carol, "words");
        cluster.settle();
        dave.expectNothing();
    }
}
