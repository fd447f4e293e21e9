package org.trestle.feature.mam;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.trestle.feature.muc.RoomFixture.ask;
import static org.trestle.feature.muc.RoomFixture.assertDone;
import static org.trestle.feature.muc.RoomFixture.assertHas;
import static org.trestle.feature.muc.RoomFixture.assertLacks;
import static org.trestle.feature.muc.RoomFixture.assertRefused;
import static org.trestle.feature.muc.RoomFixture.bodies;
import static org.trestle.feature.muc.RoomFixture.last;
import static org.trestle.feature.muc.RoomFixture.page;
import static org.trestle.feature.muc.RoomFixture.reads;
import static org.trestle.server.TestCluster.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.replica.StoreLimits;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** Tests what the archives of accounts contain (XEP-0313, XEP-0441), and how they are queried. */
@Tag("slow")
@Tag("selection")
final class AccountArchiveTest extends ArchiveFixture {
    private static final String INFO = RoomFixture.INFO;

    private static Stanza prefer(Peer who, String mode, String lists) throws Exception {
        return last(ask(
                who, Iq.Type.SET, own(who), "<prefs xmlns='" + MAM + "' default='" + mode + "'>" + lists + "</prefs>"));
    }

    private static Stanza get(Peer who, String xml) throws Exception {
        return last(ask(who, Iq.Type.GET, own(who), xml));
    }

    @Test
    void liveMessagesCarbonsAndResultsHaveTheSameIds() throws Exception {
        Peer alicePhone = device(alice, 1, "phone", 0, true);
        Peer bobPhone = device(bob, 2, "phone", 0, true);
        String forged = "<stanza-id xmlns='urn:xmpp:sid:0' id='forged' by='";
        chat(alice, bob.jid.toString(), "<body>hi</body>" + forged + BOB + "'/>" + forged + ALICE + "'/>");

        String received = idBy(BOB, bob.expectMessage("hi"));
        String sent = idBy(ALICE, reads(alicePhone, "<sent "));
        assertEquals(received, idBy(BOB, reads(bobPhone, "<received ")));
        assertNotEquals(received, sent);
        assertEquals(List.of(received), archivedIds(bob));
        assertEquals(List.of(received), archivedIds(bobPhone));
        assertEquals(List.of(sent), archivedIds(alice));
        assertRefused(Condition.ITEM_NOT_FOUND, last(archive(bob, page("<after>" + sent + "</after>"))));
        assertHas("<end id='" + received + "'", get(bob, "<metadata xmlns='" + MAM + "'/>"));
    }

    @Test
    void queriesAreFilteredAndPaged() throws Exception {
        String third = cluster.timers.now().plusSeconds(2).toString();
        for (int i = 0; i < 5; i++) {
            alice.chat(i == 3 ? Jid.of(ALICE) : bob.jid, "" + i);
            (i == 3 ? alice : bob).expectMessage("" + i);
            cluster.timers.advance(Duration.ofSeconds(1));
        }
        List<String> ids = archivedIds(alice);
        assertEquals("01234.", found(alice, ""));
        assertEquals("01", found(alice, page("<max>2</max>")));
        assertEquals("34.", found(alice, page("<max>2</max><after>" + ids.get(2) + "</after>")));
        assertEquals("43", found(alice, page("<max>2</max><before/>") + "<flip-page/>"));
        assertEquals("0.", found(alice, page("<max>2</max><before>" + ids.get(1) + "</before>")));
        assertEquals("23", found(alice, page("<max>2</max><index>2</index>")));
        assertHas("<count>4</count>", last(archive(alice, where("with", BOB) + page("<max>0</max>"))));
        assertEquals("0124.", found(alice, where("with", BOB)));
        assertEquals("0124.", found(bob, where("with", alice.jid.toString())));
        assertEquals("3.", found(alice, where("with", ALICE)));
        assertEquals("234.", found(alice, where("start", third)));
        assertEquals("012.", found(alice, where("end", third)));
        assertEquals("01.", found(alice, where("before-id", ids.get(2))));
        assertEquals("34.", found(alice, where("after-id", ids.get(2))));
        assertEquals("2.", found(alice, where("ids", ids.get(2))));
        assertEquals("01234.", found(alice, where("end", "+1000000000-01-01T00:00:00Z")));

        assertRefused(Condition.ITEM_NOT_FOUND, last(archive(alice, where("ids", "none"))));
        assertRefused(Condition.BAD_REQUEST, last(archive(alice, where("start", "yesterday"))));
        assertRefused(Condition.BAD_REQUEST, last(archive(alice, page("<max>-1</max>"))));
        assertRefused(Condition.JID_MALFORMED, last(archive(alice, where("with", "@"))));
        assertRefused(Condition.FEATURE_NOT_IMPLEMENTED, last(archive(alice, where("colour", "red"))));
        assertRefused(Condition.FORBIDDEN, last(RoomFixture.archive(bob, ALICE, "")));
        assertRefused(Condition.FORBIDDEN, last(RoomFixture.archive(bob, "nobody@trestle.test", "")));
    }

