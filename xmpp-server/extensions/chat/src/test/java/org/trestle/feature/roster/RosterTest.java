package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests rosters (RFC 6121 2) with their versions, pushes and limits, on one node and across two. */
final class RosterTest extends RosterHarness {
    @Test
    void aRosterSetIsPushedToAllInterestedResourcesOnAllNodes() throws Exception {
        Peer home = interested(0, "alice", "home");
        Peer desk = interested(1, "alice", "desk");
        Peer shy = cluster.node(1).client("alice", "shy");
        String id = set(
                home,
                item("nurse@other.test/x")
                        .attribute("name", "Nurse")
                        .child("group", "Servants")
                        .build());
        String item = "<item jid='nurse@other.test' name='Nurse' subscription='none'><group>Servants</group></item>";
        assertEquals(item, pushed(home));
        home.expectIq(Iq.Type.RESULT, id);
        assertEquals(item, pushed(desk));
        shy.expectNothing();
        // A client cannot set the subscription or ask attributes.
        set(
                home,
                item("nurse@other.test")
                        .attribute("subscription", "both")
                        .attribute("ask", "subscribe")
                        .build());
        assertEquals("<item jid='nurse@other.test' subscription='none'/>", pushed(desk));
        assertEquals("<query><item jid='nurse@other.test' subscription='none'/></query>", get(shy, null));
        set(desk, item("nurse@other.test").attribute("subscription", "remove").build());
        assertEquals("<item jid='nurse@other.test' subscription='remove'/>", pushed(shy));
        assertEquals("<query/>", get(shy, null));
    }

    @Test
    void invalidRosterSetsAreRefusedAndChangeNothing() throws Exception {
        Peer alice = interested(0, "alice", "a");
        String own = "alice@trestle.test";
        set(alice);
        alice.expectError(Condition.BAD_REQUEST, own);
        set(alice, item("a@x.test").build(), item("b@x.test").build());
        alice.expectError(Condition.BAD_REQUEST, own);
        set(alice, Element.of("item", NS).build());
        alice.expectError(Condition.BAD_REQUEST, own);
        set(alice, item("a@x.test").child("group", "G").child("group", "G").build());
        alice.expectError(Condition.BAD_REQUEST, own);
        set(alice, item("a@x.test").child("group", "").build());
        alice.expectError(Condition.NOT_ACCEPTABLE, own);
        set(alice, item("a@x.test").child("group", "g".repeat(300)).build());
        alice.expectError(Condition.NOT_ACCEPTABLE, own);
        set(alice, item("a@x.test").attribute("name", "n".repeat(300)).build());
        alice.expectError(Condition.NOT_ACCEPTABLE, own);
        set(alice, item("@@").build());
        alice.expectError(Condition.JID_MALFORMED, own);
        set(alice, item("nobody@x.test").attribute("subscription", "remove").build());
        alice.expectError(Condition.ITEM_NOT_FOUND, own);
        assertEquals("<query/>", get(alice, null));
        assertEquals(2, cluster.node(0).counted("xmpp.roster.refused", "limit", "name"));
        alice.send(Iq.of(Iq.Type.GET, null, BOB, "other", query().build()));
        alice.expectError(Condition.SERVICE_UNAVAILABLE, BOB.toString());
    }

    @Test
    void aClientWithTheCurrentVersionGetsAnEmptyResult() throws Exception {
        Peer alice = interested(0, "alice", "a");
        set(alice, item("nurse@other.test").build());
        String version = version(alice);
        alice.expect();
        assertEquals("", get(alice, version));
        Peer other = cluster.node(1).client("alice", "b");
        assertEquals("", get(other, version));
        String whole = "<query ver='" + version + "'><item jid='nurse@other.test' subscription='none'/></query>";
        assertEquals(whole, get(other, ""));
        assertEquals(whole, get(other, "something else"));
        // A removal also changes the version.
        set(alice, item("nurse@other.test").attribute("subscription", "remove").build());
        String later = version(other);
        assertEquals("<query ver='" + later + "'/>", get(other, version));
        assertTrue(Long.parseLong(later) > Long.parseLong(version));
    }

