package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.reflect.Proxy;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.duplicate.DuplicateFilter;
import org.trestle.xmpp.policy.SessionBudgets;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.session.FailoverRouting;

final class ReplicaStoreTest {
    private static final String SESSION = "s1";
    private static final NodeId FIRST = new NodeId("00000000000000aa");
    private static final NodeId SECOND = new NodeId("00000000000000bb");

    private ReplicaStore store;

    @Test
    void aReplicaIsOutdatedFromTheSecondMoveUntilItsNextSnapshot() throws Exception {
        // A move asks routing only for the number of the last committed message.
        FailoverRouting routing = (FailoverRouting) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {FailoverRouting.class}, (proxy, method, arguments) -> 0);
        try (TestCluster cluster = new TestCluster(1)) {
            ResourceBudget budget =
                    new ResourceBudget(SessionBudgets.SESSION_REPLICAS, 1 << 20, cluster.node(0).registry);
            store = new ReplicaStore(
                    cluster.node(0),
                    new Endpoints(removed -> {}),
                    null,
                    routing,
                    cluster.timers,
                    StreamManagementLimits.DEFAULT,
                    budget,
                    null);
            receiveSnapshot();
            moveFrom(FIRST, 10);
            assertTrue(store.hasCurrentReplica(SESSION), "the new node may fail before it has the state");
            moveFrom(SECOND, 11);
            assertFalse(store.hasCurrentReplica(SESSION));
            receiveSnapshot();
            assertTrue(store.hasCurrentReplica(SESSION));
        }
    }

    private void receiveSnapshot() {
        ByteBuf frame = Unpooled.buffer();
        StanzaCodec.text(frame, SESSION);
        SessionState state = new SessionState(60, 0, 0, false, Set.of(), null, Set.of());
        new SessionReplica("", state, 0, 0, new DuplicateFilter(), 0, 0).write(frame.writeByte(ReplicaStore.SNAPSHOT));
        store.applyFrame(FIRST, frame);
    }

    private void moveFrom(NodeId node, long index) {
        store.moved(
                new Binding("alice@trestle.test", "a", node, SESSION, new byte[0], 1),
                new SessionMove(SessionMove.id(SESSION, index), index, node, null));
    }
}