    @Test
    void onlyConversationsBetweenAccountsAreArchived() throws Exception {
        cluster.openToTemporaryUsers();
        Peer component = cluster.node(2).component("cb1");
        await(cluster.node(0)
                .accounts
                .addGuest(
                        "guest@trestle.test",
                        "a password that is good",
                        cluster.timers.now().plusSeconds(600)));
        Peer guest = cluster.node(2).client("guest", "g").available(0);
        component.send(new Message(Message.Type.CHAT, bob.jid, component.jid, null, null, Peer.body("component")));
        bob.expectMessage("component");
        guest.chat(bob.jid, "guest");
        bob.expectMessage("guest");
        bob.chat(guest.jid, "to guest").chat(component.jid, "to component");
        guest.expectMessage("to guest");
        component.expectMessage("to component");
        assertRefused(Condition.NOT_ALLOWED, last(archive(guest, "")));

        device(bob, 2, "phone", 0, false);
        for (String content : List.of(
                "<composing xmlns='http://jabber.org/protocol/chatstates'/>",
                "<body>a</body><no-store xmlns='urn:xmpp:hints'/>",
                "<body>b</body><no-permanent-store xmlns='urn:xmpp:hints'/>")) {
            chat(alice, bob.jid.toString(), content);
            assertLacks("stanza-id", bob.expect());
        }
        alice.message(Message.Type.HEADLINE, bob.jid.toString(), "c");
        bob.expectMessage("c");
        assertEquals(List.of(), archivedIds(bob));

        List<String> ids = new ArrayList<>();
        for (String content : List.of(
                "<received xmlns='urn:xmpp:receipts' id='1'/>",
                "<displayed xmlns='urn:xmpp:chat-markers:0' id='1'/>",
                "<reactions xmlns='urn:xmpp:reactions:0' id='1'/>",
                "<encrypted xmlns='eu.siacs.conversations.axolotl'/>",
                "<data xmlns='urn:example'/><store xmlns='urn:xmpp:hints'/>")) {
            chat(alice, bob.jid.toString(), content);
            ids.add(idBy(BOB, bob.expect()));
        }
        assertEquals(ids, archivedIds(bob));
    }

    @Test
    void eachAccountFollowsItsOwnPreferences() throws Exception {
        assertHas("default='always'", get(bob, "<prefs xmlns='" + MAM + "'/>"));
        assertHas("<jid>" + ALICE + "</jid>", prefer(bob, "always", "<never><jid>Alice@trestle.test</jid></never>"));
        alice.chat(bob.jid, "0");
        assertLacks("stanza-id", bob.expectMessage("0"));
        assertDone(prefer(bob, "roster", ""));
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        ask(bob, Iq.Type.SET, BOB, "<query xmlns='jabber:iq:roster'><item jid='" + ALICE + "'/></query>");
        alice.chat(bob.jid, "2");
        reads(bob, "<body>2");
        assertDone(prefer(bob, "never", "<always><jid>" + ALICE + "</jid></always>"));
        assertDone(prefer(alice, "never", ""));
        alice.chat(bob.jid, "3");
        reads(bob, "<body>3");

        assertEquals("23.", found(bob, ""));
        assertEquals("012.", found(alice, ""));
        assertRefused(Condition.BAD_REQUEST, prefer(bob, "sometimes", ""));
        assertRefused(Condition.JID_MALFORMED, prefer(bob, "never", "<always><jid>@</jid></always>"));
    }

    @Test
    void blockedMessagesAreNotArchived() throws Exception {
        ask(bob, Iq.Type.SET, BOB, "<block xmlns='urn:xmpp:blocking'><item jid='" + ALICE + "'/></block>");
        alice.chat(bob.jid, "blocked").expectError(Condition.SERVICE_UNAVAILABLE, bob.jid.toString());
        assertEquals(".", found(bob, ""));
    }

    @Test
    void theOperatorCanTurnArchivesOff() throws Exception {
        assertHas(MAM + "#extended", get(bob, INFO));
        await(ClusterWideSetting.ARCHIVES_OFF.set(cluster.node(0).tables, true));
        int entries = cluster.log().size();
        alice.chat(bob.jid, "direct");
        bob.expectMessage("direct");
        assertEquals(entries, cluster.log().size());
        assertLacks(MAM, get(bob, INFO));
        assertRefused(Condition.SERVICE_UNAVAILABLE, last(archive(bob, "")));
    }

    @Test
    void anOfflineCopyHasTheArchiveIdAndIsReportedOnce() throws Exception {
        List<String> reported = new CopyOnWriteArrayList<>();
        cluster.nodes.forEach(node -> node.internals()
                .features()
                .storedMessages()
                .listen((account, message, offline) -> reported.add(account + " " + offline)));
        alice.chat(bob.jid, "live").expectNothing();
        bobLeaves();
        int entries = cluster.log().size();
        alice.chat(Jid.of(BOB), "offline").expectNothing();
        assertEquals(entries + 1, cluster.log().size());
        assertEquals(List.of(BOB + " false", BOB + " true"), reported);

        Peer again = cluster.node(2).client("bob", "b").available(0);
        Stanza copy = reads(again, "offline");
        assertHas("urn:xmpp:delay", copy);
        assertEquals(idBy(BOB, copy), archivedIds(again).get(1));
    }

