package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;
import org.trestle.server.ReplicatedClusterFixture;

/** A standby takes over the session of a lost node whose client does not resume. */
final class AdoptionTest extends ReplicatedClusterFixture {
    @Test
    void aFailedAdoptionIsRepeated() throws Exception {
        String id = enabled(bob);
        cluster.settle();
        loseNode(1);
        NodeId standby = cluster.node(2).self();
        cluster.log().stall(standby);
        passUntil(() -> cluster.log().held(standby) > 0);
        cluster.log().failHeld(standby);
        assertTrue(isWaiting());

        passUntil(() -> !isWaiting());
        resumed(bob, 0, id, 0, 0);
    }

    private boolean isWaiting() {
        return cluster.node(0)
                .directory()
                .binding(bob.jid.bare().toString(), "b")
                .waiting();
    }

    /** Fails before the session would expire. */
    private void passUntil(BooleanSupplier condition) throws Exception {
        for (int seconds = 0; !condition.getAsBoolean(); seconds++) {
            assertTrue(seconds < 25, "the standby has not tried to adopt the session");
            cluster.timers.advance(Duration.ofSeconds(1));
            cluster.settle();
        }
    }
}
