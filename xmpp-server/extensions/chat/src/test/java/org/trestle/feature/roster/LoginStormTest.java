package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/**
 * All users log in at once. The test checks the cost in log entries and bus frames, and that all contacts see each
 * other. With {@code -Dtrestle.storm.users=1000 -Dtrestle.storm.contacts=50} it serves as a benchmark.
 */
final class LoginStormTest {
    private static final int USERS = Integer.getInteger("trestle.storm.users", 24);
    private static final int CONTACTS = Integer.getInteger("trestle.storm.contacts", 6);

    private static Jid account(int number) {
        return Jid.of("u" + Math.floorMod(number, USERS) + "@" + TestCluster.DOMAIN);
    }

    /** Arranges the users in a ring, with half of each user's contacts on either side. */
    private static void befriend(TestCluster cluster) throws Exception {
        List<Peer> peers = new ArrayList<>();
        for (int i = 0; i < USERS; i++) {
            peers.add(cluster.node(0).client("u" + i, "setup"));
        }
        for (int i = 0; i < USERS; i++) {
            for (int distance = 1; distance <= CONTACTS / 2; distance++) {
                for (int other : new int[] {i - distance, i + distance}) {
                    peers.get(i).send(Presence.of(Presence.Type.SUBSCRIBED, null, account(other)));
                }
            }
            peers.get(i).expectNothing();
        }
        for (int i = 0; i < USERS; i++) {
            for (int distance = 1; distance <= CONTACTS / 2; distance++) {
                for (int other : new int[] {i - distance, i + distance}) {
                    peers.get(i).send(Presence.of(Presence.Type.SUBSCRIBE, null, account(other)));
                }
            }
            peers.get(i).expectNothing();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void allUsersSeeEachOtherWithTwoCommitsPerLogin(int nodes) throws Exception {
        try (TestCluster cluster = new TestCluster(nodes)) {
            befriend(cluster);
            List<Peer> peers = new ArrayList<>();
            int commands = cluster.log().size();
            long frames = cluster.frames();
            long cpu = cpu();
            for (int i = 0; i < USERS; i++) {
                Peer peer = cluster.node(i % nodes).client("u" + i, "storm");
                peers.add(peer);
                peer.send(Iq.of(
                        Iq.Type.GET,
                        null,
                        null,
                        "r",
                        Element.of("query", "jabber:iq:roster").build()));
                peer.send(Presence.of(
                        Presence.Type.AVAILABLE,
                        null,
                        null,
                        Element.of("status", Namespaces.CLIENT).text("here").build()));
            }
            for (Peer peer : peers) {
                assertEquals(
                        CONTACTS,
                        peer.expectIq(Iq.Type.RESULT, "r")
                                .children()
                                .get(0)
                                .children()
                                .size());
                List<Jid> seen = new ArrayList<>();
                while (seen.stream().distinct().count() < CONTACTS + 1) {
                    seen.add(assertInstanceOf(Presence.class, peer.expect()).from());
                }
            }
            commands = cluster.log().size() - commands;
            frames = cluster.frames() - frames;
            if (Integer.getInteger("trestle.storm.users") != null) {
                System.out.printf(
                        "nodes=%d users=%d contacts=%d commands=%d frames=%d cpu_us_per_login=%d%n",
                        nodes, USERS, CONTACTS, commands, frames, (cpu() - cpu) / 1000 / USERS);
            }
            // One entry binds the resource and one makes it available. The presence itself is sent over the bus.
            assertEquals(2 * USERS, commands);
            // At most one presence, one probe and one response for each contact on another node.
            assertTrue(frames <= 3L * USERS * CONTACTS * (nodes - 1) / nodes, () -> "frames");
        }
    }

    private static long cpu() {
        return ((com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
                .getProcessCpuTime();
    }
}
