package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.policy.SessionCapacity;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Three nodes, each the standby of the previous one. Alice is connected to the first, and Bob to the second. */
public abstract class ReplicatedClusterFixture {
    /** Limits under which idle peers are never pinged. */
    private static final SessionLimits QUIET = new SessionLimits(
            50,
            1_000,
            1_000_000,
            1_000,
            Duration.ofMillis(250),
            Duration.ofSeconds(60),
            Duration.ofDays(30),
            Duration.ofDays(30),
            StreamManagementLimits.DEFAULT,
            MemoryLimits.DEFAULT,
            SessionCapacity.DEFAULT);

    public TestCluster cluster;
    public Peer alice;
    public Peer bob;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3, QUIET).withReplication();
        alice = cluster.node(0).client("alice", "a");
        bob = cluster.node(1).client("bob", "b");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    public static String enabled(Peer peer) throws Exception {
        String id = peer.enable(true, 0);
        assertNotNull(id);
        return id;
    }

    /** Enables resumption as a connector does. Its session has no journal, and it resends what it has in flight. */
    public static String enabledAsConnector(Peer peer) throws Exception {
        return enabled(new FakeConnector("host", "link").carry(peer));
    }

    public void loseNode(int node) throws Exception {
        cluster.settle();
        cluster.kill(cluster.node(node));
        cluster.declareLost(cluster.node(node));
    }

    public Peer resumed(Peer old, int node, String id, int count, int handled) throws Exception {
        Peer fresh = new Peer(cluster.loop(), BareJid.of(old.jid.bare().toString()));
        ResumeResult.Resumed resumed =
                assertInstanceOf(ResumeResult.Resumed.class, old.resume(cluster.node(node), fresh, id, count));
        assertEquals(handled, resumed.handled());
        return fresh;
    }
}
