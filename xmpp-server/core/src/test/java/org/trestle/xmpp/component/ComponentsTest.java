package org.trestle.xmpp.component;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.component.ComponentHandshakeResult;

final class ComponentsTest {
    private TestCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3).withReplication();
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private StreamError.Condition refused(String domain, String secret) throws Exception {
        ComponentHandshakeResult verdict =
                new Peer(cluster.loop(), DomainJid.of(domain)).handshake(cluster.node(1), secret);
        return assertInstanceOf(ComponentHandshakeResult.Refused.class, verdict)
                .error()
                .condition();
    }

    @Test
    void aWrongSecretIsExplainedToTheOperatorButNotToThePeer() throws Exception {
        assertEquals(StreamError.Condition.NOT_AUTHORIZED, refused("cb1.trestle.test", "secret-of-cb3"));
        String fingerprint = cluster.node(0).callBridges.find("cb3").fingerprint();
        String words = cluster.node(1).refusals.get(0);
        assertTrue(
                words.startsWith("cb1.trestle.test secret-of-another: cb1 presented a secret whose fingerprint "
                        + fingerprint + " is that of cb3 (pasted in the wrong field)."),
                words);
        assertTrue(words.endsWith("Nodes agree: 3/3."), words);
        assertFalse(words.contains("secret-of-cb"), words);
    }

    @Test
    void unknownComponentsAreRefused() throws Exception {
        assertEquals(StreamError.Condition.NOT_AUTHORIZED, refused("cb9.trestle.test", "secret-of-cb1"));
        assertEquals(StreamError.Condition.HOST_UNKNOWN, refused("cb1.elsewhere.example", "secret-of-cb1"));
        assertEquals(StreamError.Condition.HOST_UNKNOWN, refused("trestle.test", "secret-of-cb1"));
        assertEquals(StreamError.Condition.HOST_UNKNOWN, refused("a.cb1.trestle.test", "secret-of-cb1"));
        assertEquals(
                List.of("no-call-bridge", "unknown-domain", "unknown-domain", "unknown-domain"),
                cluster.node(1).refusals.stream()
                        .map(words -> words.split("[ :]")[1])
                        .toList());
        assertEquals(0, cluster.node(1).internals().components().size());
    }

    @Test
    void twoCallBridgesOnOneNodeNeverGetEachOthersStanzas() throws Exception {
        Peer one = cluster.node(0).component("cb1");
        Peer two = cluster.node(0).component("cb2");
        Peer alice = cluster.node(1).client("alice", "a");
        for (int i = 0; i < 50; i++) {
            alice.chat(Jid.of("room" + i + "@cb1.trestle.test"), "one " + i);
            alice.chat(Jid.of("room" + i + "@cb2.trestle.test/x"), "two " + i);
        }
        for (int i = 0; i < 50; i++) {
            assertEquals("cb1.trestle.test", one.expect().to().domain());
            assertEquals("cb2.trestle.test", two.expect().to().domain());
        }
        one.expectNothing();
        two.expectNothing();
    }

    @Test
    void aComponentSendsFromItsOwnDomainOnly() throws Exception {
        Peer alice = cluster.node(1).client("alice", "a");
        Peer bridge = cluster.node(0).component("cb1");
        for (String own : List.of("cb1.trestle.test", "room@cb1.trestle.test", "room@cb1.trestle.test/nick")) {
            bridge.send(new Message(Message.Type.CHAT, alice.jid, Jid.of(own), null, null, Peer.body("hi")));
            assertEquals(Jid.of(own), alice.expectMessage("hi").from());
        }
        bridge.send(new Message(
                Message.Type.CHAT, alice.jid, Jid.of("mallory@other.invalid"), null, null, Peer.body("hi")));
        StreamError error = bridge.ended();
        assertNotNull(error);
        assertEquals(StreamError.Condition.INVALID_FROM, error.condition());
        alice.expectNothing();
        Peer second = cluster.node(0).component("cb1");
        second.send(new Message(Message.Type.CHAT, alice.jid, Jid.of("cb2.trestle.test"), null, null, Peer.body("hi")));
        assertNotNull(second.ended());
        alice.expectNothing();
    }

    @Test
    void theNewestConnectionIsActiveAndAnOlderOneStandsByAndMaySend() throws Exception {
        Peer alice = cluster.node(2).client("alice", "a");
        Peer first = cluster.node(0).component("cb1");
        Peer second = cluster.node(1).component("cb1");
        Peer third = cluster.node(1).component("cb1");
        alice.chat(third.jid, "to the newest");
        third.expectMessage("to the newest");
        first.message(Message.Type.CHAT, alice.jid.toString(), "from a standby");
        assertEquals(first.jid, alice.expectMessage("from a standby").from());
        first.expectNothing();
        third.breakConnection();
        alice.chat(second.jid, "to the next");
        second.expectMessage("to the next");
        second.breakConnection();
        alice.chat(second.jid, "to the last");
        first.expectMessage("to the last");
        cluster.settle(); // Each node starts its timeout when it learns of the loss.
        cluster.timers.advance(Duration.ofSeconds(11)); // After this, no node waits for the other two connections.
        first.closeStream();
        cluster.settle();
        alice.chat(second.jid, "to nobody");
        alice.expectError(StanzaError.Condition.RECIPIENT_UNAVAILABLE, "cb1.trestle.test");
    }

    @Test
    void nothingIsLostOrBouncedWhileTheActiveConnectionCloses() throws Exception {
        Peer alice = cluster.node(2).client("alice", "a");
        Peer standby = cluster.node(0).component("cb1");
        Peer active = cluster.node(1).component("cb1");
        int sent = 400;
        for (int i = 0; i < sent; i++) {
            alice.message(Message.Type.NORMAL, "cb1.trestle.test", Integer.toString(i));
            if (i == sent / 2) {
                active.breakConnection();
            }
        }
        alice.expectNothing();
        int receivedCount = 0;
        for (Peer peer : List.of(active, standby)) {
            receivedCount += peer.drained();
        }
        while (receivedCount < sent) {
            standby.expect();
            receivedCount++;
        }
        standby.expectNothing();
    }

    @Test
    void aRevokedSecretEndsTheConnections() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        Peer other = cluster.node(0).component("cb2");
        cluster.node(2).callBridges.del("cb1").toCompletableFuture().get(90, TimeUnit.SECONDS);
        StreamError error = bridge.ended();
        assertNotNull(error);
        assertEquals(StreamError.Condition.NOT_AUTHORIZED, error.condition());
        other.expectNothing();
    }

    @Test
    void aStanzaWithoutRecipientIsForTheServer() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        bridge.send(Iq.of(
                Iq.Type.GET,
                bridge.jid,
                null,
                "p",
                org.trestle.protocol.xml.Element.of("ping", "urn:xmpp:ping").build()));
        assertEquals(
                Jid.of("trestle.test"), bridge.expectIq(Iq.Type.RESULT, "p").from());
        bridge.send(new Message(Message.Type.CHAT, null, bridge.jid, null, null, Peer.body("?")));
        bridge.expectError(StanzaError.Condition.SERVICE_UNAVAILABLE, "trestle.test");
    }

    @Test
    void aSecretThatIsRemovedDuringTheHandshakeIsRefused() throws Exception {
        cluster.node(2)
                .answers
                .put(
                        "session-final-input",
                        request -> cluster.node(2).callBridges.del("cb1").thenApply(removed -> new byte[0]));
        assertEquals(StreamError.Condition.NOT_AUTHORIZED, refused("cb1.trestle.test", "secret-of-cb1"));
        assertEquals(0, cluster.node(1).internals().components().size());
    }

    @Test
    void theMessagesSinceTheLastSignOfLifeAreReturnedWhenAComponentTimesOut() throws Exception {
        Peer bridge = Peer.attach(cluster.node(1), cluster.loop(), DomainJid.of("cb1.trestle.test"), "secret-of-cb1");
        Peer user = cluster.node(0).client("reader", "desk");
        for (int second = 0; second < 160; second++) {
            if (second == 0 || second == 10) {
                user.send(new Message(Message.Type.CHAT, bridge.jid, null, "m" + second, null, Payload.EMPTY));
            } else if (second == 5) {
                bridge.space();
            }
            user.space();
            cluster.settle();
            cluster.timers.advance(Duration.ofSeconds(1));
        }

        assertEquals(StreamError.Condition.CONNECTION_TIMEOUT, bridge.ended().condition());
        Stanza error = user.next();
        assertEquals("m10", error.id());
        assertTrue(error.isError() && error.content().xml().contains("may or may not"));
        user.expectNothing();
    }
}
