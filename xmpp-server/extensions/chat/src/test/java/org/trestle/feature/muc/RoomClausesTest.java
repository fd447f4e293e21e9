package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.trestle.server.RoomClients.MUC;
import static org.trestle.server.RoomClients.ROOM;
import static org.trestle.server.RoomClients.codes;
import static org.trestle.server.RoomClients.configure;
import static org.trestle.server.RoomClients.enter;
import static org.trestle.server.RoomClients.in;
import static org.trestle.server.RoomClients.item;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.muc.store.RoomCreationSettings;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests the less common clauses of XEP-0045. */
@Tag("slow")
@Tag("selection")
final class RoomClausesTest extends RoomFixture {

    @Test
    void domainBanAppliesToUsersWithoutAnAffiliation() throws Exception {
        assertDone(
                set(
                        alice,
                        admin(
                                "<item affiliation='outcast' jid='trestle.test'/><item affiliation='member' jid='carol@trestle.test'/>")));
        assertEquals(List.of("301", "110"), codes(bob.expectPresence(Presence.Type.UNAVAILABLE, in("bob"))));
        assertRefused(Condition.FORBIDDEN, enter(dave, "dave").expect());
        sendGroupchat(carol, "still here");
    }

    @Test
    void adminListInTheFormUpdatesRoles() throws Exception {
        assertDone(setting("roomadmins", "bob@trestle.test"));
        assertEquals("moderator", item(reads(carol, "affiliation='admin'"), "role"));
        assertDone(setting("roomadmins", ""));
        assertEquals("participant", item(reads(carol, "affiliation='none'"), "role"));
        assertRefused(Condition.CONFLICT, setting("roomowners", ""));
    }

    @Test
    void affiliationsLimitRoleChangesAndSelfBans() throws Exception {
        assertDone(set(alice, admin("<item role='moderator' nick='bob'/><item affiliation='member' nick='carol'/>")));
        assertRefused(Condition.NOT_ALLOWED, set(bob, admin("<item role='none' nick='carol'/>")));
        assertRefused(Condition.NOT_ALLOWED, set(bob, admin("<item role='visitor' nick='carol'/>")));
        assertDone(set(alice, admin("<item affiliation='admin' nick='bob'/>")));
        assertDone(set(bob, admin("<item role='visitor' nick='carol'/>")));
        assertRefused(Condition.NOT_ALLOWED, set(alice, admin("<item role='visitor' nick='bob'/>")));
        assertRefused(Condition.NOT_ALLOWED, set(alice, admin("<item role='participant' nick='bob'/>")));
        assertRefused(Condition.CONFLICT, set(bob, admin("<item affiliation='outcast' nick='bob'/>")));
        assertRefused(Condition.NOT_ALLOWED, set(bob, admin("<item affiliation='outcast' nick='alice'/>")));
        assertRefused(Condition.FORBIDDEN, set(bob, admin("<item affiliation='owner' nick='carol'/>")));
        assertRefused(Condition.BAD_REQUEST, set(alice, admin("<item affiliation='none' role='none' nick='bob'/>")));
    }

    @Test
    void aModeratorListMayRepeatRolesThatTheRequesterCannotChange() throws Exception {
        assertDone(set(alice, admin("<item affiliation='admin' nick='bob'/>")));
        assertDone(set(bob, admin("<item role='moderator' nick='alice'/><item role='moderator' nick='carol'/>")));
        assertHas("nick='carol'", get(bob, admin("<item role='moderator'/>")));
        assertRefused(Condition.NOT_ALLOWED, set(bob, admin("<item role='participant' nick='alice'/>")));
    }

    @Test
    void theBanListShowsTheLatestReasonOfEachBan() throws Exception {
        cluster.withReplication(); // Reasons are stored only at the current feature level.
        String eve = "<item affiliation='%s' jid='eve@trestle.test'>%s</item>";
        String bans = admin("<item affiliation='outcast'/>");
        assertDone(set(alice, admin(eve.formatted("outcast", "<reason>Spam &amp; ads</reason>"))));
        assertDone(set(alice, admin(eve.formatted("outcast", ""))));
        assertHas("<reason>Spam &amp; ads</reason>", get(alice, bans));
        assertDone(set(alice, admin(eve.formatted("outcast", "<reason>" + "x".repeat(300) + "</reason>"))));
        assertHas("<reason>" + "x".repeat(199) + "…</reason>", get(alice, bans));
        assertDone(set(alice, admin(eve.formatted("none", ""))));
        assertDone(set(alice, admin(eve.formatted("outcast", ""))));
        assertLacks("<reason", get(alice, bans));
    }

