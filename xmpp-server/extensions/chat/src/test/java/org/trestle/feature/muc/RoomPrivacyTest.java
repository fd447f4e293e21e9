package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.server.RoomClients.MUC;
import static org.trestle.server.RoomClients.ROOM;
import static org.trestle.server.RoomClients.enter;
import static org.trestle.server.RoomClients.in;
import static org.trestle.server.RoomClients.item;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.server.Peer;

/** Tests the settings for private messages, presence broadcast and the member list. */
final class RoomPrivacyTest extends RoomFixture {
    private static Peer sendPrivateMessage(Peer who) {
        return sends(who, Message.Type.CHAT, ROOM + "/carol", "<body>psst</body>");
    }

    /** Sends a marker message and returns the presences that arrive before it is reflected. */
    private List<String> seenBy(Peer who) throws Exception {
        sends(who, Message.Type.GROUPCHAT, ROOM, "<body>mark</body>");
        return presences(upTo(who, each -> each.content().xml().contains("mark")));
    }

    private static List<String> presences(List<Stanza> all) {
        return all.stream()
                .filter(Presence.class::isInstance)
                .map(each -> String.valueOf(each.from()).substring(ROOM.length() + 1) + " " + item(each, "role"))
                .toList();
    }

    @Test
    void privateMessagesNeedTheRoleThatIsSet() throws Exception {
        assertRefused(Condition.NOT_ACCEPTABLE, setting("allowpm", "some"));
        assertDone(setting("allowpm", "moderators"));
        assertRefused(Condition.FORBIDDEN, reads(sendPrivateMessage(bob), "<error"));
        sendPrivateMessage(alice);
        assertEquals(in("alice"), reads(carol, "psst").from());
        assertDone(setting("allowpm", "participants"));
        sendPrivateMessage(bob);
        assertEquals(in("bob"), reads(carol, "psst").from());
        assertDone(set(alice, admin("<item nick='bob' role='visitor'/>")));
        assertRefused(Condition.FORBIDDEN, reads(sendPrivateMessage(bob), "<error"));
        assertDone(setting("allowpm", "none"));
        assertRefused(Condition.FORBIDDEN, reads(sendPrivateMessage(alice), "<error"));
    }

    @Test
    void presenceOfAHiddenRoleIsNotBroadcast() throws Exception {
        assertDone(setting("presencebroadcast", "moderator"));
        assertEquals(List.of("bob none"), seenBy(carol));
        assertEquals(List.of("alice moderator", "dave participant"), presences(enters(dave, "dave")));
        assertLacks("/dave", get(bob, "<query xmlns='http://jabber.org/protocol/disco#items'/>"));
        enter(dave, "david").send(Presence.of(Presence.Type.UNAVAILABLE, null, in("david")));
        reads(dave, "role='none'");
        assertEquals(List.of(), seenBy(carol));
    }

    @Test
    void visibilityFollowsRoleAndSetting() throws Exception {
        assertDone(setting("presencebroadcast", "moderator"));
        assertDone(set(alice, admin("<item nick='bob' role='moderator'/>")));
        assertDone(set(alice, admin("<item nick='bob' role='participant'/>")));
        assertDone(setting("presencebroadcast", "participant"));
        assertEquals(List.of("bob none", "bob moderator", "bob none", "alice none", "bob participant"), seenBy(carol));
    }

    @Test
    void memberListFollowsTheSetting() throws Exception {
        String members = admin("<item affiliation='member'/>");
        assertDone(set(alice, admin("<item affiliation='member' jid='dave@trestle.test'/>")));
        assertRefused(Condition.FORBIDDEN, get(bob, members));
        assertRefused(Condition.FORBIDDEN, get(dave, members));
        assertHas("getmemberlist", get(alice, "<query xmlns='" + MUC + "#owner'/>"));
        assertDone(setting("getmemberlist", "participant"));
        assertHas("dave@", get(bob, members));
        assertRefused(Condition.FORBIDDEN, get(dave, members));
        assertRefused(Condition.FORBIDDEN, get(bob, admin("<item affiliation='owner'/>")));
    }
}
