package org.trestle.feature.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.api.Change;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.TestCluster;

/** The members of a group get each other's final presence, although no node stores who has seen whom. */
@Tag("slow")
@Tag("selection")
final class ContactPresenceTest extends ReplicatedClusterFixture {
    private static final int MEMBERS = 300;

    private final Map<Peer, Map<Jid, String>> shown = new HashMap<>();
    private final Map<Peer, Integer> received = new HashMap<>();
    private Group group;

    @BeforeEach
    void addGroup() throws Exception {
        group = new GroupStore(cluster.node(0))
                .add("Staff", "", true)
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        TestCluster.await(cluster.node(0).accounts.add("alice@trestle.test", "secret", false));
        List<String> names = new ArrayList<>(List.of("alice", "bob"));
        for (int i = 0; i < MEMBERS; i++) {
            names.add("u" + i);
        }
        addMembers(names);
    }

    private void addMembers(List<String> names) throws Exception {
        Change.Builder change = Change.of();
        // Copying one account avoids a key derivation for each member.
        byte[] account =
                cluster.node(0).tables.get("users", "alice@trestle.test").value();
        names.forEach(name -> change.put("users", name + "@trestle.test", account));
        names.forEach(name -> GroupStore.addFirstMemberships(change, name + "@trestle.test", List.of(group.id())));
        cluster.node(0)
                .tables
                .commit(change.build())
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        cluster.settle();
    }

    private static Peer status(Peer peer, String text) {
        return peer.send(Presence.of(
                Presence.Type.AVAILABLE,
                null,
                null,
                Element.of("status", Namespaces.CLIENT).text(text).build()));
    }

