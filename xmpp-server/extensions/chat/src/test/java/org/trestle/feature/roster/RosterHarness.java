package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** A two-node cluster with helpers for roster requests and pushes. */
abstract class RosterHarness {
    static final String NS = "jabber:iq:roster";
    static final Jid ALICE = Jid.of("alice@trestle.test");
    static final Jid BOB = Jid.of("bob@trestle.test");

    final AtomicInteger ids = new AtomicInteger();
    TestCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(2).withReplication();
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    static Element.Builder query() {
        return Element.of("query", NS);
    }

    static Element.Builder item(String jid) {
        return Element.of("item", NS).attribute("jid", jid);
    }

    static String text(Element element) {
        return element.toString().replace('"', '\'').replace(" xmlns='" + NS + "'", "");
    }

    String get(Peer peer, String ver) throws Exception {
        String id = "g" + ids.incrementAndGet();
        peer.send(
                Iq.of(Iq.Type.GET, null, null, id, query().attribute("ver", ver).build()));
        return peer.expectIq(Iq.Type.RESULT, id)
                .content()
                .xml()
                .replace('"', '\'')
                .replace(" xmlns='" + NS + "'", "");
    }

    String set(Peer peer, Element... items) {
        String id = "s" + ids.incrementAndGet();
        Element.Builder query = query();
        List.of(items).forEach(query::child);
        peer.send(Iq.of(Iq.Type.SET, null, null, id, query.build()));
        return id;
    }

    /** Expects a roster push and returns its content without the version. */
    static String pushed(Peer peer) throws Exception {
        Iq push = assertInstanceOf(Iq.class, peer.expect());
        assertEquals(Iq.Type.SET, push.type(), push::toString);
        assertEquals(peer.jid.bare(), push.from());
        assertEquals(peer.jid, push.to());
        Element query = push.children().get(0);
        assertTrue(query.attribute("ver") != null, query::toString);
        return text(query.children().get(0));
    }

    static String version(Peer peer) throws Exception {
        return assertInstanceOf(Iq.class, peer.expect()).children().get(0).attribute("ver");
    }

    static void subscription(Peer peer, Presence.Type type, Jid from) throws Exception {
        Presence presence = peer.expectPresence(type, from);
        assertEquals(peer.jid.bare(), presence.to());
    }

    Peer interested(int node, String account, String resource) throws Exception {
        Peer peer = cluster.node(node).client(account, resource);
        get(peer, null);
        return peer;
    }

    void befriend(Peer alice, Peer bob) throws Exception {
        alice.send(Presence.of(Presence.Type.SUBSCRIBED, null, BOB));
        pushed(alice);
        bob.send(Presence.of(Presence.Type.SUBSCRIBED, null, ALICE));
        pushed(bob);
        alice.send(Presence.of(Presence.Type.SUBSCRIBE, null, BOB));
        subscription(alice, Presence.Type.SUBSCRIBED, BOB);
        pushed(alice);
        pushed(bob);
        bob.send(Presence.of(Presence.Type.SUBSCRIBE, null, ALICE));
        subscription(bob, Presence.Type.SUBSCRIBED, ALICE);
        assertEquals("<item jid='alice@trestle.test' subscription='both'/>", pushed(bob));
        assertEquals("<item jid='bob@trestle.test' subscription='both'/>", pushed(alice));
    }
}