    @Test
    void onlyAdministratorsReserveAndListNicknames() throws Exception {
        String eve = "<item affiliation='member' jid='eve@trestle.test' nick='%s'/>";
        String members = admin("<item affiliation='member'/>");
        assertRefused(Condition.CONFLICT, set(alice, admin(eve.formatted("bob"))));
        assertDone(set(alice, admin(eve.formatted("eve") + "<item affiliation='member' nick='bob'/>")));
        assertHas("nick='eve'", get(alice, members));
        assertDone(setting("getmemberlist", "member"));
        assertLacks("nick=", get(bob, members));
        assertRefused(Condition.CONFLICT, enter(dave, "e ve").expect());
        assertDone(set(alice, admin(eve.formatted(""))));
        assertDone(enter(dave, "eve").expect());
    }

    @Test
    void roomListIsPaged() throws Exception {
        assertDone(setting("publicroom", "1"));
        TestCluster.await(RoomCreationSettings.DEFAULTS.set(
                cluster.node(2).tables, new RoomCreationSettings.Defaults(false, true, false, false, false, true, 20)));
        for (int i = 100; i < 300; i++) {
            dave.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(i + ROOM + "/dave")));
        }
        String items = "<query xmlns='http://jabber.org/protocol/disco#items'>%s</query>";
        String service = Jid.of(ROOM).domain();
        assertHas(
                "<last>299" + ROOM + "</last><count>201</count>",
                last(ask(dave, Iq.Type.GET, service, items.formatted(""))));
        assertHas(
                "items'><item jid='" + ROOM,
                last(ask(dave, Iq.Type.GET, service, items.formatted(page("<after>299" + ROOM + "</after>")))));
        assertHas("#stable_id", last(ask(dave, Iq.Type.GET, service, INFO)));
    }

    @Test
    void membersOnlyRoomHidesItsSubject() throws Exception {
        assertDone(setting("publicroom", "1"));
        reads(sends(alice, Message.Type.GROUPCHAT, ROOM, "<subject>merger</subject>"), "merger");
        assertHas("merger", get(alice, INFO));
        assertDone(setting("membersonly", "1"));
        assertLacks("merger", get(dave, INFO));
        assertHas("'muc#maxhistoryfetch'", get(dave, INFO));
        assertRefused(Condition.SERVICE_UNAVAILABLE, get(dave, INFO.replace("/>", " node='" + MUC + "#traffic'/>")));
    }

    private List<String> history(String limit, String value) throws Exception {
        return bodies(enters(
                dave, "dave", Element.of("history", MUC).attribute(limit, value).build()));
    }

    @Test
    void historyLimitsCountWholeStanzasAndAcceptAnyDate() throws Exception {
        sendGroupchat(bob, "one");
        sendGroupchat(bob, "two");
        assertEquals(List.of("two"), history("maxchars", "600"));
        assertEquals(List.of(), history("since", "+999999999-01-01T00:00:00Z"));
    }

    @Test
    void aNewOccupantLearnsWhenAndByWhomTheSubjectWasSet() throws Exception {
        assertLacks("<delay", reads(sends(alice, Message.Type.GROUPCHAT, ROOM, "<subject>plans</subject>"), "plans"));
        Stanza subject = last(enters(dave, "dave"));
        assertHas("<delay xmlns='urn:xmpp:delay' from='" + ROOM + "'", subject);
        assertHas("<occupant-id", subject);
    }

    @Test
    void secondClientDoesNotCountTowardsMaxUsers() throws Exception {
        assertDone(setting("maxusers", "3"));
        assertRefused(Condition.SERVICE_UNAVAILABLE, enter(dave, "dave").expect());
        assertRefused(Condition.CONFLICT, enter(dave, "bob").expect());
        assertDone(enter(cluster.node(0).client("bob", "phone"), "bob").expect());
    }

    @Test
    void escapedNamespaceCannotForgeRoomElements() throws Exception {
        sends(
                bob,
                Message.Type.GROUPCHAT,
                ROOM,
                "<body>hi</body><x xmlns='http://jabber.org/protocol/mu&#99;#user'><item jid='alice@trestle.test'/></x>");
        assertLacks("alice@", carol.expectMessage("hi"));
    }

    @Test
    void iqReplyReachesTheRequestingClient() throws Exception {
        Peer phone = cluster.node(0).client("bob", "phone");
        enters(phone, "bob");
        phone.send(Iq.of(Iq.Type.GET, null, in("carol"), "what", Element.parse(INFO)));
        Iq asked = assertInstanceOf(Iq.class, carol.expect());
        carol.send(Iq.of(Iq.Type.RESULT, null, asked.from(), asked.id()));
        assertEquals(in("carol"), phone.expectIq(Iq.Type.RESULT, "what").from());
    }

    @Test
    void anInvitationIsDeclinedToAFullJid() throws Exception {
        sends(dave, Message.Type.NORMAL, ROOM, "<x xmlns='" + MUC + "#user'><decline to='" + bob.jid + "'/></x>");
        assertHas("<decline from='dave@trestle.test'", bob.expect());
    }

    @Test
    void occupantsMayInviteExactlyIfTheOptionIsOn() throws Exception {
        String invitation = "<x xmlns='" + MUC + "#user'><invite to='" + dave.jid + "'/></x>";
        assertDone(set(alice, admin("<item affiliation='member' jid='bob@trestle.test'/>")));
        assertDone(setting("membersonly", "1"));
        assertRefused(Condition.FORBIDDEN, reads(sends(bob, Message.Type.NORMAL, ROOM, invitation), "<error"));

        assertDone(setting("allowinvites", "1"));
        sends(bob, Message.Type.NORMAL, ROOM, invitation);
        reads(dave, "<invite from='" + ROOM + "/bob'");
        assertEquals("member", item(reads(enter(dave, "dave"), "code='110'"), "affiliation"));

        assertDone(setting("membersonly", "0"));
        assertDone(setting("allowinvites", "0"));
        assertRefused(Condition.FORBIDDEN, reads(sends(bob, Message.Type.NORMAL, ROOM, invitation), "<error"));
    }

    @Test
    void aSecondDeviceCanChangeToTheNicknameOfTheFirst() throws Exception {
        Peer phone = cluster.node(0).client("bob", "phone");
        enters(phone, "bob-phone");
        phone.send(Presence.of(Presence.Type.AVAILABLE, null, in("carol")));
        assertRefused(Condition.CONFLICT, phone.expect());

        phone.send(Presence.of(Presence.Type.AVAILABLE, null, in("bob")));
        assertEquals(List.of("303", "110"), codes(phone.expectPresence(Presence.Type.UNAVAILABLE, in("bob-phone"))));
        assertEquals(List.of("110"), codes(phone.expectPresence(Presence.Type.AVAILABLE, in("bob"))));
        assertEquals("bob", item(reads(carol, "code='303'"), "nick"));
        sendGroupchat(phone, "from the phone");
        assertEquals(in("bob"), reads(bob, "from the phone").from());

        bob.send(Presence.of(Presence.Type.UNAVAILABLE, null, in("bob")));
        upTo(bob, each -> each instanceof Presence left && left.type() == Presence.Type.UNAVAILABLE);
        sendGroupchat(phone, "still here");
        assertEquals(in("bob"), reads(carol, "still here").from());
    }

    @Test
    void neitherTheFormNorInvitationsPassTheLimitOfAffiliations() throws Exception {
        Element.Builder admins = Element.of("field", "jabber:x:data").attribute("var", "muc#roomconfig_roomadmins");
        StringBuilder invites = new StringBuilder();
        for (int i = 0; i < 5000; i++) {
            admins.child("value", i + "@trestle.test");
            invites.append("<invite to='" + i + "@trestle.test'/>");
        }
        assertRefused(Condition.RESOURCE_CONSTRAINT, configure(alice, admins.build()));
        assertDone(setting("membersonly", "1"));
        sends(alice, Message.Type.NORMAL, ROOM, "<x xmlns='" + MUC + "#user'>" + invites + "</x>");
        assertRefused(Condition.RESOURCE_CONSTRAINT, reads(alice, "<error"));
    }

    @Test
    void absentUserIsNotifiedOfAnAffiliationChange() throws Exception {
        dave.available(0);
        cluster.settle();
        assertDone(set(alice, admin("<item affiliation='member' jid='dave@trestle.test'/>")));
        assertEquals("member", item(reads(dave, "code='101'"), "affiliation"));
        assertDone(setting("roomadmins", "dave@trestle.test"));
        assertEquals("admin", item(dave.expect(), "affiliation"));
        dave.expectNothing();
    }

    @Test
    void aNewMemberOfAClosedRoomIsInvitedOnce() throws Exception {
        dave.available(0);
        assertDone(setting("membersonly", "1"));
        assertDone(setting("roomsecret", "sesame"));
        assertDone(set(alice, admin("<item affiliation='member' jid='dave@trestle.test'/>")));
        assertHas("<password>sesame<", reads(dave, "<invite from='" + ROOM + "/alice'"));
        for (String each : List.of("admin", "outcast")) {
            assertDone(set(alice, admin("<item affiliation='" + each + "' jid='dave@trestle.test'/>")));
            assertEquals(List.of("101"), codes(dave.expect()));
        }
        dave.expectNothing();
    }
}
