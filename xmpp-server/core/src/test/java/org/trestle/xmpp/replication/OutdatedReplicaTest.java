package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertNull;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.route.bus.FrameType;

/** A client must not learn more than its replica holds, and loses no later stanza if it has. */
final class OutdatedReplicaTest extends ReplicatedClusterFixture {
    /** The client's count includes one stanza that its failed node has delivered without a standby. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aCountBeyondTheReplicaDoesNotAcknowledgeTheStanzasOfAnAdoptedSession(int node) throws Exception {
        String id = enabled(alice);
        loseNode(0);
        bob.chat(alice.jid, "1");
        bob.expectNothing();
        cluster.timers.advance(Duration.ofSeconds(12));
        cluster.settle();

        Peer again = resumed(alice, node, id, 1, 0);
        again.expectMessage("1");
        assertNull(again.acknowledge(2));
        bob.chat(alice.jid, "2");
        again.expectMessage("2");

        loseNode(node);
        resumed(alice, 3 - node, id, 2, 0).expectMessage("2");
    }

    @Test
    void aMoveReportsOnlyTheCountThatTheStandbyHasAcknowledged() throws Exception {
        String id = enabledAsConnector(alice);
        cluster.settle();
        TestCluster.Node previous = cluster.node(0);
        previous.dropsFrames = frame -> {
            boolean hasCount = FrameType.isReplication(frame);
            previous.barriersBlocked |= hasCount;
            return hasCount;
        };
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        cluster.settle();

        Peer again = resumed(alice, 2, id, 0, 0);
        again.chat(bob.jid, "1");
        again.chat(bob.jid, "2");
        bob.expectMessage("2");
    }

    @Test
    void aNodeThatHasLostItsLeaseAndThenItsStandbyDeliversNothing() throws Exception {
        enabled(alice);
        cluster.settle();
        cluster.kill(cluster.node(1));
        cluster.node(2).client("carol", "c").chat(alice.jid, "withheld");
        cluster.settle();
        cluster.node(0).serving = false;
        cluster.kill(cluster.node(2));
        cluster.declareLost(cluster.node(2));
        cluster.declareLost(cluster.node(1));
        cluster.settle();
        assertNull(alice.next());
    }
}
