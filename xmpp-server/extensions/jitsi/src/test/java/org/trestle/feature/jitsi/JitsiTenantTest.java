package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.trestle.feature.jitsi.Conference.DOMAIN;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.until;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Tests the tenants whose names are not valid in a domain. */
final class JitsiTenantTest {
    private static final BareJid ROOM = BareJid.of("team@conference.b%c3%bcro." + DOMAIN);

    @Test
    void participantsMeetInTenantsWithAnyLetters() throws Exception {
        try (Conference meet = new Conference(new TestCluster(2).withReplication())) {
            for (String tenant : List.of("b%C3%BCro", "my%20team", "%e4%bc%9a%e8%ad%b0", "büro", "my_team")) {
                BareJid room = BareJid.of("team@conference." + tenant + "." + DOMAIN);
                Peer ann = meet.participant(1, "team");
                until(enter(meet.focus, room, "focus"), room + "/focus");
                until(enter(ann, room, nick(ann)), room + "/" + nick(ann));

                RoomFixture.sends(
                        ann,
                        Message.Type.GROUPCHAT,
                        room.toString(),
                        "<body>hello</body><stanza-id xmlns='urn:xmpp:sid:0' id='forged' by='" + room + "'/>");
                RoomFixture.assertLacks("forged", RoomFixture.reads(meet.focus, "hello"));
                ann.chat(room.withResource("focus"), "private");
                assertEquals(
                        room.withResource(nick(ann)),
                        RoomFixture.reads(meet.focus, "private").from());
            }
        }
    }

    @Test
    void noOtherDomainMayBeEncoded() throws Exception {
        assertNull(Jid.parse(ROOM.toString()));
        for (String domain :
                List.of("a%20b.test", "muc.a%2.test", "muc.a%20.b%20.test", "muc.-%20.test", "muc.%20.[::1]")) {
            assertNull(Jid.parseWithEncodedTenant(domain), domain);
        }
        try (Conference meet = new Conference(1)) {
            Jid remote = Jid.of("team@conference.b%c3%bcro.other.test");
            enter(meet.focus, remote, "focus").expectError(Condition.JID_MALFORMED, remote + "/focus");
        }
    }

    @Test
    void anErrorFromAMalformedAddressSurvivesAFailover() throws Exception {
        try (Conference meet = new Conference(new TestCluster(3).withReplication())) {
            Jid malformed = DomainJid.malformed("team@conference.a!b." + DOMAIN);
            Peer ann = meet.participant(1, "team");
            String stream = ann.enable(true, 0);
            ann.on(() -> {
                ann.endpoint().answered(StanzaReader.BAD_TO.error(Message.of(Message.Type.CHAT, null, malformed)));
                return true;
            });
            assertEquals(malformed, ann.expect().from());
            meet.cluster.settle();
            meet.cluster.kill(meet.cluster.node(1));
            meet.cluster.declareLost(meet.cluster.node(1));
            meet.cluster.settle();

            Peer back = new Peer(meet.cluster.loop(), ann.jid.bare());
            assertInstanceOf(ResumeResult.Resumed.class, ann.resume(meet.cluster.node(2), back, stream, 0));

            assertEquals(malformed, back.expect().from());
        }
    }
}
