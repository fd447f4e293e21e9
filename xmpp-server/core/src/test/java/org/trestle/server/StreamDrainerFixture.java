package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.xmpp.policy.DrainingNodes;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamError.Condition;

/** The cluster and the helpers of {@link StreamDrainerTest}, and of its counterpart with features. */
public abstract class StreamDrainerFixture {
    static final Duration STEP = Duration.ofMillis(250);
    public static final RedirectTargets OTHERS = new RedirectTargets() {
        @Override
        public boolean hasNodes() {
            return true;
        }

        @Override
        public List<String> forClient(ConnectionPeer client) {
            return List.of("node2:5222", "node3:5222");
        }

        @Override
        public List<String> forComponent(ConnectionPeer component, boolean verifiesHost) {
            return List.of("node2:5223", "node3:5223");
        }
    };

    public TestCluster cluster;
    public TestCluster.Node leaving;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3).withReplication();
        leaving = cluster.node(0);
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    public void leave() throws Exception {
        new DrainingNodes(leaving.tables)
                .add(leaving.id, Instant.EPOCH)
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        leaving.core.drainer().drainNode(OTHERS);
        cluster.settle();
    }

    public void pass(Duration time) throws Exception {
        for (Duration left = time; left.compareTo(Duration.ZERO) > 0; left = left.minus(STEP)) {
            cluster.timers.advance(STEP);
            cluster.settle();
        }
    }

    public static void assertRedirected(Peer peer) throws Exception {
        StreamError error = peer.ended();
        assertNotNull(error, peer.jid + " has ended its stream itself");
        assertEquals(Condition.SEE_OTHER_HOST, error.condition());
    }
}
