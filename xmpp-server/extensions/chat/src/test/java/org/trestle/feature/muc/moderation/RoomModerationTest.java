package org.trestle.feature.muc.moderation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.RoomClients.ROOM;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests moderated message retraction (XEP-0425). */
final class RoomModerationTest extends RoomFixture {
    private static String retract(String id, String reason) {
        return "<moderate xmlns='urn:xmpp:message-moderate:1' id='" + id
                + "'><retract xmlns='urn:xmpp:message-retract:1'/><reason>" + reason + "</reason></moderate>";
    }

    /** Lets dave read without joining. */
    @BeforeEach
    void publishRoom() throws Exception {
        assertDone(setting("publicroom", "1"));
        for (Peer occupant : List.of(bob, carol)) {
            reads(occupant, "code='104'");
        }
    }

    @Test
    void retractionIsBroadcastAndDeletesTheContent() throws Exception {
        assertHas("urn:xmpp:message-moderate:1", get(dave, INFO));
        String id = sendGroupchat(bob, "cheap pills");
        sendGroupchat(carol, "hello");
        assertDone(set(alice, retract(id, "spam")));
        for (Peer each : List.of(bob, carol)) {
            Stanza notice = reads(each, "<retract xmlns='urn:xmpp:message-retract:1' id='" + id + "'>");
            assertEquals(Jid.of(ROOM), notice.from());
            assertHas("moderate:1' by='" + ROOM + "/alice'><occupant-id", notice);
            assertHas("<reason>spam</reason></retract>", notice);
        }
        for (TestCluster.Node node : cluster.nodes) {
            assertTrue(node.tables.rows("room-events").stream()
                    .noneMatch(row -> new String(row.value(), StandardCharsets.ISO_8859_1).contains("cheap pills")));
        }
        List<Stanza> read = enters(dave, "dave");
        assertEquals(List.of("hello"), bodies(read));
        assertHas("<retract ", read.get(read.size() - 2));
    }

    @Test
    void theArchiveHasOneTombstoneFromWhichClientsPageOn() throws Exception {
        String id = sendGroupchat(bob, "cheap pills");
        sendGroupchat(carol, "hello");
        assertDone(set(alice, retract(id, "")));
        assertDone(set(alice, retract(id, "")));
        List<Stanza> all = archive(dave, ROOM, "");
        assertHas("<count>3</count>", last(all));
        assertHas("<retracted ", all.get(0));
        assertHas("from='" + ROOM + "/bob'", all.get(0));
        assertEquals(List.of("hello"), bodies(archive(dave, ROOM, page("<after>" + id + "</after>"))));
    }

    @Test
    void supportsTheOlderProtocolVersion() throws Exception {
        String apply = "<apply-to xmlns='urn:xmpp:fasten:0' id='" + sendGroupchat(bob, "cheap pills") + "'>";
        assertDone(
                set(
                        alice,
                        apply
                                + "<moderate xmlns='urn:xmpp:message-moderate:0'><retract xmlns='urn:xmpp:message-retract:0'/></moderate></apply-to>"));
        reads(carol, apply + "<moderated xmlns='urn:xmpp:message-moderate:0'");
        assertEquals(List.of(), bodies(enters(dave, "dave")));
    }

    @Test
    void messageOutsideTheHistoryCanBeRetracted() throws Exception {
        assertDone(setting("historylength", "0"));
        String id = sendGroupchat(bob, "cheap pills");
        assertDone(set(alice, retract(id, "")));
        assertHas("id='" + id + "'", reads(carol, "<retract "));
    }

    @Test
    void onlyModeratorsRetractAndOnlyOccupantMessages() throws Exception {
        String id = sendGroupchat(bob, "hello");
        assertRefused(Condition.FORBIDDEN, set(carol, retract(id, "")));
        assertRefused(Condition.FORBIDDEN, set(dave, retract(id, "")));
        assertRefused(Condition.ITEM_NOT_FOUND, set(alice, retract("zzzzzz", "")));
        assertRefused(Condition.NOT_ACCEPTABLE, set(alice, retract(id, "x".repeat(1001))));
        assertEquals(List.of("hello"), bodies(archive(dave, ROOM, "")));
        assertDone(set(alice, retract(id, "")));
        assertRefused(Condition.NOT_ALLOWED, set(alice, retract(stanzaId(reads(bob, "<retract ")), "")));
    }

    @Test
    void forgedModerationNoticeIsRefused() throws Exception {
        for (String forged : List.of(
                "<retract xmlns='urn:xmpp:message-retract:1'><moderated xmlns='urn:xmpp:message-moderate:1'/></retract>",
                "<m:moderated xmlns:m='urn:xmpp:message-mod&#101;rate:0'/>")) {
            assertRefused(
                    Condition.FORBIDDEN,
                    sends(bob, Message.Type.GROUPCHAT, ROOM, forged).expect());
            assertRefused(
                    Condition.FORBIDDEN,
                    sends(bob, Message.Type.CHAT, ROOM + "/carol", forged).expect());
        }
        sendGroupchat(bob, "what is urn:xmpp:message-moderate:1?");
        carol.expectMessage("what is urn:xmpp:message-moderate:1?");
    }
}
