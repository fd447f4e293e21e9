package org.trestle.feature.standard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Anonymous users (XEP-0175) can exchange stanzas with the addresses that are opened to them, and leave no stored data behind. */
final class AnonymousTest {
    private static final List<String> KEPT = List.of("of-account.rosters", "of-account.blocking", "of-account.offline");

    private TestCluster cluster;
    private Peer guest;
    private Peer alice;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(2).openToTemporaryUsers(TestCluster.DOMAIN);
        guest = cluster.node(0).client(AnonymousUsernames.next(), "g");
        alice = cluster.node(1).client("alice", "a");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private Peer set(String name, String namespace, Element item) {
        return guest.send(Iq.of(
                Iq.Type.SET,
                null,
                null,
                "s",
                Element.of(name, namespace).child(item).build()));
    }

    private static Element item(String namespace) {
        return Element.of("item", namespace)
                .attribute("jid", "alice@" + TestCluster.DOMAIN)
                .build();
    }

    @Test
    void exchangesMessagesAndStoresNothing() throws Exception {
        guest.chat(alice.jid, "hi");
        alice.expectMessage("hi");
        alice.chat(guest.jid, "who are you");
        guest.expectMessage("who are you");
        String account = guest.jid.bare().toString();

        set("query", "jabber:iq:roster", item("jabber:iq:roster"));
        guest.expectError(StanzaError.Condition.NOT_ALLOWED, account);
        set("block", "urn:xmpp:blocking", item("urn:xmpp:blocking"));
        guest.expectError(StanzaError.Condition.NOT_ALLOWED, account);
        guest.send(Presence.of(Presence.Type.SUBSCRIBE, null, alice.jid.bare()));
        guest.expectError(StanzaError.Condition.NOT_ALLOWED, alice.jid.bare().toString());
        alice.send(Presence.of(Presence.Type.SUBSCRIBE, null, guest.jid.bare()));
        alice.expectNothing();
        guest.expectNothing();
        guest.send(Iq.of(
                Iq.Type.GET,
                null,
                null,
                "r",
                Element.of("query", "jabber:iq:roster").build()));
        assertTrue(
                guest.expectIq(Iq.Type.RESULT, "r").children().get(0).children().isEmpty());

        guest.closeStream();
        cluster.settle();
        alice.message(Message.Type.CHAT, account, "too late");
        alice.expectError(StanzaError.Condition.SERVICE_UNAVAILABLE, account);
        for (String table : KEPT) {
            assertTrue(
                    cluster.node(1).tables.rows(table).stream()
                            .noneMatch(row -> row.key().contains(account)),
                    table);
        }
    }

    @Test
    void isCountedBesideGuestsWithAnAccount() throws Exception {
        TestCluster.Node first = cluster.node(0);
        first.accounts
                .addGuest(
                        "carol@" + TestCluster.DOMAIN,
                        "secret",
                        cluster.timers.now().plusSeconds(3600))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        Peer carol = first.client("carol", "c");
        first.client("bob", "b");
        assertEquals(2, first.internals().guestSessionCount());
        assertEquals(0, cluster.node(1).internals().guestSessionCount());
        carol.closeStream();
        cluster.settle();
        assertEquals(1, first.internals().guestSessionCount());
    }

    @Test
    void resumesUnderItsOriginalName() throws Exception {
        String id = guest.enable(true, 0);
        assertNotNull(id);
        guest.breakConnection();
        alice.chat(guest.jid, "meanwhile");
        Jid before = guest.jid;

        Peer unauthenticated = new Peer(cluster.loop(), BareJid.of("mallory@" + TestCluster.DOMAIN));
        guest.jid = unauthenticated.jid;
        assertInstanceOf(ResumeResult.Failed.class, guest.resume(cluster.node(0), unauthenticated, id, 0));

        Peer again = new Peer(cluster.loop(), BareJid.of(AnonymousUsernames.next() + "@" + TestCluster.DOMAIN));
        guest.jid = again.jid;
        assertInstanceOf(ResumeResult.Resumed.class, guest.resume(cluster.node(0), again, id, 0));
        assertEquals(before, again.expectMessage("meanwhile").to());
    }

    /** An administrator can create an account whose name looks like an anonymous one. */
    @Test
    void anAccountWithAnAnonymousLookingNameIsNotAnonymous() throws Exception {
        String account = guest.jid.bare().toString();
        cluster.node(0)
                .accounts
                .add(account, "secret", false)
                .toCompletableFuture()
                .get(90, TimeUnit.SECONDS);
        set("query", "jabber:iq:roster", item("jabber:iq:roster"));
        guest.expectIq(Iq.Type.RESULT, "s");
        String id = guest.enable(true, 0);
        assertNotNull(id);
        guest.breakConnection();
        Peer other = new Peer(cluster.loop(), BareJid.of(AnonymousUsernames.next() + "@" + TestCluster.DOMAIN));
        guest.jid = other.jid;
        assertInstanceOf(ResumeResult.Failed.class, guest.resume(cluster.node(0), other, id, 0));
    }
}
