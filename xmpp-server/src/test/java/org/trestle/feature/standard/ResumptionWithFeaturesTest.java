package org.trestle.feature.standard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.ResumptionFixture;
import org.trestle.server.TestCluster;

/** The cases of {@code ResumptionTest} that need features. */
final class ResumptionWithFeaturesTest extends ResumptionFixture {

    @Test
    void unacknowledgedMessagesAreStoredOffline() throws Exception {
        cluster.node(0)
                .accounts
                .add("bob@trestle.test", "secret", false)
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        enabled(bob);
        bob.available(0);
        alice.message(Message.Type.CHAT, "bob@trestle.test", "to the account");
        alice.chat(bob.jid, "to the resource");
        bob.expectMessage("to the account");
        bob.expectMessage("to the resource");
        bob.breakConnection();
        cluster.timers.advance(TIME.plusSeconds(2));
        bob.on(() -> true);
        Peer later = cluster.node(0).client("bob", "later").available(0);
        List<String> bodies = new ArrayList<>();
        while (bodies.size() < 2) {
            // The offline store may send pings between the messages.
            if (later.expect() instanceof Message message) {
                bodies.add(body(message));
                assertEquals(
                        1,
                        message.children().stream()
                                .filter(child -> child.is("delay", "urn:xmpp:delay"))
                                .count());
            }
        }
        assertEquals(List.of("to the account", "to the resource"), bodies);
        alice.expectNothing();
    }

    /** A resource that logs in and enables carbons later has not received copies of earlier messages. */
    @Test
    void aMessageIsReroutedToAResourceThatEnabledCarbonsLater() throws Exception {
        enabled(bob);
        bob.breakConnection();
        alice.chat(bob.jid, "while nobody else was there");
        alice.expectNothing();
        cluster.settle(); // The message is now in the session's queue.
        Peer phone = cluster.node(0).client("bob", "phone").available(0);
        phone.send(Iq.of(
                Iq.Type.SET,
                null,
                null,
                "carbons",
                Element.of("enable", "urn:xmpp:carbons:2").build()));
        phone.expectIq(Iq.Type.RESULT, "carbons");
        cluster.timers.advance(TIME.plusSeconds(2));
        bob.on(() -> true);
        phone.expectMessage("while nobody else was there");
        phone.expectNothing();
        alice.expectNothing();
    }

    @Test
    void aCarbonIsNotFollowedByTheMessage() throws Exception {
        Peer phone = cluster.node(0).client("bob", "phone");
        phone.send(Iq.of(
                Iq.Type.SET,
                null,
                null,
                "carbons",
                Element.of("enable", "urn:xmpp:carbons:2").build()));
        phone.expectIq(Iq.Type.RESULT, "carbons");
        enabled(bob);
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        Message copy = assertInstanceOf(Message.class, phone.expect());
        assertNotNull(copy.child("received", "urn:xmpp:carbons:2"));
        bob.breakConnection();
        cluster.timers.advance(TIME.plusSeconds(2));
        bob.on(() -> true);
        phone.expectNothing();
        alice.expectNothing();
        assertEquals(1, cluster.node(1).counted("xmpp.route.dropped", "why", "elsewhere"));
    }
}
