package org.trestle.bridge.call;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.bridge.call.ScriptedCall.NS;
import static org.trestle.bridge.call.ScriptedCall.condition;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.call.AdmissionTicket;
import org.trestle.protocol.call.AdmissionTicket.Kind;
import org.trestle.protocol.call.BridgeRates;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

final class CallStanzaHandlerTest {
    private static final String OFFER = "<jingle xmlns='urn:xmpp:jingle:1' action='session-initiate' sid='s'>"
            + "<content name='0'><description xmlns='urn:xmpp:jingle:apps:rtp:1' media='audio'>"
            + "<payload-type id='111' name='opus' clockrate='48000'/></description>"
            + "<transport xmlns='urn:xmpp:jingle:transports:ice-udp:1' ufrag='u' pwd='p'>"
            + "<fingerprint xmlns='urn:xmpp:jingle:apps:dtls:0' hash='sha-256' setup='actpass'>" + "AB:".repeat(31)
            + "AB</fingerprint><candidate ip='192.0.2.1' port='9' type='host'/></transport></content></jingle>";

    private final ScriptedCall call = new ScriptedCall();

    private static String moderate(String action, String nickname) {
        return "<moderate" + NS + " action='" + action + "' nickname='" + nickname + "'/>";
    }

    @Test
    void aNewcomerReceivesTheOthersFirstAndNoRealJid() {
        call.join("owner");
        List<Stanza> sent = call.join("bob");
        assertEquals(
                List.of("owner to bob", "bob to owner", "bob to bob"),
                sent.stream().map(ScriptedCall::route).toList());
        assertFalse(sent.get(1).content().xml().contains("example.com"));
        assertFalse(sent.get(1).content().xml().contains("receipt"));
    }

    @Test
    void theOthersLearnThatMediaHasFailed() {
        call.join("owner");
        call.join("bob");
        Element leave = Element.of("leave", CallProtocol.NAMESPACE)
                .attribute("cause", "media")
                .build();
        Stanza last = call.receive(Presence.of(
                        Presence.Type.UNAVAILABLE,
                        ScriptedCall.client("bob"),
                        Jid.of("call@cb1.example.com/bob"),
                        leave))
                .get(1);
        assertEquals("bob to owner", ScriptedCall.route(last));
        assertTrue(last.content().xml().contains("<media-failed"), last::toString);
    }

    @Test
    void aTicketAdmitsOneAccountOnceAndOnlyForAMinute() {
        String ticket = call.ticket("bob", Kind.ENTRY);
        assertEquals("not-authorized", condition(call.presence("eve", "Eve", ticket)));
        assertEquals("none", condition(call.presence("bob", "Bob", ticket)));
        assertEquals(List.of(), call.presence("bob", "Bob", ticket), "a duplicate after a failover");
        call.leave("bob");
        List<Stanza> reuse = call.presence("bob", "Bob", ticket);
        assertTrue(reuse.get(0).content().xml().contains("already been used"), reuse::toString);

        assertEquals("not-authorized", condition(call.presence("bob", "Bob", call.ticket("bob", Kind.RECEIPT))));
        assertEquals(
                "not-authorized", condition(call.presence("bob", "Bob", new ScriptedCall().ticket("bob", Kind.ENTRY))));
        assertEquals("registration-required", condition(call.presence("bob", "Bob", "")));
        String late = call.ticket("bob", Kind.ENTRY);
        call.advance(AdmissionTicket.LIFETIME.plusSeconds(1));
        assertEquals("not-authorized", condition(call.presence("bob", "Bob", late)));
    }

    @Test
    void namesWithMarkupOrControlCharactersAreRefused() {
        for (String name : List.of("&lt;b&gt;Bob", "", " \u200b", "a\u202eb", "a&#10;b", "x".repeat(81))) {
            assertEquals("jid-malformed", condition(call.presence("bob", name, call.ticket("bob", Kind.ENTRY))), name);
        }
        assertEquals("none", condition(call.presence("bob", "Zoë O'Neil &amp; 李", call.ticket("bob", Kind.ENTRY))));
    }

    @Test
    void malformedDescriptionsAreRefusedAndRateLimited() {
        call.join("owner");
        call.join("bob");
        assertEquals(
                "bob to owner",
                ScriptedCall.route(call.iq("bob", "owner", OFFER).get(0)));
        List<String> malformed = List.of(
                OFFER.replace("ufrag='u'", "ufrag='u&#13;&#10;a=x'"),
                OFFER.replace("pwd='p'", ""),
                OFFER.replace("AB</", "AB&#10;a=x</"),
                OFFER.replace("port='9'", "port='65536'"),
                OFFER.replace("id='111'", "id='x'"),
                OFFER.replace("audio", "application"),
                OFFER.replace("session-initiate", "content-add"),
                OFFER.replace("sid='s'", ""),
                OFFER.replace("<content name='0'>", "<content name='0'>" + " ".repeat(70_000)),
                "<query xmlns='jabber:iq:version'/>");
        for (String request : malformed) {
            assertEquals("bad-request", condition(call.iq("bob", "owner", request)));
        }
        assertEquals("policy-violation", condition(call.iq("bob", "owner", OFFER)));
        assertEquals("none", condition(call.iq("owner", "bob", OFFER)));
        call.advance(Duration.ofSeconds(6));
        assertEquals("none", condition(call.iq("bob", "owner", OFFER)));
    }

