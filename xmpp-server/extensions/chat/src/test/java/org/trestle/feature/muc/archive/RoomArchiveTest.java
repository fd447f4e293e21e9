package org.trestle.feature.muc.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.RoomClients.MUC;
import static org.trestle.server.RoomClients.ROOM;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** Tests the room archive (XEP-0313) and its paging (XEP-0059). */
final class RoomArchiveTest extends RoomFixture {
    private static final String METADATA = "<metadata xmlns='urn:xmpp:mam:2'/>";

    private static String where(String name, String value) {
        return "<x xmlns='jabber:x:data' type='submit'><field var='" + name + "'><value>" + value
                + "</value></field></x>";
    }

    /** Lets dave read without joining. */
    @BeforeEach
    void publishRoom() throws Exception {
        assertDone(setting("publicroom", "1"));
    }

    @Test
    void aNewRoomShowsNothingToUsersOutsideIt() throws Exception {
        String room = "new@" + Jid.of(ROOM).domain();
        alice.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(room + "/alice")));
        reads(alice, "<subject");
        sends(alice, Message.Type.GROUPCHAT, room, "<subject>salaries</subject>");
        reads(sends(alice, Message.Type.GROUPCHAT, room, "<body>100</body>"), "<body>100");

        String items = "<query xmlns='http://jabber.org/protocol/disco#items'/>";
        for (Stanza answer : List.of(
                last(ask(dave, Iq.Type.GET, Jid.of(room).domain(), items)),
                last(ask(dave, Iq.Type.GET, room, items)),
                last(ask(dave, Iq.Type.GET, room, INFO)))) {
            assertDone(answer);
            assertFalse(answer.content().xml().matches("(?s).*(new@|salaries).*"), answer.content()::xml);
        }
        assertRefused(Condition.FORBIDDEN, archive(dave, room, "").get(0));
        assertRefused(Condition.FORBIDDEN, last(ask(dave, Iq.Type.GET, room, METADATA)));

        assertDone(last(ask(alice, Iq.Type.SET, room, admin("<item affiliation='member' jid='dave@trestle.test'/>"))));
        assertTrue(bodies(archive(dave, room, "")).contains("100"));
        reads(bob.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(room + "/bob"))), "<subject");
        assertTrue(bodies(archive(bob, room, "")).contains("100"));
        reads(sends(bob, Message.Type.GROUPCHAT, room, "<body>200</body>"), "<body>200");
        reads(bob.send(Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(room + "/bob"))), "role='none'");
        assertTrue(bodies(archive(bob, room, "")).contains("200"));
        assertRefused(Condition.FORBIDDEN, last(archive(carol, room, "")));
    }

    /** Sends five messages, one per second, alternating between bob and carol. */
    private List<String> five() throws Exception {
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            ids.add(sendGroupchat(i % 2 == 0 ? bob : carol, "" + i));
            cluster.timers.advance(Duration.ofSeconds(1));
        }
        return ids;
    }

    /** Returns the bodies that dave receives, followed by a period if the result is complete. */
    private String found(String query) throws Exception {
        List<Stanza> all = archive(dave, ROOM, query);
        assertDone(last(all));
        return String.join("", bodies(all)) + (last(all).content().xml().contains("complete='true'") ? "." : "");
    }

    private void assertQueryRefused(Condition why, String query) throws Exception {
        assertRefused(why, archive(dave, ROOM, query).get(0));
    }

    @Test
    void resultHasTheOriginalStanzaId() throws Exception {
        assertHas("urn:xmpp:mam:2#extended", get(dave, INFO));
        assertHas("var='ids'", get(dave, "<query xmlns='urn:xmpp:mam:2'/>"));
        assertHas(METADATA, get(dave, METADATA));
        String id = sendGroupchat(bob, "hello");
        Stanza first = archive(dave, ROOM, "").get(0);
        assertEquals(Jid.of(ROOM), first.from());
        Element result = first.children().get(0);
        assertEquals(id, result.attribute("id"));
        assertEquals("a&b", result.attribute("queryid"));
        Element message = Objects.requireNonNull(result.children().get(0).child("message", Namespaces.CLIENT));
        assertEquals(ROOM + "/bob", message.attribute("from"));
        assertNull(message.attribute("to"));
        assertHas("<end id='" + id + "'", get(dave, METADATA));
    }

    @Test
    void pagesGoBothWays() throws Exception {
        List<String> ids = five();
        assertEquals("01234.", found(""));
        assertEquals("01", found(page("<max>2</max>")));
        assertEquals("34.", found(page("<max>2</max><after>" + ids.get(2) + "</after>")));
        assertEquals(".", found(page("<after>" + ids.get(4) + "</after>")));
        assertEquals("43", found(page("<max>2</max><before/>") + "<flip-page/>"));
        assertEquals("0.", found(page("<max>2</max><before>" + ids.get(1) + "</before>")));
        assertEquals("", found(page("<max>0</max>")));
        assertHas(
                "<first index='1'>" + ids.get(1) + "</first><last>" + ids.get(2) + "</last><count>5</count>",
                last(archive(dave, ROOM, page("<max>2</max><index>1</index>"))));
        assertQueryRefused(Condition.BAD_REQUEST, page("<max>-1</max>"));
    }

    @Test
    void filtersByTimeSenderAndId() throws Exception {
        String third = cluster.timers.now().plusSeconds(2).toString();
        List<String> ids = five();
        assertEquals("234.", found(where("start", third)));
        assertEquals("012.", found(where("end", third)));
        assertEquals("3.", found(where("with", ROOM + "/carol") + page("<after>" + ids.get(2) + "</after>")));
        assertEquals("01.", found(where("before-id", ids.get(2))));
        assertEquals("34.", found(where("after-id", ids.get(2))));
        assertEquals("2.", found(where("ids", ids.get(2))));
        assertQueryRefused(Condition.ITEM_NOT_FOUND, where("ids", "none"));
        assertQueryRefused(Condition.BAD_REQUEST, where("start", "yesterday"));
        assertQueryRefused(Condition.FEATURE_NOT_IMPLEMENTED, where("colour", "red"));
    }

    @Test
    void archiveIsLimitedToTheHistory() throws Exception {
        cluster.archives(false); // The history then answers the queries.
        assertDone(setting("historylength", "3"));
        List<String> ids = five();
        assertEquals("234.", found(""));
        assertQueryRefused(Condition.ITEM_NOT_FOUND, page("<after>" + ids.get(0) + "</after>"));
    }

    @Test
    void aPageOfLongMessagesIsShorter() throws Exception {
        cluster.archives(false); // The history then answers the queries.
        for (int i = 0; i < 3; i++) {
            sendGroupchat(bob, i + " ".repeat(200_000));
        }
        assertEquals("12", found(page("<before/>")).replace(" ", ""));
    }

    @Test
    void anonymousSendersAreShownOnlyToModerators() throws Exception {
        sendGroupchat(bob, "hidden");
        assertLacks("bob@", archive(carol, ROOM, "").get(0));
        assertHas("jid='" + bob.jid + "'", archive(alice, ROOM, "").get(0));
        assertDone(setting("whois", "anyone"));
        sendGroupchat(bob, "open");
        assertEquals("open.", found(where("with", "bob@trestle.test")));
    }

    @Test
    void usersWhoMayNotJoinCannotReadTheArchive() throws Exception {
        sendGroupchat(bob, "secret");
        assertDone(set(alice, admin("<item affiliation='outcast' jid='dave@trestle.test'/>")));
        assertQueryRefused(Condition.FORBIDDEN, "");
        assertDone(set(alice, admin("<item affiliation='none' jid='dave@trestle.test'/>")));
        assertDone(setting("membersonly", "1"));
        assertQueryRefused(Condition.FORBIDDEN, "");
        assertRefused(Condition.FORBIDDEN, get(dave, METADATA));
        assertDone(set(alice, admin("<item affiliation='member' jid='dave@trestle.test'/>")));
        assertEquals("secret.", found(""));
        assertDone(setting("roomsecret", "sesame"));
        assertQueryRefused(Condition.FORBIDDEN, "");
        enters(dave, "dave", Element.of("password", MUC).text("sesame").build());
        assertEquals("secret.", found(""));
    }
}
