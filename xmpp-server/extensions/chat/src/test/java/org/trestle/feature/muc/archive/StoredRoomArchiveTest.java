package org.trestle.feature.muc.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.server.RoomClients.ROOM;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.mam.ArchiveFixture;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.store.RoomArchive;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.server.Peer;
import org.trestle.server.RoomClients;
import org.trestle.server.TestCluster;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;

/** Tests the archives of rooms, which are in the store. */
@Tag("slow")
@Tag("selection")
final class StoredRoomArchiveTest extends RoomFixture {
    private String found(String query) throws Exception {
        List<Stanza> all = archive(dave, ROOM, query);
        assertDone(last(all));
        return String.join(" ", bodies(all));
    }

    private List<String> archivedIds() throws Exception {
        return archive(dave, ROOM, page("<max>250</max>")).stream()
                .filter(Message.class::isInstance)
                .map(each -> each.children().get(0).attribute("id"))
                .toList();
    }

    private Stanza retract(Peer moderator, String id) throws Exception {
        return set(
                moderator,
                "<moderate xmlns='urn:xmpp:message-moderate:1' id='" + id
                        + "'><retract xmlns='urn:xmpp:message-retract:1'/></moderate>");
    }

    private Stanza submit(String field, String value) throws Exception {
        return set(
                alice,
                "<query xmlns='" + RoomClients.MUC + "#owner'>" + ArchiveFixture.where(field, value) + "</query>");
    }

    private ArchiveIdentifier archiveName() {
        return RoomArchive.nameOf(ROOM, Room.decode(cluster.node(0).tables.get("rooms", ROOM)));
    }

    /** Lets dave read without joining. */
    @BeforeEach
    void publishRoom() throws Exception {
        assertDone(setting("publicroom", "1"));
    }

    @Test
    void theArchiveOutgrowsTheHistoryAndKeepsMessagesFromBeforeItWasTurnedOn() throws Exception {
        cluster.archives(false);
        List<String> ids = new ArrayList<>(List.of(sendGroupchat(bob, "old")));
        cluster.timers.advance(Duration.ofSeconds(1));
        cluster.archives(true);
        for (int i = 0; i < 60; i++) {
            sends(bob, Message.Type.GROUPCHAT, ROOM, "<body>m" + i + "</body>");
        }
        for (int i = 0; i < 60; i++) {
            ids.add(stanzaId(reads(carol, "<body>m" + i + "</body>")));
        }
        assertEquals(ids, archivedIds());
        assertEquals("m0", found(page("<max>1</max><after>" + ids.get(0) + "</after>")));
        assertEquals(50, found("").split(" ").length);

        List<String> history = enters(dave, "dave").stream()
                .filter(each -> each.content().xml().contains("<body>"))
                .map(RoomFixture::stanzaId)
                .toList();
        assertEquals(ids.subList(ids.size() - history.size(), ids.size()), history);
        assertEquals(20, history.size());
    }

    @Test
    void onlyArchivedMessagesHaveIds() throws Exception {
        sends(bob, Message.Type.GROUPCHAT, ROOM, "<composing xmlns='http://jabber.org/protocol/chatstates'/>");
        assertLacks("stanza-id", reads(carol, "composing"));
        sends(bob, Message.Type.GROUPCHAT, ROOM, "<reactions xmlns='urn:xmpp:reactions:0' id='1'/>");
        String reaction = stanzaId(reads(carol, "reactions"));
        String large = sendGroupchat(bob, "x".repeat(255_000));
        assertEquals(List.of(reaction, large), archivedIds());
    }

    @Test
    void realJidsAreShownAndSearchedOnlyWherePermitted() throws Exception {
        sendGroupchat(bob, "hidden");
        assertLacks("bob@", archive(carol, ROOM, "").get(0));
        assertHas("jid='" + bob.jid + "'", archive(alice, ROOM, "").get(0));
        assertDone(setting("whois", "anyone"));
        sendGroupchat(bob, "open");
        sendGroupchat(carol, "other");
        assertEquals("open", found(ArchiveFixture.where("with", "bob@trestle.test")));
        assertEquals("hidden open", found(ArchiveFixture.where("with", ROOM + "/bob")));

        assertDone(setting("membersonly", "1"));
        assertRefused(Condition.FORBIDDEN, last(archive(dave, ROOM, "")));
    }

    @Test
    void aModeratorRetractsAMessageThatHasLeftTheHistory() throws Exception {
        assertDone(setting("historylength", "1"));
        String old = sendGroupchat(bob, "spam");
        String recent = sendGroupchat(bob, "more spam");
        assertRefused(Condition.FORBIDDEN, retract(bob, old));
        assertRefused(Condition.ITEM_NOT_FOUND, retract(alice, "unknown-id"));
        assertDone(retract(alice, recent));
        assertDone(retract(alice, old));
        assertDone(retract(alice, old));

        assertEquals("", found(""));
        assertEquals(List.of(old, recent), archivedIds().subList(0, 2));
        assertEquals(4, archivedIds().size());
        assertHas("<retracted ", archive(dave, ROOM, "").get(0));
    }

    @Test
    void ownersTurnTheArchiveOffAndOnWithTheFieldsThatClientsSubmit() throws Exception {
        String form = "<query xmlns='" + RoomClients.MUC + "#owner'/>";
        assertHas("muc#roomconfig_enablearchiving", get(alice, form));
        assertDone(setting("historylength", "0"));
        for (String field : List.of("muc#roomconfig_enablearchiving", "mam", "muc#roomconfig_mam")) {
            assertDone(submit(field, "0"));
            sendGroupchat(bob, "unarchived");
            assertDone(submit(field, "true"));
            sendGroupchat(bob, field);
        }
        assertEquals("muc#roomconfig_enablearchiving mam muc#roomconfig_mam", found(""));
    }

    @Test
    void aMessageWhoseSenderLostVoiceBeforeTheCommitIsNotInTheArchive() throws Exception {
        cluster.log().stall(cluster.node(1).id);
        sends(bob, Message.Type.GROUPCHAT, ROOM, "<body>too late</body>");
        cluster.settle();
        assertEquals(1, cluster.log().held(cluster.node(1).id));
        assertDone(set(alice, admin("<item role='visitor' nick='bob'/>")));
        cluster.log().release(cluster.node(1).id);
        reads(bob, "not-acceptable");
        assertEquals("", found(""));
    }

    @Test
    void theArchiveEndsWithItsRoom() throws Exception {
        sendGroupchat(bob, "secret");
        ArchiveQuery all = ArchiveQuery.of(archiveName()).build();
        assertEquals(
                1, TestCluster.await(cluster.node(2).store.query(all)).records().size());
        assertDone(set(alice, "<query xmlns='" + RoomClients.MUC + "#owner'><destroy/></query>"));
        cluster.settle();
        enters(dave, "dave");
        assertEquals("", found(""));

        cluster.timers.advance(Duration.ofSeconds(2));
        assertEquals(
                List.of(), TestCluster.await(cluster.node(2).store.query(all)).records());
    }

    @Test
    void roomMessagesAreSubjectToTheSendersDailyLimit() throws Exception {
        ArchiveFixture.exhaustDailyLimit(cluster.node(1), bob.jid.bare().toString());
        sends(bob, Message.Type.GROUPCHAT, ROOM, "<body>refused</body>");
        assertHas("policy-violation", reads(bob, "daily limit"));
        sendGroupchat(carol, "accepted");
        assertEquals("accepted", found(""));
    }
}