    @Test
    void everyMutatedOfferIsRefusedOrForwardedWithoutLineBreaks() {
        call.join("owner");
        call.join("bob");
        Random random = new Random(29);
        String[] parts = OFFER.split("'", -1);
        List<String> values = List.of("", " ", "a&#10;b", "-1", "99999999999", "é", "0", "x".repeat(600));
        for (int i = 0; i < 2000; i++) {
            String[] mutated = parts.clone();
            mutated[1 + 2 * random.nextInt(parts.length / 2)] = values.get(random.nextInt(values.size()));
            String offer = String.join("'", mutated);
            if (offer.contains("xmlns='" + "x".repeat(600))) {
                continue; // The XML parser refuses a namespace of this length.
            }
            call.advance(Duration.ofSeconds(6));
            List<Stanza> sent = call.iq("bob", "owner", offer);
            assertEquals(1, sent.size(), offer);
            assertTrue(sent.get(0).isError() || !offer.matches(".*(?<!xmlns)='a&#10;b'.*"), offer);
        }
    }

    @Test
    void largeOffersOfOneParticipantCannotFillTheOutputQueue() {
        call.join("owner");
        call.join("bob");
        String large = OFFER.replace("<content name='0'>", "<content name='0'>" + " ".repeat(60_000));
        long forwardedBytes = 0;
        for (int i = 0; i < 200; i++) {
            forwardedBytes += call.iq("bob", "owner", large).stream()
                    .mapToInt(stanza -> stanza.payload().length)
                    .sum();
        }
        assertTrue(forwardedBytes > 500_000 && forwardedBytes < 1_200_000, "forwarded bytes: " + forwardedBytes);
        assertEquals("none", condition(call.iq("owner", "bob", OFFER)));
    }

