package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;

/** A standby takes over the session of a lost node whose client does not resume. */
final class AdoptionTest extends ReplicatedClusterFixture {
    @Test
    void aFailedAdoptionIsRepeated() throws Exception {
        String id = enabled(bob);
        loseNode(1);
        NodeId standby = cluster.node(2).self();
        cluster.log().stall(standby);
        pass(11);
        assertEquals(1, cluster.log().held(standby));
        cluster.log().failHeld(standby);
        pass(1);
        assertTrue(isWaiting());

        pass(11);
        assertFalse(isWaiting());
        resumed(bob, 0, id, 0, 0);
    }

    private boolean isWaiting() {
        return cluster.node(0)
                .directory()
                .binding(bob.jid.bare().toString(), "b")
                .waiting();
    }

    private void pass(int seconds) throws Exception {
        cluster.settle();
        cluster.timers.advance(Duration.ofSeconds(seconds));
        cluster.settleAll();
    }
}