    private List<Peer> arrive(int count, int node) throws Exception {
        List<Peer> all = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            all.add(status(cluster.node(node).client("u" + i, "r"), "here"));
        }
        cluster.settle();
        return all;
    }

    /** Reads the peer's inbox, and returns the status that it shows for each available contact. */
    private Map<Jid, String> view(Peer peer) throws Exception {
        Map<Jid, String> statuses = shown.computeIfAbsent(peer, first -> new HashMap<>());
        for (Stanza stanza = peer.next(); stanza != null; stanza = peer.next()) {
            received.merge(peer, 1, Integer::sum);
            if (stanza instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE) {
                statuses.remove(presence.from());
            } else if (stanza instanceof Presence presence && !presence.from().equals(peer.jid)) {
                statuses.put(
                        presence.from(),
                        presence.child("status", Namespaces.CLIENT).text());
            }
        }
        return statuses;
    }

    private Map<Jid, String> settledView(Peer peer) throws Exception {
        cluster.settle();
        return view(peer);
    }

    private void pass(int seconds) throws Exception {
        for (int i = 0; i < seconds; i++) {
            cluster.timers.advance(Duration.ofSeconds(1));
            cluster.settle();
        }
    }

    private double trackedBytes(int node) {
        return cluster.node(node)
                .registry
                .get("budget.used")
                .tag("budget", "presence-tracking")
                .gauge()
                .value();
    }

    @Test
    void aChangeCostsOneFramePerNodeAndNoStateForEachRecipient() throws Exception {
        List<Peer> others = arrive(40, 1);
        status(alice, "first");
        assertEquals(40, settledView(alice).size());
        long frames = cluster.frames();
        status(alice, "second");
        assertEquals("second", settledView(others.get(39)).get(alice.jid));
        assertEquals(2, cluster.frames() - frames);
        assertEquals(trackedBytes(2), trackedBytes(1), "a node without recipients holds as much as one with 40");
        assertEquals(0, cluster.node(0).tables.size("of-account.rosters"));

        alice.closeStream();
        cluster.settle();
        others.get(39).expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
        others.get(39).expectNothing();
    }

    @Test
    void aSlowClientGetsOnlyTheFinalPresenceButBeforeTheSendersMessage() throws Exception {
        Peer carol = arrive(1, 2).get(0);
        status(alice, "here");
        status(bob, "here");
        assertEquals(2, settledView(alice).size());
        alice.writable(false);
        for (int i = 0; i <= 100; i++) {
            status(bob, "busy " + i);
        }
        carol.closeStream();
        cluster.settle();
        assertEquals(0, alice.drained());

        bob.send(Iq.of(Iq.Type.RESULT, null, alice.jid, "later"));
        assertEquals(
                "busy 100",
                alice.expectPresence(Presence.Type.AVAILABLE, bob.jid)
                        .child("status", Namespaces.CLIENT)
                        .text());
        alice.expectIq(Iq.Type.RESULT, "later");
        alice.writable(true);
        alice.expectPresence(Presence.Type.UNAVAILABLE, carol.jid);
        alice.expectNothing();
    }

    @Test
    void aDepartureReachesAClientThatStaysBehindForMinutes() throws Exception {
        enabled(alice);
        List<Peer> others = arrive(MEMBERS, 1);
        status(alice, "here");
        int seen = settledView(alice).size();
        assertTrue(seen < MEMBERS, "the window must be full");
        Peer leaving = others.stream()
                .filter(other -> shown.get(alice).containsKey(other.jid))
                .findFirst()
                .orElseThrow();
        leaving.closeStream();
        pass(130);
        assertFalse(view(alice).containsKey(leaving.jid));
        assertEquals(MEMBERS - 1, acknowledgeAll(alice).size());
    }

    private Map<Jid, String> acknowledgeAll(Peer peer) throws Exception {
        int acknowledged;
        do {
            acknowledged = received.getOrDefault(peer, 0);
            peer.acknowledge(acknowledged);
            settledView(peer);
        } while (received.getOrDefault(peer, 0) > acknowledged);
        return view(peer);
    }

    /** Alice's node fails at a random point, also while she is still getting the presence of her contacts. */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void aSessionThatFailsOverEndsWithTheRightPresence(long seed) throws Exception {
        Random random = new Random(seed);
        String id = enabled(alice);
        List<Peer> others = arrive(seed == 1 ? MEMBERS : 20, 1);
        Map<Jid, String> expected = new HashMap<>();
        others.forEach(other -> expected.put(other.jid, "here"));
        pass(40);
        status(alice, "here");
        settledView(alice);
        int handled = alice.safe().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        int steps = 12;
        int killAt = random.nextInt(steps - 1);
        for (int step = 0; step < steps; step++) {
            if (step == killAt) {
                settledView(alice);
                cluster.kill(cluster.node(0));
            } else if (step == killAt + 1) {
                cluster.declareLost(cluster.node(0));
            }
            Peer other = others.remove(random.nextInt(others.size()));
            if (random.nextBoolean()) {
                expected.put(status(other, "step " + step).jid, "step " + step);
            } else {
                expected.remove(other.closeStream().jid);
            }
            cluster.settle();
        }
        Peer resumed = resumed(alice, 2, id, received.get(alice), handled);
        resumed.jid = alice.jid;
        shown.put(resumed, shown.get(alice));
        received.put(resumed, received.get(alice));
        assertEquals(expected, acknowledgeAll(resumed));
    }

    @Test
    void aNewNodeAsksForThePresenceThatItHasMissed() throws Exception {
        status(bob, "since yesterday");
        cluster.settle();
        Peer late = status(cluster.addNode().client("u0", "r"), "here");
        assertEquals(Map.of(bob.jid, "since yesterday"), settledView(late));
    }

    @Test
    void aNodeThatWasOutOfServiceRefreshesWhatItKnows() throws Exception {
        status(bob, "old");
        cluster.settle();
        cluster.node(2).serve(false);
        cluster.node(1).dropsFrames = frame -> true;
        status(bob, "new");
        cluster.settle();
        cluster.node(1).dropsFrames = frame -> false;
        cluster.node(2).startNewEpoch();
        pass(2);
        assertEquals(Map.of(bob.jid, "new"), settledView(arrive(1, 2).get(0)));
    }

    @Test
    void presenceThatIsTooLargeToKeepIsFetchedFromItsSession() throws Exception {
        String essay = "x".repeat(10_000);
        status(bob, essay);
        cluster.settle();
        assertTrue(trackedBytes(0) < essay.length());
        assertEquals(Map.of(bob.jid, essay), settledView(status(alice, "here")));
        bob.closeStream();
        alice.expectPresence(Presence.Type.UNAVAILABLE, bob.jid);
        cluster.settle();
        alice.expectNothing();
    }

    @Test
    void aBlockedContactLearnsNothing() throws Exception {
        Element item = Element.of("item", "urn:xmpp:blocking")
                .attribute("jid", "alice@trestle.test")
                .build();
        bob.send(Iq.of(
                Iq.Type.SET,
                null,
                null,
                "block",
                Element.of("block", "urn:xmpp:blocking").child(item).build()));
        bob.expectIq(Iq.Type.RESULT, "block");
        status(bob, "secret");
        cluster.settle();
        alice.available(0);
        status(bob, "another secret");
        bob.closeStream();
        cluster.settle();
        alice.expectNothing();
    }

    @Test
    void aNewMemberIsPushedTheGroupAtItsOwnPaceAndThenHasTheCurrentVersion() throws Exception {
        status(bob, "here");
        Peer dave = cluster.node(2).client("dave", "d");
        enabled(dave);
        roster(dave, "");
        dave.available(0);
        cluster.settle();
        addMembers(List.of("dave"));
        Set<String> items = new HashSet<>();
        String version = "";
        int count = 2;
        while (items.size() < MEMBERS + 2) {
            cluster.settle();
            List<Stanza> window = new ArrayList<>();
            dave.inbox.drainTo(window);
            assertTrue(
                    !window.isEmpty() && window.size() < MEMBERS / 2,
                    () -> window.size() + " stanzas were unconfirmed");
            for (Stanza stanza : window) {
                if (stanza instanceof Iq push) {
                    version = push.children().get(0).attribute("ver");
                    items.add(push.children().get(0).children().get(0).attribute("jid"));
                } else {
                    assertEquals(bob.jid, stanza.from());
                }
            }
            count += window.size();
            dave.acknowledge(count);
        }
        assertEquals(2 + items.size() + 1, count, "the pushes and Bob's presence");
        assertEquals(List.of(), roster(dave, version).children());
        assertEquals(dave.jid, lastPresence(bob).from());
    }

    private static Iq roster(Peer peer, String version) throws Exception {
        peer.send(Iq.of(
                Iq.Type.GET,
                null,
                null,
                "roster",
                Element.of("query", "jabber:iq:roster")
                        .attribute("ver", version)
                        .build()));
        return peer.expectIq(Iq.Type.RESULT, "roster");
    }

    private static Presence lastPresence(Peer peer) {
        List<Stanza> all = new ArrayList<>(peer.inbox);
        return assertInstanceOf(Presence.class, all.get(all.size() - 1));
    }

    @Test
    void anIdleSessionIsNotCheckedEverySecond() throws Exception {
        pass(3);
        int checks = alice.checks.get();
        pass(20);
        assertEquals(checks, alice.checks.get());
        alice.space();
        cluster.settle();
        pass(1);
        assertEquals(checks + 1, alice.checks.get());
    }

    /** Most clients log out like this. The session closes before its unavailable presence is committed, so that is never broadcast. */
    @Test
    void aContactThatWasAddedAfterItsLoginIsSeenToLogOut() throws Exception {
        Peer carol = status(cluster.node(0).client("carol", "c"), "here");
        Peer dave = status(cluster.node(1).client("dave", "d"), "here");
        cluster.settle();
        carol.send(Presence.of(Presence.Type.SUBSCRIBE, null, dave.jid.bare()));
        cluster.settle();
        carol.drained();
        dave.send(Presence.of(Presence.Type.SUBSCRIBED, null, carol.jid.bare()));
        assertEquals(Map.of(dave.jid, "here"), settledView(carol));

        cluster.log().stall(cluster.node(1).id);
        dave.send(Presence.of(Presence.Type.UNAVAILABLE, null, null));
        dave.closeStream();
        cluster.settle();
        cluster.log().release(cluster.node(1).id);

        assertEquals(Map.of(), settledView(carol));
    }
}
