package org.trestle.feature.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.trestle.feature.pubsub.PubSubClient.owner;
import static org.trestle.feature.pubsub.PubSubClient.publication;
import static org.trestle.feature.pubsub.PubSubClient.pubsub;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.Peer;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Tests notifications that are selected by entity capabilities (XEP-0163 4). */
final class PepNotificationsTest extends PubSubFixture {
    @Test
    void notifiesTheInterestedResourcesOfTheAccountAndOfItsContacts() throws Exception {
        bob.subscribeTo(alice);
        alice.online("n", "private");
        bob.online("n", "private");
        PubSubClient uninterested = client(1, "bob", "phone").online("other");
        PubSubClient stranger = client(1, "carol", "desk").online("n", "private");

        alice.set(publication("private", "1", VALUE, "access_model", "whitelist"));
        alice.set(publication("n", "1", VALUE));
        assertEquals(published("private", "1"), alice.event());
        assertEquals(published("n", "1"), alice.event());
        Message notification = bob.notification();
        assertEquals(
                List.of(ALICE, bob.jid, Message.Type.HEADLINE),
                List.of(notification.from(), notification.to(), notification.type()));

        alice.set(pubsub("<retract node='n'><item id='1'/></retract>"));
        assertEquals("<items node='n'><retract id='1'/></items>", bob.event());
        alice.set(owner("<delete node='n'/>"));
        assertEquals("<delete node='n'/>", bob.event());
        for (PubSubClient each : List.of(bob, uninterested, stranger)) {
            each.assertNoEvent(cluster);
        }
    }

    @Test
    void sendsTheLastItemOncePerNewInterest() throws Exception {
        bob.subscribeTo(alice);
        alice.set(publication("n", "1", VALUE));
        alice.set(publication("later", "1", VALUE));
        alice.set(publication("never", "1", VALUE, "send_last_published_item", "never"));
        bob.online("n", "never");
        assertNotNull(bob.notification().child("delay", "urn:xmpp:delay"));
        bob.online("n", "never").assertNoEvent(cluster);
        assertEquals(published("later", "1"), bob.online("n", "never", "later").event());
        bob.assertNoEvent(cluster);

        bob.peer.send(Presence.of(Presence.Type.UNAVAILABLE, null, null));
        bob.presenceFrom(bob.jid);
        assertEquals(published("n", "1"), bob.online("n").event());
    }

    @Test
    void aNewSubscriberGetsTheLastItemAndABlockedOneGetsNothing() throws Exception {
        alice.set(publication("n", "1", VALUE));
        bob.online("n").subscribeTo(alice);
        assertEquals(published("n", "1"), bob.event());
        alice.set("<block xmlns='urn:xmpp:blocking'><item jid='bob@trestle.test'/></block>");
        alice.set(publication("n", "2", VALUE));
        bob.assertNoEvent(cluster);
    }

    @Test
    void cachesOnlyVerifiedCapabilities() throws Exception {
        String ver = PubSubClient.ver("n");
        PubSubClient liar = client(0, "mallory", "desk").onlineWith(ver, "other");
        alice.online("n");
        PubSubClient phone = client(0, "alice", "phone").online("n");
        assertEquals(
                List.of(1, 1, 0), List.of(liar.capabilityQueries, alice.capabilityQueries, phone.capabilityQueries));
        alice.set(publication("n", "1", VALUE));
        assertEquals(published("n", "1"), phone.event());

        // A client with a wrong hash still gets what it has asked for.
        liar.set(publication("other", "1", VALUE));
        assertEquals(published("other", "1"), liar.event());
    }

    @Test
    void enablingCarbonsKeepsTheInterests() throws Exception {
        alice.online("n").set("<enable xmlns='urn:xmpp:carbons:2'/>");
        alice.set(publication("n", "1", VALUE));
        assertEquals(published("n", "1"), alice.event());
    }

    @Test
    void aSessionThatFailsOverGetsTheEventsOfTheMeantime() throws Exception {
        bob.subscribeTo(alice);
        String id = bob.peer.enable(true, 300);
        bob.online("n");
        await(bob.peer.safe());
        cluster.settle();
        cluster.kill(cluster.node(1));
        cluster.declareLost(cluster.node(1));
        alice.set(publication("n", "1", VALUE));

        Peer fresh = new Peer(cluster.loop(), bob.jid);
        assertInstanceOf(ResumeResult.Resumed.class, bob.peer.resume(cluster.node(0), fresh, id, 0));
        PubSubClient resumed = bob.resumedAs(fresh);
        assertEquals(published("n", "1"), resumed.event());
        alice.set(publication("n", "2", VALUE));
        assertEquals(published("n", "2"), resumed.event());
        resumed.assertNoEvent(cluster);
    }

    @Test
    void notifiesAContactOnAnotherDomainFromAnyNode() throws Exception {
        PubSubClient remote = new PubSubClient(cluster.node(1).component("cb1"), Jid.of("romeo@cb1.trestle.test/home"));
        remote.subscribeTo(alice);
        alice.set(publication("n", "1", VALUE));
        assertEquals(
                published("n", "1"),
                remote.announce(ALICE, PubSubClient.ver("n"), "n").event());
        alice.set(publication("other", "1", VALUE));
        alice.set(publication("n", "2", VALUE));
        assertEquals(published("n", "2"), remote.event());

        remote.peer.send(Presence.of(Presence.Type.UNAVAILABLE, remote.jid, ALICE));
        remote.ids(ALICE, "n"); // This request is queued behind the removal of the interests.
        alice.set(publication("n", "3", VALUE));
        remote.assertNoEvent(cluster);
        assertEquals(
                published("n", "3"),
                remote.announce(ALICE, PubSubClient.ver("n"), "n").event());
        assertEquals(1, remote.capabilityQueries);
    }
}
