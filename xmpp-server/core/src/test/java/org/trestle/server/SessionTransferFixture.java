package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.RoomClients.ROOM;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;

/** The cluster and the helpers of {@link SessionTransferTest}, and of its counterpart with features. */
public abstract class SessionTransferFixture extends ReplicatedClusterFixture {
    static final Duration STEP = Duration.ofMillis(100);
    static final int MAX_STEPS = 300;

    StreamDrainer evacuation(int node) {
        return cluster.node(node).core.drainer();
    }

    public void until(BooleanSupplier condition) throws Exception {
        cluster.settle();
        for (int step = 0; !condition.getAsBoolean(); step++) {
            assertTrue(step < MAX_STEPS, "the transfer does not finish");
            cluster.timers.advance(STEP);
            cluster.settle();
        }
    }

    public void drain(int node) throws Exception {
        evacuation(node).drainNode(StreamDrainerFixture.OTHERS);
        until(() -> cluster.node(node).core.remaining().equals(DrainProgress.NOTHING));
    }

    void shutDown(int node) throws Exception {
        CompletableFuture<Void> done = evacuation(node).transferForShutdown().toCompletableFuture();
        until(done::isDone);
    }

    public Binding ofAlice() {
        return Objects.requireNonNull(cluster.node(2).directory.binding("alice@" + TestCluster.DOMAIN, "a"));
    }

    public void enterRoom() throws Exception {
        for (Peer peer : new Peer[] {bob, alice}) {
            RoomClients.enter(peer, peer.jid.local());
            cluster.settle();
            while (!(peer.expect() instanceof Message)) {
                // The subject follows the occupants' presence.
            }
            if (peer == bob) {
                RoomClients.configure(bob);
            }
        }
        bob.expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/alice"));
    }
}