    /** RFC 6121 2.6.3: a client that disconnects between two pushes of one change gets the rest at its next login. */
    @Test
    void onlyTheLastPushOfAChangeHasItsVersion() throws Exception {
        Peer alice = interested(0, "alice", "a");
        new RosterImport(cluster.node(0).tables)
                .both(
                        (BareJid) ALICE,
                        List.of((BareJid) BOB, BareJid.of("carol@trestle.test"), BareJid.of("dave@trestle.test")))
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        List<String> versions = List.of(version(alice), version(alice), version(alice));
        Peer back = cluster.node(1).client("alice", "b");
        for (String cutOff : versions.subList(0, 2)) {
            assertTrue(get(back, cutOff).contains("dave@trestle.test"), versions::toString);
        }
        assertEquals("", get(back, versions.get(2)));
        assertEquals(3, Set.copyOf(versions).size());
    }

    @Test
    void twoChangesAtOnceAreBothMade() throws Exception {
        Peer one = interested(0, "alice", "one");
        Peer two = interested(1, "alice", "two");
        int each = 20;
        for (int i = 0; i < each; i++) {
            set(one, item("one" + i + "@other.test").build());
            set(two, item("two" + i + "@other.test").build());
        }
        for (Peer peer : List.of(one, two)) {
            for (int i = 0; i < 3 * each; i++) {
                Iq iq = assertInstanceOf(Iq.class, peer.expect());
                assertTrue(iq.type() == Iq.Type.RESULT || iq.type() == Iq.Type.SET, iq::toString);
            }
        }
        String whole = get(one, null);
        for (int i = 0; i < each; i++) {
            assertTrue(whole.contains("one" + i + "@") && whole.contains("two" + i + "@"), whole);
        }
    }

    @Test
    void aRosterIsStillThereWhenTheNodeThatMadeItIsLost() throws Exception {
        Peer alice = interested(0, "alice", "a");
        Peer bob = interested(1, "bob", "b");
        befriend(alice, bob);
        alice.available(0).expectNothing();
        bob.available(0);
        bob.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        bob.expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
        Peer again = interested(1, "alice", "again");
        assertEquals("<query><item jid='bob@trestle.test' subscription='both'/></query>", get(again, null));
        again.available(0);
        bob.expectPresence(Presence.Type.AVAILABLE, again.jid);
        again.expectPresence(Presence.Type.AVAILABLE, bob.jid);
    }

    /** An unacknowledged push (XEP-0198) is discarded without an error when the session ends. */
    @Test
    void anUnacknowledgedPushCausesNoError() throws Exception {
        Peer desk = cluster.node(1).client("alice", "desk").available(0);
        Peer home = interested(0, "alice", "home");
        home.enable(false, 0);
        set(home, item("nurse@other.test").build());
        pushed(home);
        home.expect();
        home.available(0);
        desk.expectPresence(Presence.Type.AVAILABLE, home.jid);
        home.breakConnection();
        desk.expectPresence(Presence.Type.UNAVAILABLE, home.jid);
        desk.expectNothing();
    }

    @Test
    void withoutAQuorumAChangeIsRefused() throws Exception {
        Peer alice = interested(0, "alice", "a");
        cluster.log().cut(cluster.node(0).id, true);
        set(alice, item("nurse@other.test").build());
        alice.expectError(Condition.RESOURCE_CONSTRAINT, ALICE.toString());
        alice.send(Presence.of(Presence.Type.SUBSCRIBE, null, BOB));
        Presence error = assertInstanceOf(Presence.class, alice.expect());
        assertTrue(error.isError() && BOB.equals(error.from()), error::toString);
        assertEquals("<query/>", get(alice, null));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aFullRosterAcceptsNoMoreItems() throws Exception {
        Peer alice = interested(0, "alice", "a");
        for (int i = 0; i < 1_000; i++) {
            set(alice, item("c" + i + "@other.test").build());
            alice.expect();
            alice.expect();
        }
        set(alice, item("more@other.test").build());
        alice.expectError(Condition.RESOURCE_CONSTRAINT, ALICE.toString());
        set(alice, item("c5@other.test").attribute("name", "Five").build());
        assertEquals("<item jid='c5@other.test' name='Five' subscription='none'/>", pushed(alice));
        alice.expect();
        assertEquals(1, cluster.node(0).counted("xmpp.roster.refused", "limit", "items"));
        alice.send(Presence.of(
                Presence.Type.AVAILABLE,
                null,
                null,
                Element.of("priority", Namespaces.CLIENT).text("1").build()));
        alice.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        alice.expectNothing();
    }
}
