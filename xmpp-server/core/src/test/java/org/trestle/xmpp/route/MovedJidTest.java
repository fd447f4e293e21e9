package org.trestle.xmpp.route;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** A full JID is rebound on another node while stanzas are in flight to the previous session. */
final class MovedJidTest {
    private static final Jid BOB = Jid.of("bob@trestle.test/b");

    private TestCluster cluster;
    private Peer alice;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3);
        alice = cluster.node(0).client("alice", "a");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    /** Waits until everything that this peer has sent has reached the bus. */
    private static void sent(Peer peer) throws Exception {
        peer.on(() -> true);
    }

    @Test
    void anOvertakenMessageGetsADelayStampAndOvertakenPresenceIsDropped() throws Exception {
        Peer carol = cluster.node(0).client("carol", "c");
        cluster.node(1).client("bob", "b");
        cluster.node(1).jammed(true);
        alice.chat(BOB, "first");
        alice.send(Presence.of(Presence.Type.AVAILABLE, null, BOB));
        carol.chat(BOB, "from carol");
        sent(alice);
        sent(carol);
        Peer bob = cluster.node(2).client("bob", "b");
        alice.chat(BOB, "second");
        bob.expectMessage("second");
        cluster.node(1).jammed(false);
        // The two senders have no order between them. All of Carol's stanzas were in flight, so they are late but in
        // order.
        Map<String, Stanza> late = Stream.of(bob.expect(), bob.expect())
                .collect(Collectors.toMap(
                        each -> each.child("body", "jabber:client").text(), each -> each));
        assertEquals(Set.of("first", "from carol"), late.keySet());
        assertNotNull(late.get("first").child("delay", "urn:xmpp:delay"));
        carol.chat(BOB, "again");
        bob.expectMessage("again");
        alice.chat(BOB, "third");
        bob.expectMessage("third");
        alice.expectNothing();
        bob.expectNothing();
    }

    @Test
    void theOrderGuardExpires() throws Exception {
        cluster.node(1).client("bob", "b");
        cluster.node(1).jammed(true);
        alice.chat(BOB, "first");
        sent(alice);
        Peer bob = cluster.node(2).client("bob", "b");
        alice.chat(BOB, "second");
        bob.expectMessage("second");
        cluster.timers.advance(Duration.ofSeconds(11));
        bob.on(() -> true);
        cluster.node(1).jammed(false);
        bob.expectMessage("first");
    }
}
