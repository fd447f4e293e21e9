package org.trestle.cluster.liveness;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.LeaseState;

final class ExpiredLeaseRenewerTest {
    private final LivenessCluster watched = LivenessCluster.serving(1, 3);
    private final LivenessCluster.Process leader = watched.byRole().get(0);
    private final LivenessCluster.Process follower = watched.byRole().get(1);

    private void pause(Collection<LivenessCluster.Process> processes, Duration time) {
        processes.forEach(each -> each.node().process().freeze());
        watched.advance(time);
        processes.forEach(each -> each.node().process().thaw());
    }

    private void isolateFollower() {
        watched.cluster.network().partition(List.of(List.of(follower.node().id())));
    }

    @Test
    void nodesThatWerePausedTogetherContinueInTheirEpochs() {
        for (int seconds : new int[] {3, 3, 15}) {
            pause(watched.all(), ofSeconds(seconds));
            assertEquals(LeaseState.IN_DOUBT, follower.liveness().leaseState());
            watched.cluster.await(follower.liveness().awaitLeaseDecision());
            assertEquals(LeaseState.VALID, follower.liveness().leaseState());
            watched.advance(ofSeconds(5));
            watched.all().forEach(each -> assertEquals(List.of(), each.serving()));
        }
    }

    @Test
    void framesWaitForTheRenewal() {
        pause(watched.all(), ofSeconds(3));
        follower.bus().sendOrQueue(leader.node().id(), Unpooled.wrappedBuffer(new byte[] {'x'}));
        assertTrue(watched.within(ofSeconds(3), () -> !leader.received().isEmpty()));
        assertTrue(follower.liveness().serving() && leader.liveness().serving());
    }

    @Test
    void aLongPauseEndsTheEpochs() {
        pause(watched.all(), ofSeconds(25));
        watched.advance(ofSeconds(5));
        watched.all().forEach(each -> assertEquals(List.of(false, true), each.serving()));
    }

    @Test
    void aDeclarationThatIsNotCommittedYetPreventsTheRenewal() {
        watched.declarationsPass = new CompletableFuture<>();
        pause(List.of(follower), ofSeconds(3));
        watched.cluster.await(follower.liveness().awaitLeaseDecision());
        assertEquals(List.of(false), follower.serving());
    }

    @Test
    void aPausedNodeThatFindsNoQuorumIsFencedWithinALease() {
        isolateFollower();
        pause(List.of(follower), ofSeconds(3));
        assertFalse(watched.within(ofSeconds(2), follower.liveness()::serving));
        assertEquals(List.of(false), follower.serving());
    }

    @Test
    void aPartitionedNodeGetsNoExtraTimeForAnEarlierPause() {
        pause(watched.all(), ofSeconds(3));
        watched.advance(ofSeconds(3));
        isolateFollower();
        watched.advance(ofMillis(2_010));
        assertEquals(List.of(false), follower.serving());
    }
}
