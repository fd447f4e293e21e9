package org.trestle.feature.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Three nodes, the account of Bob, and a session of Alice, for the tests of offline messages (XEP-0160). */
public abstract class OfflineFixture {
    public static final String TABLE = "of-account.offline";
    static final String BOB = "bob@trestle.test";

    TestCluster cluster;
    Peer alice;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3);
        account(BOB);
        alice = cluster.node(0).client("alice", "a");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    void account(String jid) throws Exception {
        cluster.node(0)
                .accounts
                .add(jid, "a password that is good", false)
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    int stored() {
        return cluster.node(2).tables.rows(TABLE).size();
    }

    /** Sends chat messages to Bob and waits until they are stored or refused. */
    void chats(String... bodies) throws Exception {
        for (String body : bodies) {
            alice.chat(Jid.of(BOB), body);
        }
        alice.expectNothing();
    }

    static Element delay(Stanza stanza) {
        List<Element> delays = stanza.children().stream()
                .filter(child -> child.is("delay", "urn:xmpp:delay"))
                .toList();
        assertEquals(1, delays.size(), stanza.content().xml());
        return delays.get(0);
    }

    /** Advances the clock in small steps, and lets this client's event loop run after each. */
    void pass(Peer peer, int seconds) throws Exception {
        for (int i = 0; i < 5 * seconds; i++) {
            cluster.timers.advance(Duration.ofMillis(200));
            peer.on(() -> true);
        }
        peer.on(() -> true);
    }

    /**
     * Expects the ping that a silent client gets after its offline messages. Answering it confirms that they were read.
     */
    Iq expectPing(Peer peer) throws Exception {
        pass(peer, 36);
        Iq ping = assertInstanceOf(Iq.class, peer.expect());
        assertEquals(Iq.Type.GET, ping.type());
        assertNotNull(ping.child("ping", "urn:xmpp:ping"));
        return ping;
    }

    Peer answer(Peer peer) throws Exception {
        return peer.send(expectPing(peer).result());
    }

    void expectAndConfirm(Peer peer, String... bodies) throws Exception {
        for (String body : bodies) {
            peer.expectMessage(body);
        }
        answer(peer).expectNothing();
    }
}
