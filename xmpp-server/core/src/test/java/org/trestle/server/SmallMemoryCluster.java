package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.policy.SessionBudgets;
import org.trestle.xmpp.policy.SessionCapacity;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Three replicating nodes with small memory budgets. Every test must leave all budgets at zero once its peers have gone. */
public abstract class SmallMemoryCluster {
    public static final int MIB = 1024 * 1024;
    public static final MemoryLimits MEMORY = new MemoryLimits(16 * MIB, 8 * MIB, 10 * MIB, 4 * MIB, 20_000);
    public static final Duration RESUMPTION = StreamManagementLimits.DEFAULT.resumption();

    private static final List<LimitedResource> BUDGETS = List.of(
            SessionBudgets.SESSION_MEMORY,
            SessionBudgets.SESSION_OUTPUT,
            SessionBudgets.SESSION_REPLICAS,
            SessionBudgets.ROUTING_QUEUES,
            SessionBudgets.PRESENCE_TRACKING);

    private final List<Peer> peers = new ArrayList<>();
    public TestCluster cluster;

    @BeforeEach
    void start() throws Exception {
        SessionLimits usual = SessionLimits.DEFAULT;
        Duration never = Duration.ofHours(1);
        cluster = new TestCluster(
                        3,
                        new SessionLimits(
                                usual.maxSessions(),
                                usual.maxDirected(),
                                usual.maxExcessBytes(),
                                usual.maxTrackedPresences(),
                                usual.maxPause(),
                                usual.slowReaderTimeout(),
                                never,
                                never,
                                usual.management(),
                                MEMORY,
                                SessionCapacity.DEFAULT))
                .withReplication()
                .openToTemporaryUsers(TestCluster.DOMAIN);
    }

    @AfterEach
    void everythingIsReleased() throws Exception {
        try {
            for (Peer peer : peers) {
                peer.closeStream();
            }
            cluster.settle();
            // The standby takes over the sessions of a lost node, and then they expire like any other.
            for (int round = 0; round < 2; round++) {
                cluster.timers.advance(RESUMPTION.plusSeconds(1));
                cluster.settle();
                cluster.settle();
            }
            for (TestCluster.Node node : cluster.nodes) {
                if (!node.dead) {
                    for (LimitedResource budget : BUDGETS) {
                        assertEquals(0, used(node, budget), budget + " of " + node.id);
                    }
                    assertTrue(node.core.memory().hasNoLargeQueues());
                }
            }
        } finally {
            cluster.close();
        }
    }

    public static long used(TestCluster.Node node, LimitedResource budget) {
        return (long) node.registry
                .get(ResourceBudget.USED_METER)
                .tag(ResourceBudget.TAG, budget.id())
                .gauge()
                .value();
    }

    public long used(int node, LimitedResource budget) {
        return used(cluster.node(node), budget);
    }

    public Peer track(Peer peer) {
        peers.add(peer);
        return peer;
    }

    public Peer account(int node, String name) throws Exception {
        return track(cluster.node(node).client(name, null));
    }

    public Peer anonymous(int node) throws Exception {
        return account(node, AnonymousUsernames.next());
    }

    /** Enables resumption, breaks the connection and returns the resumption ID. */
    public static String detach(Peer peer) throws Exception {
        String id = ReplicatedClusterFixture.enabled(peer);
        peer.breakConnection();
        return id;
    }

    public Peer resume(Peer old, int node, String id) throws Exception {
        Peer fresh = new Peer(cluster.loop(), BareJid.of(old.jid.bare().toString()));
        assertInstanceOf(ResumeResult.Resumed.class, old.resume(cluster.node(node), fresh, id, 0));
        cluster.settle();
        return track(fresh);
    }

    /** Sends messages in batches that the routing budget holds, and waits until they have arrived or bounced. */
    public void flood(Peer from, Jid to, int count, int bytes) throws Exception {
        flood(from, Message.Type.CHAT, to, count, bytes);
    }

    public void flood(Peer from, Message.Type type, Jid to, int count, int bytes) throws Exception {
        byte[] body = Peer.body("x".repeat(bytes)).bytes();
        int batch = Math.max(1, MIB / (bytes + 512));
        for (int i = 1; i <= count; i++) {
            from.send(new Message(type, to, null, null, null, Payload.of(body)));
            if (type == Message.Type.GROUPCHAT) {
                cluster.settle();
            } else if (i % batch == 0 || i == count) {
                cluster.settle();
            }
        }
    }

    public void pass(int seconds) throws Exception {
        for (int i = 0; i < seconds; i++) {
            cluster.timers.advance(Duration.ofSeconds(1));
            cluster.settle();
        }
    }

    public static boolean isAlive(Peer peer) {
        return !peer.endpoint().isClosed();
    }
}