    @Test
    void aClientThatReadsItsArchiveGetsNoOfflineCopiesOfIt() throws Exception {
        bobLeaves();
        alice.chat(Jid.of(BOB), "archived");
        chat(alice, BOB, "<body>only offline</body><no-permanent-store xmlns='urn:xmpp:hints'/>")
                .expectNothing();
        Peer again = cluster.node(2).client("bob", "b");
        assertEquals("archived.", found(again, ""));
        again.available(0).expectMessage("only offline");
        again.expectNothing();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void offlineCopiesOfMessagesThatHaveLeftTheArchiveAreDelivered(boolean bind2) throws Exception {
        bobLeaves();
        alice.chat(Jid.of(BOB), "expired").expectNothing();
        long expired = cluster.timers.now().toEpochMilli();
        cluster.timers.advance(Duration.ofSeconds(1));
        alice.chat(Jid.of(BOB), "a").chat(Jid.of(BOB), "b").expectNothing();
        await(cluster.node(0)
                .store
                .write()
                .trim(ArchiveIdentifier.messagesOf(BOB), expired)
                .commit());

        Peer again = cluster.node(2).client("bob", "b");
        if (bind2) {
            await(cluster.node(2).internals().features().storedMessages().startArchiveSync(BareJid.of(BOB)));
        } else {
            assertEquals("a", found(again, page("<max>1</max>")));
        }
        again.available(0).expectMessage("expired");
        again.expectNothing();
    }

    @Test
    void aFailedQueryDeletesNoOfflineCopy() throws Exception {
        bobLeaves();
        alice.chat(Jid.of(BOB), "unread").expectNothing();
        Peer again = cluster.node(2).client("bob", "b");
        assertRefused(Condition.ITEM_NOT_FOUND, last(archive(again, page("<after>expired</after>"))));
        again.available(0).expectMessage("unread");
    }

    @Test
    void presenceThatIsSentDuringAQueryCausesNoDuplicate() throws Exception {
        bobLeaves();
        alice.chat(Jid.of(BOB), "archived");
        chat(alice, BOB, "<body>only offline</body><no-permanent-store xmlns='urn:xmpp:hints'/>")
                .expectNothing();
        Peer again = cluster.node(2).client("bob", "b");
        CompletableFuture<Boolean> unblock = new CompletableFuture<>();
        cluster.node(2).store.locally(replica -> unblock.join(), false);
        try {
            again.send(Iq.of(
                    Iq.Type.SET,
                    null,
                    Jid.of(BOB),
                    "sync",
                    Element.of("query", MAM).build()));
            again.send(Presence.of(Presence.Type.AVAILABLE, null, null));
            RoomFixture.upTo(again, Presence.class::isInstance);
        } finally {
            unblock.complete(true);
        }
        // The query result, the IQ result and the unarchived message may arrive in any order.
        List<String> received = Stream.of(again.expect(), again.expect(), again.expect())
                .map(each -> each.children().get(0).name())
                .sorted()
                .toList();
        assertEquals(List.of("body", "fin", "result"), received);
        again.expectNothing();
    }

    @Test
    void aLoginWithBind2DiscardsAllOfflineCopies() throws Exception {
        bobLeaves();
        for (int i = 0; i < 260; i++) {
            alice.chat(Jid.of(BOB), "m");
        }
        alice.expectNothing();
        assertEquals(200, cluster.node(2).tables.size(OFFLINE));
        Element metadata =
                await(cluster.node(2).internals().features().storedMessages().startArchiveSync(BareJid.of(BOB)));
        assertNotNull(metadata.child("end", MAM));
        assertEquals(0, cluster.node(2).tables.size(OFFLINE));
        assertEquals(0, cluster.node(2).tables.size(OFFLINE + "-overflow"));

        List<Stanza> first = archive(cluster.node(2).client("bob", "b"), page("<max>1000</max>"));
        assertEquals(250, bodies(first).size());
        assertHas("<count>260</count>", last(first));
        assertLacks("complete", last(first));
    }

    @Test
    void aSenderHasADailyLimitOfArchivedBytes() throws Exception {
        exhaustDailyLimit(cluster.node(0), ALICE);
        alice.chat(bob.jid, "refused").expectError(Condition.POLICY_VIOLATION, bob.jid.toString());
        bob.chat(alice.jid, "reply");
        alice.expectMessage("reply");

        await(new StoreLimits(0, 1L << 30, 1 << 20, 0, 1).save(cluster.node(0).tables));
        alice.chat(bob.jid, "raised");
        bob.expectMessage("raised");
        assertEquals("replyraised.", found(bob, ""));
    }
}
