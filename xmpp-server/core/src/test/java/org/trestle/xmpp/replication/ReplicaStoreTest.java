package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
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
import org.trestle.xmpp.session.SessionAttribute;
import org.trestle.xmpp.session.SessionAttributes;

final class ReplicaStoreTest {
    private static final String SESSION = "s1";
    private static final NodeId FIRST = new NodeId("00000000000000aa");
    private static final NodeId SECOND = new NodeId("00000000000000bb");

    private TestCluster cluster;
    private ReplicaStore store;

    @BeforeEach
    void start() throws Exception {
        // A move asks routing only for the number of the last committed message.
        FailoverRouting routing = (FailoverRouting) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {FailoverRouting.class}, (proxy, method, arguments) -> 0);
        cluster = new TestCluster(1);
        store = new ReplicaStore(
                cluster.node(0),
                new Endpoints(removed -> {}),
                null,
                routing,
                cluster.timers,
                StreamManagementLimits.DEFAULT,
                new ResourceBudget(SessionBudgets.SESSION_REPLICAS, 1 << 20, cluster.node(0).registry),
                null);
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    @Test
    void aReplicaIsOutdatedFromTheSecondMoveUntilItsNextSnapshot() {
        receiveSnapshot(0);
        moveFrom(FIRST, 10);
        assertTrue(store.hasCurrentReplica(SESSION), "the new node may fail before it has the state");
        moveFrom(SECOND, 11);
        assertFalse(store.hasCurrentReplica(SESSION));
        receiveSnapshot(11);
        assertTrue(store.hasCurrentReplica(SESSION));
    }

    /** The lost node recovers, hands the session over itself, and gets it back before the wait for its last frames ends. */
    @Test
    void aLateTransferLeavesTheReplicaOfASessionThatHasReturnedToItsNode() throws Exception {
        receiveSnapshot(0);
        moveFrom(FIRST, 10);
        cluster.node(0).jammed(true);
        store.nodeLost(FIRST);
        CompletionStage<byte[]> transfer = store.transferReplica(SessionMove.id(SESSION, 10));
        moveFrom(SECOND, 11);
        receiveSnapshot(11);

        cluster.node(0).jammed(false);
        boolean isRefused = TestCluster.await(transfer.handle((state, failure) -> failure != null));
        assertTrue(store.hasCurrentReplica(SESSION));
        assertTrue(isRefused, "the state before the first move is gone");
    }

    /** @param moveIndex the log index of the move that has brought the session to the first node, or 0 */
    private void receiveSnapshot(long moveIndex) {
        ByteBuf frame = Unpooled.buffer();
        StanzaCodec.text(frame, SESSION);
        SessionAttributes attributes = new SessionAttributes();
        attributes.put(SessionAttribute.of("move-index", 0L, Long::valueOf, String::valueOf), moveIndex);
        SessionState state = new SessionState(60, 0, 0, false, attributes.entriesExcept(), null, Set.of());
        new SessionReplica("", state, 0, 0, new DuplicateFilter(), 0, 0).write(frame.writeByte(ReplicaStore.SNAPSHOT));
        store.applyFrame(FIRST, frame);
    }

    private void moveFrom(NodeId node, long index) {
        store.moved(
                new Binding("alice@trestle.test", "a", node, SESSION, new byte[0], 1),
                new SessionMove(SessionMove.id(SESSION, index), index, node, null));
    }
}
