package org.trestle.feature.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.StateFullException;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests which offline messages (XEP-0160) are stored, their limits, and failures of the store. */
final class OfflineStorageTest extends OfflineFixture {
    @Test
    void onlyEligibleMessagesAreStored() throws Exception {
        Element body = Element.of("body", Namespaces.CLIENT).text("x").build();
        Element composing =
                Element.of("composing", "http://jabber.org/protocol/chatstates").build();
        Element thread = Element.of("thread", Namespaces.CLIENT).text("t").build();
        Element noStore = Element.of("no-store", "urn:xmpp:hints").build();
        Jid bob = Jid.of(BOB);
        alice.send(Message.of(Message.Type.CHAT, null, bob, composing, thread));
        alice.message(Message.Type.HEADLINE, BOB, "news");
        alice.message(Message.Type.ERROR, BOB, "error");
        alice.expectNothing();
        alice.message(Message.Type.GROUPCHAT, BOB, "group");
        alice.expectError(Condition.SERVICE_UNAVAILABLE, BOB);
        alice.send(Message.of(Message.Type.CHAT, null, bob, body, noStore));
        alice.expectError(Condition.SERVICE_UNAVAILABLE, BOB);
        alice.message(Message.Type.NORMAL, BOB + "/gone", "to a resource");
        alice.expectError(Condition.SERVICE_UNAVAILABLE, BOB + "/gone");
        assertEquals(0, stored());
        alice.message(Message.Type.CHAT, BOB + "/gone", "chat");
        alice.message(Message.Type.NORMAL, BOB, "normal");
        alice.send(Message.of(Message.Type.CHAT, null, bob, body, composing));
        alice.expectNothing();
        Peer there = cluster.node(0).client("bob", "b").available(0);
        assertEquals(Jid.of(BOB + "/gone"), there.expectMessage("chat").to());
        assertEquals(Message.Type.NORMAL, there.expectMessage("normal").type());
        expectAndConfirm(there, "x");
    }

    @Test
    void nothingIsStoredForAnUnknownAccount() throws Exception {
        alice.chat(Jid.of("nobody@trestle.test"), "hello");
        alice.expectError(Condition.SERVICE_UNAVAILABLE, "nobody@trestle.test");
        assertEquals(0, stored());
    }

    @Test
    void anAccountsMessagesAreBoundedInNumber() throws Exception {
        cluster.archives(false); // Otherwise the archive accepts or refuses the message.
        account("carol@trestle.test");
        String[] bodies = IntStream.range(0, 200).mapToObj(i -> "body " + i).toArray(String[]::new);
        chats(bodies);
        alice.chat(Jid.of(BOB), "one more");
        alice.expectError(Condition.SERVICE_UNAVAILABLE, BOB);
        alice.chat(Jid.of("carol@trestle.test"), "somebody else");
        alice.expectNothing();
        assertEquals(201, stored());
        assertEquals(1.0, cluster.node(0).counted("xmpp.offline.refused"));
        Peer bob = cluster.node(1).client("bob", "b").available(0);
        pass(bob, 1);
        for (int i = 0; i < 200; i++) {
            bob.expectMessage("body " + i);
        }
        answer(bob).expectNothing();
        assertEquals(1, stored());
    }

    @Test
    void anAccountsMessagesAreBoundedInBytes() throws Exception {
        cluster.archives(false); // Otherwise the archive accepts or refuses the message.
        String long1 = "x".repeat(250_000);
        chats(long1, long1, long1, long1);
        alice.chat(Jid.of(BOB), long1);
        alice.expectError(Condition.SERVICE_UNAVAILABLE, BOB);
        chats("a short one fits");
        alice.chat(Jid.of(BOB), "y".repeat(300_000));
        alice.expectError(Condition.SERVICE_UNAVAILABLE, BOB);
        assertEquals(5, stored());
    }

    @Test
    void messagesSurviveTheNodeThatStoredThem() throws Exception {
        chats("one");
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        expectAndConfirm(cluster.node(1).client("bob", "b").available(0), "one");
    }

    @Test
    void theSenderGetsAnErrorWhenTheClusterHasNoRoom() throws Exception {
        cluster.archives(false); // Otherwise the archive accepts or refuses the message.
        Change.Builder bears = Change.of();
        for (int i = 0; i < 3; i++) {
            bears.put("cluster", "memory/" + cluster.node(i).id, "8388608".getBytes(StandardCharsets.US_ASCII));
        }
        assertTrue(commit(bears));
        int others = 0;
        for (int size : new int[] {100_000, 1_000, 1}) {
            while (commit(Change.of().put(TABLE, "other" + others + "@trestle.test/1", new byte[size]))) {
                others++;
            }
        }
        alice.chat(Jid.of(BOB), "hello");
        alice.expectError(Condition.RESOURCE_CONSTRAINT, BOB);
        assertEquals(others, stored());
        assertTrue(commit(Change.of().delete(TABLE, "other0@trestle.test/1")));
        chats("there is room again");
        assertEquals(others, stored());
    }

    private boolean commit(Change.Builder change) throws Exception {
        try {
            return cluster.node(0)
                    .tables
                    .commit(change.build())
                    .toCompletableFuture()
                    .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .applied();
        } catch (ExecutionException refused) {
            assertInstanceOf(StateFullException.class, refused.getCause());
            return false;
        }
    }

    @Test
    void theSenderGetsAnErrorWhenTheClusterDoesNotAnswer() throws Exception {
        cluster.archives(false); // Otherwise the archive accepts or refuses the message.
        cluster.log().cut(cluster.node(0).id, true);
        alice.chat(Jid.of(BOB), "hello");
        alice.expectError(Condition.RECIPIENT_UNAVAILABLE, BOB);
        assertEquals(0, stored());
    }

    @Test
    void offlineMessagesAreDeletedWithTheAccount() throws Exception {
        chats("one", "two");
        assertEquals(2, stored());
        cluster.node(1).accounts.del(BOB).toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertEquals(0, stored());
        account(BOB);
        cluster.node(1).client("bob", "b").available(0).expectNothing();
    }

    @Test
    void anUnreadableRowDoesNotBlockDelivery() throws Exception {
        cluster.node(1)
                .tables
                .commit(Change.of().put(TABLE, BOB + "/odd", new byte[] {99}).build())
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        chats("one");
        expectAndConfirm(cluster.node(1).client("bob", "b").available(0), "one");
        assertEquals(0, stored());
    }

    @Test
    void theFeatureIsAdvertised() throws Exception {
        alice.send(Iq.of(
                Iq.Type.GET,
                null,
                Jid.of(TestCluster.DOMAIN),
                "d",
                Element.of("query", "http://jabber.org/protocol/disco#info").build()));
        assertTrue(alice.expectIq(Iq.Type.RESULT, "d").content().xml().contains("msgoffline"));
    }
}
