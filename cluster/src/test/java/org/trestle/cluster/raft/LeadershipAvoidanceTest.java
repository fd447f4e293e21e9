package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class LeadershipAvoidanceTest {
    private final LeadershipAvoidance aside = new LeadershipAvoidance(Duration.ofMillis(150), () -> false);

    private boolean leavesIt(long millis) {
        return aside.shouldSuppressPreVote(Duration.ofMillis(millis).toNanos());
    }

    @Test
    void anElectionIsLeftToOthersForFourTimeouts() {
        assertFalse(leavesIt(0), "the node is not avoiding leadership yet");
        aside.set(true);
        assertTrue(leavesIt(100));
        assertTrue(leavesIt(590));
        assertFalse(leavesIt(610), "no other node can be elected");
    }

    @Test
    void anImmediatelyFollowingElectionIsAlsoLeftToOthers() {
        aside.set(true);
        assertTrue(leavesIt(0));
        aside.elected();
        assertTrue(leavesIt(700), "another leader was elected in between");
        assertTrue(leavesIt(1200));
        assertFalse(leavesIt(1400));
    }

    @Test
    void theNodeStandsHoweverFarApartItsPreVotesAre() {
        aside.set(true);
        assertTrue(leavesIt(0));
        assertFalse(leavesIt(4800), "the election timeout has grown");
    }
}