    @Test
    void anErrorThatAnotherParticipantProvokesIsNoDeparture() {
        call.join("owner");
        call.join("bob");
        call.advance(Duration.ofSeconds(21));
        List<Stanza> pings = call.heartbeat();
        for (String id : List.of("alive-1", Objects.requireNonNull(pings.get(1).id()))) {
            Jid owner = Jid.of("call@cb1.example.com/owner");
            Stanza request = call.receive(
                            Iq.of(Iq.Type.SET, ScriptedCall.client("bob"), owner, id, Element.parse(OFFER)))
                    .get(0);
            assertEquals(
                    List.of("owner to bob"),
                    call.bounce(request).stream().map(ScriptedCall::route).toList());
        }
        assertEquals(2, call.chat("owner", "1", "still here").size());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theChatOfOneCallCannotFillTheQueueThatAllCallsShare() {
        for (int guest = 0; guest < 60; guest++) {
            call.join("guest" + guest);
            for (int i = 0; i < 38; i++) {
                for (Stanza sent : call.chat("guest" + guest, "m" + i, "&".repeat(2000))) {
                    call.backlogBytes += sent.payload().length;
                }
            }
            if (guest >= 5) {
                call.leave("guest" + (guest - 5));
            }
        }
        assertTrue(call.backlogBytes > 1 << 20 && call.backlogBytes < 3 << 20, "queued bytes: " + call.backlogBytes);
    }

    @Test
    void inABacklogACallKeepsASmallShare() {
        call.join("owner");
        call.join("bob");
        call.backlogBytes = BridgeLimits.BACKLOG_BYTES + 1;
        assertEquals("none", condition(call.iq("bob", "owner", OFFER)));
        String large = OFFER.replace("<content name='0'>", "<content name='0'>" + " ".repeat(60_000));
        assertEquals("policy-violation", condition(call.iq("bob", "owner", large)));
        assertEquals("none", condition(call.chat("owner", "1", "hello")));
    }

    @Test
    void oneNetworkCannotKeepOthersOutOfTheWaitingRoom() {
        call.waitingRoom = true;
        for (int i = 0; i < CallEntrance.MAX_WAITING; i++) {
            assertEquals("none", condition(call.join("flood" + i)));
        }
        assertEquals("resource-constraint", condition(call.join("flood99")));
        assertEquals(
                List.of("flood49 to flood49", "bob to bob"),
                call.join("bob").stream().map(ScriptedCall::route).toList());
    }

    @Test
    void outsidersCannotReachParticipants() {
        call.join("owner");
        assertEquals("not-acceptable", condition(call.iq("eve", "owner", OFFER)));
        assertEquals("not-acceptable", condition(call.chat("eve", "1", "hello")));
        assertEquals("not-acceptable", condition(call.iq("eve", "", "<ping xmlns='urn:xmpp:ping'/>")));
    }

    @Test
    void theSeventhParticipantIsRefusedButTheSixthMayRejoin() {
        for (int i = 1; i <= 6; i++) {
            assertEquals("none", condition(call.join("guest" + i)));
        }
        assertEquals("resource-constraint", condition(call.join("guest7")));
        assertEquals("none", condition(call.presence("guest6", "Six", call.ticket("guest6", Kind.REENTRY))));
    }

    @Test
    void chatReachesEveryoneOnceAndIsLimited() {
        call.join("owner");
        call.join("bob");
        assertEquals(2, call.chat("bob", "1", "hello").size());
        assertEquals(
                List.of("bob to bob"),
                call.chat("bob", "1", "hello").stream().map(ScriptedCall::route).toList());
        assertEquals("bad-request", condition(call.chat("bob", "2", "x".repeat(CallStanzaHandler.MAX_CHAT_CHARS + 1))));
        for (int i = 0; i < BridgeRates.CALL_BROADCASTS.limit().burst(); i++) {
            call.chat("bob", "flood" + i, "again");
        }
        assertEquals("policy-violation", condition(call.chat("bob", "3", "again")));
    }

    @Test
    void aParticipantWhoReturnsGetsTheLatestMessagesThatItMissed() {
        call.join("owner");
        call.joinAndHoldSeat("bob");
        call.chat("owner", "seen", "hello");
        call.leave("bob");
        call.chat("owner", "first", "hello");
        call.chat("owner", "second", "hello");
        assertEquals(List.of(), chatIds(call.join("newcomer")));
        assertEquals(List.of("first", "second"), chatIds(call.joinAndHoldSeat("bob")));

        call.leave("bob");
        for (int i = 0; i < 10; i++) {
            call.chat("owner", "long" + i, "x".repeat(CallStanzaHandler.MAX_CHAT_CHARS));
        }
        assertEquals(
                List.of("long3", "long4", "long5", "long6", "long7", "long8", "long9"),
                chatIds(call.joinAndHoldSeat("bob")));
    }

    @Test
    void noChatIsKeptForAWaitingGuest() {
        call.waitingRoom = true;
        call.join("owner");
        call.joinAndHoldSeat("guest");
        call.leave("guest");
        call.chat("owner", "private", "hello");
        call.waitingRoom = false;
        List<Stanza> sent = new ArrayList<>(call.joinAndHoldSeat("guest"));
        sent.addAll(call.heartbeat());
        assertTrue(sent.stream().map(ScriptedCall::route).anyMatch("owner to guest"::equals), "the guest is admitted");
        assertEquals(List.of(), chatIds(sent));
    }

    private static List<String> chatIds(List<Stanza> stanzas) {
        return stanzas.stream()
                .filter(stanza -> stanza instanceof Message message && message.type() == Message.Type.GROUPCHAT)
                .map(Stanza::id)
                .toList();
    }

    @Test
    void onlyTheOwnerModerates() {
        call.join("owner");
        call.join("bob");
        for (String action : List.of("mute", "remove", "lock")) {
            assertEquals("forbidden", condition(call.iq("bob", "", moderate(action, "owner"))));
        }
        String issuedEarlier = call.ticket("bob", Kind.REENTRY);
        assertTrue(call.iq("owner", "", moderate("remove", "bob"))
                .get(0)
                .content()
                .xml()
                .contains("307"));
        assertEquals("forbidden", condition(call.presence("bob", "Bob", issuedEarlier)));
        call.iq("owner", "", moderate("lock", ""));
        assertEquals("not-allowed", condition(call.join("dan")));
    }

    @Test
    void aModerationThatTheClusterDidNotRecordHasNoEffect() {
        call.join("owner");
        call.connected = false;
        assertEquals("resource-constraint", condition(call.iq("owner", "", moderate("lock", ""))));
        call.connected = true;
        assertEquals("none", condition(call.join("dan")));
    }

    @Test
    void aCallThatTheClusterNoLongerAssignsIsClosed() {
        call.join("bob");
        assertEquals(List.of(), call.heartbeat());
        call.claimed = false;
        assertTrue(call.heartbeat().get(0).content().xml().contains("332"));
        assertEquals("not-acceptable", condition(call.chat("bob", "1", "hello")));
    }

    @Test
    void aParticipantWhoseDepartureWasMissedIsFoundByAPing() {
        call.join("bob");
        call.advance(Duration.ofSeconds(21));
        call.join("owner");
        List<Stanza> departure = call.bounce(call.heartbeat().get(0));
        assertTrue(departure.stream()
                .anyMatch(each ->
                        ScriptedCall.route(each).equals("bob to owner") && "unavailable".equals(each.typeText())));
    }

    @Test
    void aBridgeBesideItsServerTakesNoOrdersFromItsParentDomain() {
        ScriptedCall beside = new ScriptedCall();
        beside.server = DomainJid.of("chat.example.com");
        beside.join("ann");
        Element control = Element.parse("<control" + NS + " call='call' nickname='nobody' action='mute'/>");
        Jid bridge = Jid.of("cb1.example.com");

        assertEquals(
                "forbidden",
                condition(beside.receive(Iq.of(Iq.Type.SET, Jid.of("example.com"), bridge, "1", control))));
        assertEquals(
                "item-not-found", condition(beside.receive(Iq.of(Iq.Type.SET, beside.server, bridge, "2", control))));
    }
}
