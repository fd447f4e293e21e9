package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.feature.mam.ArchiveFixture;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests what a call bridge's changes of affiliations wait for. Under overload, each wait limits their rate. */
final class ServiceRoomChangeTest extends ArchiveFixture {
    private static final String ROOM = "call@conference.trestle.test";
    private static final String ADMIN = "http://jabber.org/protocol/muc#admin";

    private Peer bridge;

    @BeforeEach
    void createRoom() throws Exception {
        bridge = cluster.node(0).component("cb1");
        bridge.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(ROOM + "/focus")));
        cluster.settle();
        bridge.drained();
    }

    private static void affiliate(Peer owner, String user, String affiliation) {
        Element item = Element.of("item", ADMIN)
                .attribute("affiliation", affiliation)
                .attribute("jid", user)
                .build();
        owner.send(Iq.of(
                Iq.Type.SET,
                null,
                Jid.of(ROOM),
                user,
                Element.of("query", ADMIN).child(item).build()));
    }

    private List<String> results() throws Exception {
        cluster.settle();
        return bridge.inbox.stream()
                .filter(each -> each instanceof Iq iq && iq.type() == Iq.Type.RESULT)
                .map(Stanza::id)
                .toList();
    }

    @Test
    void aNodeThatLagsDelaysTheAnswersButNotTheNextChangeOrOtherRecipients() throws Exception {
        cluster.log().lag(cluster.node(2).id, true);
        int entries = cluster.log().size();

        affiliate(bridge, "one@example.com", "member");
        affiliate(bridge, "two@example.com", "member");
        bridge.send(Iq.of(
                Iq.Type.GET,
                null,
                bob.jid,
                "ping",
                Element.of("ping", "urn:xmpp:ping").build()));

        bob.expectIq(Iq.Type.GET, "ping");
        TestCluster.awaitCondition(
                "both changes are committed", () -> cluster.log().size() >= entries + 2);
        assertEquals(List.of(), results());
        cluster.log().lag(cluster.node(2).id, false);
        assertEquals(List.of("one@example.com", "two@example.com"), results());
    }

    @Test
    void aStanzaForTheNewMemberWaitsForTheChange() throws Exception {
        cluster.log().stall(cluster.node(0).id);

        affiliate(bridge, BOB, "member");
        bridge.send(Iq.of(
                Iq.Type.GET,
                null,
                bob.jid,
                "ping",
                Element.of("ping", "urn:xmpp:ping").build()));

        cluster.settle();
        assertEquals(List.of(), List.copyOf(bob.inbox));
        cluster.log().release(cluster.node(0).id);
        RoomFixture.upTo(bob, stanza -> "ping".equals(stanza.id()));
    }

    @Test
    void aChangeIsNotSkippedBecauseAnOutdatedNodeFindsNothingToDo() throws Exception {
        affiliate(bridge, BOB, "owner");
        cluster.settle();
        cluster.log().lag(cluster.node(0).id, true);
        affiliate(bob, "one@example.com", "member");
        cluster.settle();

        affiliate(bridge, "one@example.com", "none");
        cluster.settle();
        cluster.log().lag(cluster.node(0).id, false);

        assertEquals(List.of(BOB, "one@example.com"), results());
        bridge.drained();
        RoomFixture.assertLacks(
                "one@example.com",
                RoomFixture.last(
                        RoomFixture.ask(bridge, Iq.Type.GET, ROOM, RoomFixture.admin("<item affiliation='member'/>"))));
    }
}
